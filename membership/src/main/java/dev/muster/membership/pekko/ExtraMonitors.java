package dev.muster.membership.pekko;

import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Predicate;

/**
 * Chooses the members that this node monitors in addition to its few neighbors in Pekko's heartbeat ring. Pekko marks
 * only a monitored member as unreachable, whatever SWIM reports.
 *
 * <ul>
 *   <li>The first member that has not failed monitors all that have. The ring alone would find a row of failed members
 *       one group of neighbors at a time.
 *   <li>Each node monitors a few members that it reaches only through helpers, to find a broken link outside the ring.
 * </ul>
 *
 * <p>A member stays monitored until it answers a heartbeat and is healthy, or is removed. Not thread safe.
 *
 * @param <A> the identity of a member
 */
final class ExtraMonitors<A> {
    /** A slow node finds many links down, and must not answer that with as many heartbeats. */
    static final int MAX_LINKS = 6;

    private final A self;
    private final Set<A> monitored = new LinkedHashSet<>();

    ExtraMonitors(A self) {
        this.self = self;
    }

    /**
     * Returns the members for which a failure detector must be created.
     *
     * @param members all members in an order that is the same on every node, including this one
     */
    List<A> update(Map<A, PeerCondition> members, Predicate<A> hasDetector) {
        monitored.retainAll(members.keySet());
        boolean isFirst = members.keySet().stream()
                .filter(member -> members.get(member) != PeerCondition.FAILED)
                .findFirst()
                .filter(self::equals)
                .isPresent();
        List<A> added = new ArrayList<>();
        members.forEach((member, condition) -> {
            boolean isNeeded = monitored.contains(member)
                    || (condition == PeerCondition.FAILED && isFirst)
                    || (condition == PeerCondition.LINK_DOWN && monitored.size() < MAX_LINKS);
            if (isNeeded && !hasDetector.test(member)) {
                monitored.add(member);
                added.add(member);
            }
        });
        return added;
    }

    List<A> monitored() {
        return List.copyOf(monitored);
    }

    boolean contains(A member) {
        return monitored.contains(member);
    }

    void remove(A member) {
        monitored.remove(member);
    }
}
