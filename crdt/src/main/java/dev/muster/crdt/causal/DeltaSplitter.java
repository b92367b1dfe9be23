package dev.muster.crdt.causal;

import dev.muster.membership.wire.Pure;
import java.util.ArrayList;
import java.util.List;

/** Splits large removals into steps of bounded cost, so that other threads can access the shard between the steps. */
@Pure
public final class DeltaSplitter {
    /** The maximum number of writes that one step removes. */
    public static final int MAX_DOTS_PER_STEP = 1024;

    private DeltaSplitter() {}

    /** Splits the dots, in order, into batches of at most {@link #MAX_DOTS_PER_STEP}. */
    public static List<CausalContext> split(CausalContext dots) {
        List<CausalContext.Builder> steps = new ArrayList<>();
        long[] room = {0};
        dots.forEachRun((replica, first, last) -> {
            long next = first;
            while (next <= last) {
                if (room[0] == 0) {
                    steps.add(new CausalContext.Builder());
                    room[0] = MAX_DOTS_PER_STEP;
                }
                long length = Math.min(room[0], last - next + 1);
                steps.get(steps.size() - 1).add(replica, next, next + length - 1);
                room[0] -= length;
                next += length;
            }
        });
        return steps.stream().map(CausalContext.Builder::build).toList();
    }

    /**
     * Splits a delta into deltas that have the same combined effect. Each large removal becomes a separate delta after
     * the rest, as if it had arrived in its own message.
     */
    public static List<Delta> split(Delta delta) {
        if (delta.replacements().size() < 2) {
            return List.of(delta);
        }
        CausalContext written = new Delta(delta.writes(), List.of(), CausalContext.EMPTY).context();
        List<Replacement> others = new ArrayList<>();
        List<Delta> steps = new ArrayList<>();
        for (Replacement replacement : delta.replacements()) {
            if (written.contains(replacement.dot()) || countDots(replacement.replaced()) < MAX_DOTS_PER_STEP) {
                others.add(replacement);
            } else {
                steps.add(new Delta(List.of(), List.of(replacement), CausalContext.EMPTY));
            }
        }
        steps.add(0, new Delta(delta.writes(), others, delta.dead()));
        return steps;
    }

    private static long countDots(CausalContext dots) {
        long[] count = {0};
        dots.forEachRun((replica, first, last) -> count[0] += last - first + 1);
        return count[0];
    }
}
