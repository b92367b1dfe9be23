package dev.muster.crdt.causal;

import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A part of a shard that may travel alone: writes in force, each with all that it replaced, so that a reader never sees the old
 * value gone and the new one not yet there.
 *
 * @param writes in force, ordered by dot
 * @param replacements of these writes, and removals, ordered by dot
 * @param dead dots of which nothing more is known than that they are replaced
 */
public record Delta(List<Write> writes, List<Replacement> replacements, CausalContext dead) {
    private static final int DOT_BYTES = 24;
    private static final int RUN_BYTES = 16;

    /** The delta that changes nothing. */
    public static final Delta EMPTY = new Delta(List.of(), List.of(), CausalContext.EMPTY);

    /** Copies the lists. */
    public Delta {
        writes = List.copyOf(writes);
        replacements = List.copyOf(replacements);
    }

    /** Whether it changes nothing. */
    public boolean isEmpty() {
        return writes.isEmpty() && replacements.isEmpty() && dead.isEmpty();
    }

    /** The dots it tells are no longer in force. */
    public CausalContext replaced() {
        if (replacements.isEmpty()) {
            return dead;
        }
        CausalContext.Builder dots = new CausalContext.Builder().add(dead);
        replacements.forEach(replacement -> dots.add(replacement.replaced()));
        return dots.build();
    }

    /** All dots whose effect it holds: whoever joins it has seen these, and no others. */
    public CausalContext context() {
        if (writes.size() == 1 && replacements.isEmpty() && dead.isEmpty()) {
            return CausalContext.of(writes.get(0).dot());
        }
        CausalContext.Builder dots = new CausalContext.Builder();
        writes.forEach(write -> dots.add(write.replica(), write.sequence(), write.sequence()));
        replacements.forEach(replacement -> dots.add(replacement.dot()).add(replacement.replaced()));
        return dots.add(dead).build();
    }

    /** No less than the bytes it takes on the wire, and not much more. */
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

    /** The name of a key is sent once for writes that follow each other. */
    static long sizeOf(Write write, @Nullable Key previousKey) {
        return DOT_BYTES
                + write.content().length
                + (write.key().equals(previousKey) ? 0 : 3L * write.key().name().length());
    }
}
