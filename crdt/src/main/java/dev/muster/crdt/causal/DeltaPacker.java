package dev.muster.crdt.causal;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * Collects a shard's writes and replacements into a delta until a size budget is used up. The {@code add} methods
 * return whether there is room for more.
 */
final class DeltaPacker {
    private final Shard shard;
    private final List<Write> writes = new ArrayList<>();
    private final Map<Dot, Replacement> replacements = new TreeMap<>();
    private long remainingBytes;

    DeltaPacker(Shard shard, int maxBytes) {
        this.shard = shard;
        this.remainingBytes = maxBytes;
    }

    boolean hasRoom() {
        return remainingBytes > 0;
    }

    boolean addAndCheckRoom(Write write) {
        remainingBytes -= Delta.sizeOf(
                write, writes.isEmpty() ? null : writes.get(writes.size() - 1).key());
        writes.add(write);
        Replacement replacement = shard.findReplacement(write);
        if (replacement != null) {
            putReplacement(replacement);
        }
        return hasRoom();
    }

    /** Adds the replacement together with its write, if that write is still live. */
    boolean add(Replacement replacement) {
        if (hasRoom() && !replacements.containsKey(replacement.dot())) {
            Write write = shard.findWrite(replacement.dot());
            if (write == null) {
                putReplacement(replacement);
            } else {
                addAndCheckRoom(write);
            }
        }
        return hasRoom();
    }

    private void putReplacement(Replacement replacement) {
        replacements.put(replacement.dot(), replacement);
        remainingBytes -= Delta.sizeOf(replacement);
    }

    Delta toDelta() {
        writes.sort(Write.BY_DOT);
        return new Delta(writes, new ArrayList<>(replacements.values()), CausalContext.EMPTY);
    }
}
