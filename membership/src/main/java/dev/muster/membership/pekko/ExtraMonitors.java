package dev.muster.membership.pekko;

import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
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
 * <p>A member stays monitored until it answers a heartbeat and is healthy, or is removed. It gets heartbeats at the slow
 * rate of the ring. Only a heartbeat makes a member reachable again for Pekko, so one is also sent as soon as SWIM's
 * verdict on an unreachable member changes. A late answer causes none. Not thread safe.
 *
 * @param <A> the identity of a member
 */
final class ExtraMonitors<A> {
    /** A slow node finds many links down, and must not answer that with as many heartbeats. */
    static final int MAX_LINKS = 6;

    private record Heartbeat(long sentNanos, PeerCondition condition) {}

    private final A self;
    private final long heartbeatIntervalNanos;
    private final Map<A, Heartbeat> lastHeartbeats = new HashMap<>();
    private final Set<A> monitored = new LinkedHashSet<>();

    ExtraMonitors(A self, long heartbeatIntervalNanos) {
        this.self = self;
        this.heartbeatIntervalNanos = heartbeatIntervalNanos;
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

    /**
     * Returns the members that get a heartbeat now, in addition to those of the ring.
     *
     * @param unreachable the members that Pekko lists as unreachable, and for which this node has a detector
     */
    List<A> takeHeartbeatRecipients(long nowNanos, Map<A, PeerCondition> members, Collection<A> unreachable) {
        List<A> recipients = new ArrayList<>();
        lastHeartbeats.keySet().retainAll(members.keySet());
        members.forEach((member, condition) -> {
            Heartbeat last = lastHeartbeats.get(member);
            if (condition == PeerCondition.FAILED || !(contains(member) || unreachable.contains(member))) {
                lastHeartbeats.remove(member);
            } else if (last == null
                    || last.condition() != condition
                    || (contains(member) && nowNanos - last.sentNanos() >= heartbeatIntervalNanos)) {
                lastHeartbeats.put(member, new Heartbeat(nowNanos, condition));
                recipients.add(member);
            }
        });
        return recipients;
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
