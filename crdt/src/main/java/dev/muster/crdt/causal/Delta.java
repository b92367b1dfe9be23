package dev.muster.crdt.causal;

import dev.muster.membership.marker.Internal;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A set of changes to a shard that can be replicated on its own. Each write is accompanied by everything that it
 * replaced, so a reader never sees the old value removed before the new one has arrived.
 *
 * @param writes the live writes, ordered by dot
 * @param replacements the dots that these writes replaced, and the removals, ordered by dot
 * @param dead dots that are known to have been replaced, without a record of what replaced them
 */
public record Delta(List<Write> writes, List<Replacement> replacements, CausalContext dead) {
    private static final int DOT_BYTES = 24;
    private static final int RUN_BYTES = 16;

    /** The delta that has no effect. */
    public static final Delta EMPTY = new Delta(List.of(), List.of(), CausalContext.EMPTY);

    /** Creates a delta with unmodifiable copies of the lists. */
    public Delta {
        writes = List.copyOf(writes);
        replacements = List.copyOf(replacements);
    }

    /** Returns whether this delta has no writes, replacements or dead dots. */
    public boolean isEmpty() {
        return writes.isEmpty() && replacements.isEmpty() && dead.isEmpty();
    }

    /** Returns the dots that this delta marks as no longer live. */
    public CausalContext replaced() {
        if (replacements.isEmpty()) {
            return dead;
        }
        CausalContext.Builder dots = new CausalContext.Builder().add(dead);
        replacements.forEach(replacement -> dots.add(replacement.replaced()));
        return dots.build();
    }

    /** Returns all dots that this delta covers. Joining the delta adds exactly these dots to a shard's context. */
    public CausalContext context() {
        if (writes.size() == 1 && replacements.isEmpty() && dead.isEmpty()) {
            return CausalContext.of(writes.get(0).dot());
        }
        CausalContext.Builder dots = new CausalContext.Builder();
        writes.forEach(write -> dots.add(write.replica(), write.sequence(), write.sequence()));
        replacements.forEach(replacement -> dots.add(replacement.dot()).add(replacement.replaced()));
        return dots.add(dead).build();
    }

    /** Returns a close upper bound on the encoded size in bytes. */
    @Internal
    public long sizeBytes() {
        long size = (long) RUN_BYTES * dead.runCount();
        for (Replacement replacement : replacements) {
            size += sizeOf(replacement);
        }
        Key previousKey = null;
        for (Write write : writes) {
            size += sizeOf(write, previousKey);
            previousKey = write.key();
        }
        return size;
    }

    static long sizeOf(Replacement replacement) {
        return DOT_BYTES + (long) RUN_BYTES * replacement.replaced().runCount();
    }

    /**
     * Estimates the encoded size of a write. The key's name is encoded only once for consecutive writes to the same
     * key.
     */
    static long sizeOf(Write write, @Nullable Key previousKey) {
        return DOT_BYTES
                + write.content().length
                + (write.key().equals(previousKey) ? 0 : 3L * write.key().name().length());
    }
}
