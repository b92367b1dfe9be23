package dev.muster.crdt.causal;

import dev.muster.membership.wire.Pure;
import java.util.ArrayList;
import java.util.List;

/** Cuts what is large into steps of a bounded cost, between which others get their turn at a shard. */
@Pure
public final class DeltaSplitter {
    /** How many writes one step removes at most. */
    public static final int MAX_DOTS_PER_STEP = 1024;

    private DeltaSplitter() {}

    /** The dots in order, {@link #MAX_DOTS_PER_STEP} at a time. */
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

    /** Deltas that together are this one. Each large removal is one of its own, after the rest, as it might have travelled. */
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
