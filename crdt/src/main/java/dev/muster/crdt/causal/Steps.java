package dev.muster.crdt.causal;

import dev.muster.membership.wire.Pure;
import java.util.ArrayList;
import java.util.List;

/** Cuts what is large into steps of a bounded cost, between which others get their turn at a shard. */
@Pure
public final class Steps {
    /** How many writes one step removes at most. */
    public static final int MOST_DOTS = 1024;

    private Steps() {}

    /** The dots in order, {@link #MOST_DOTS} at a time. */
    public static List<CausalContext> of(CausalContext dots) {
        List<CausalContext.Builder> steps = new ArrayList<>();
        long[] room = {0};
        dots.forEachRun((replica, first, last) -> {
            long next = first;
            while (next <= last) {
                if (room[0] == 0) {
                    steps.add(new CausalContext.Builder());
                    room[0] = MOST_DOTS;
                }
                long taken = Math.min(room[0], last - next + 1);
                steps.get(steps.size() - 1).add(replica, next, next + taken - 1);
                room[0] -= taken;
                next += taken;
            }
        });
        return steps.stream().map(CausalContext.Builder::build).toList();
    }

    /** Deltas that together are this one. Each large removal is one of its own, after the rest, as it might have travelled. */
    public static List<Delta> of(Delta delta) {
        if (delta.replacements().size() < 2) {
            return List.of(delta);
        }
        CausalContext written = new Delta(delta.writes(), List.of(), CausalContext.EMPTY).context();
        List<Replacement> others = new ArrayList<>();
        List<Delta> steps = new ArrayList<>();
        for (Replacement replacement : delta.replacements()) {
            if (written.contains(replacement.dot()) || count(replacement.replaced()) < MOST_DOTS) {
                others.add(replacement);
            } else {
                steps.add(new Delta(List.of(), List.of(replacement), CausalContext.EMPTY));
            }
        }
        steps.add(0, new Delta(delta.writes(), others, delta.dead()));
        return steps;
    }

    private static long count(CausalContext dots) {
        long[] count = {0};
        dots.forEachRun((replica, first, last) -> count[0] += last - first + 1);
        return count[0];
    }
}
