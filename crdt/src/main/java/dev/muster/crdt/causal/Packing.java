package dev.muster.crdt.causal;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/** A delta in the making. */
final class Packing {
    private final Shard shard;
    private final List<Write> writes = new ArrayList<>();
    private final Map<Dot, Replacement> replacements = new TreeMap<>();
    private long left;

    Packing(Shard shard, int bytes) {
        this.shard = shard;
        this.left = bytes;
    }

    boolean hasRoom() {
        return left > 0;
    }

    boolean add(Write write) {
        left -= Delta.sizeOf(
                write, writes.isEmpty() ? null : writes.get(writes.size() - 1).key());
        writes.add(write);
        Replacement replacement = shard.replacementBy(write);
        if (replacement != null) {
            put(replacement);
        }
        return hasRoom();
    }

    /** With its write, if that is in force. */
    boolean add(Replacement replacement) {
        if (hasRoom() && !replacements.containsKey(replacement.dot())) {
            Write write = shard.write(replacement.dot());
            if (write == null) {
                put(replacement);
            } else {
                add(write);
            }
        }
        return hasRoom();
    }

    private void put(Replacement replacement) {
        replacements.put(replacement.dot(), replacement);
        left -= Delta.sizeOf(replacement);
    }

    Delta delta() {
        writes.sort(Write.BY_DOT);
        return new Delta(writes, new ArrayList<>(replacements.values()), CausalContext.EMPTY);
    }
}
