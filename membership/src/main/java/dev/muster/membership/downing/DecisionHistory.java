package dev.muster.membership.downing;

import dev.muster.membership.wire.Pure;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;

/** Keeps a node's last {@value #CAPACITY} downing decisions for later inspection. Thread safe. */
@Pure
public final class DecisionHistory {
    public static final int CAPACITY = 100;

    private final Deque<Decision> decisions = new ArrayDeque<>();

    public synchronized void add(Decision decision) {
        if (decisions.size() == CAPACITY) {
            decisions.removeFirst();
        }
        decisions.addLast(decision);
    }

    /** Returns the retained decisions, oldest first. */
    public synchronized List<Decision> decisions() {
        return List.copyOf(decisions);
    }
}
