package dev.muster.membership.swim;

import dev.muster.membership.NodeId;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Predicate;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * Selects probe targets round-robin, in a random order that is reshuffled for each round (SWIM section 4.3). Two probes
 * of the same node are therefore at most {@code 2n - 1} protocol periods apart. Not thread safe.
 */
final class ProbeOrder {
    private final RandomGenerator random;
    private final List<NodeId> order = new ArrayList<>();
    private int position;
    private int round;

    ProbeOrder(RandomGenerator random) {
        this.random = random;
    }

    /** Returns the number of the current round, starting at 0. */
    int round() {
        return round;
    }

    /** Inserts a node at a random position. The node that was there moves to the end of the current round. */
    void add(NodeId node) {
        order.add(node);
        int insertAt = random.nextInt(order.size());
        order.set(order.size() - 1, order.get(insertAt));
        order.set(insertAt, node);
    }

    /**
     * Returns the next node that matches both predicates, or null if there is none in this round or the next. Nodes
     * that fail {@code isKnown} are removed when a new round starts.
     */
    @Nullable
    NodeId nextTarget(Predicate<NodeId> isKnown, Predicate<NodeId> isDue, boolean reshuffle) {
        for (int tries = 2 * order.size(); tries >= 0; tries--) {
            if (position >= order.size()) {
                startRound(isKnown, reshuffle);
                if (order.isEmpty()) {
                    return null;
                }
            }
            NodeId candidate = order.get(position++);
            if (isKnown.test(candidate) && isDue.test(candidate)) {
                return candidate;
            }
        }
        return null;
    }

    private void startRound(Predicate<NodeId> isKnown, boolean reshuffle) {
        order.removeIf(node -> !isKnown.test(node));
        position = 0;
        round++;
        for (int last = order.size() - 1; reshuffle && last > 0; last--) {
            int other = random.nextInt(last + 1);
            NodeId moved = order.get(last);
            order.set(last, order.get(other));
            order.set(other, moved);
        }
    }
}
