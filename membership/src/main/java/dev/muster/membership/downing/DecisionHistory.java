package dev.muster.membership.downing;

import dev.muster.membership.wire.Pure;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;

/** The last {@value #CAPACITY} decisions of a node, for whoever wants to know later. Older ones are dropped. Not thread safe. */
@Pure
public final class DecisionHistory {
    /** How many are kept. */
    public static final int CAPACITY = 100;

    private final Deque<Decision> decisions = new ArrayDeque<>();

    /** Keeps {@code decision}. */
    public void add(Decision decision) {
        if (decisions.size() == CAPACITY) {
            decisions.removeFirst();
        }
        decisions.addLast(decision);
    }

    /** Those that are kept, the oldest first. */
    public List<Decision> decisions() {
        return List.copyOf(decisions);
    }
}
