package dev.muster.membership.pekko;

import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Predicate;

/**
 * The members whose answers to gossip a node is waiting for. If no answer arrives at all, the node may be behind with
 * reading them, and more messages would add to its backlog. A member therefore loses its place only after a later
 * message has been answered, or when a timer expires whose interval doubles. Not thread safe.
 *
 * @param <A> the address of a member
 */
final class GossipWindow<A> {
    static final int SIZE = 6;

    /** The time that a member has left once a later message has been answered. */
    static final int TICKS_TO_ANSWER = 5;

    private static final int MIN_SILENT_TICKS = 10;
    private static final int MAX_SILENT_TICKS = 40;

    /** In the order of sending. A member that answers an older version gets the new one from Pekko. */
    private final Set<A> unanswered = new LinkedHashSet<>();

    private final Map<A, Integer> ticksLeftIfOvertaken = new HashMap<>();
    private int silentTicks;
    private int maxSilentTicks = MIN_SILENT_TICKS;

    /** Takes a place for the member, unless it has one or the window is full. */
    boolean tryAdd(A member) {
        return unanswered.size() < SIZE && unanswered.add(member);
    }

    void onAnswered(Set<A> members) {
        List<A> inOrder = List.copyOf(unanswered);
        boolean hasLaterAnswer = false;
        for (int index = inOrder.size() - 1; index >= 0; index--) {
            if (members.contains(inOrder.get(index))) {
                hasLaterAnswer = true;
                silentTicks = 0;
                maxSilentTicks = MIN_SILENT_TICKS;
            } else if (hasLaterAnswer) {
                ticksLeftIfOvertaken.putIfAbsent(inOrder.get(index), TICKS_TO_ANSWER);
            }
        }
        removeIf(members::contains);
    }

    void removeIf(Predicate<A> condition) {
        unanswered.removeIf(condition);
        ticksLeftIfOvertaken.keySet().retainAll(unanswered);
    }

    void tick() {
        ticksLeftIfOvertaken.replaceAll((member, ticks) -> ticks - 1);
        removeIf(member -> ticksLeftIfOvertaken.getOrDefault(member, 1) == 0);
        silentTicks = unanswered.isEmpty() ? 0 : silentTicks + 1;
        if (silentTicks >= maxSilentTicks) {
            silentTicks = 0;
            maxSilentTicks = Math.min(2 * maxSilentTicks, MAX_SILENT_TICKS);
            removeIf(member -> true);
        }
    }
}
