package dev.muster.membership;

import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/**
 * Computes the membership events that lead from one state of a member to a later one. Live updates and the replay for
 * new subscribers both use this pure function, so they produce the same events.
 */
final class MemberTransitions {
    private MemberTransitions() {}

    /**
     * Returns the events that lead from {@code before} to {@code after}, two states of the same node. {@code before} is
     * empty if the node was not known yet.
     */
    static List<MembershipEvent> eventsBetween(Optional<Member> before, Member after) {
        List<MembershipEvent> events = new ArrayList<>();
        if (before.isEmpty()) {
            events.add(new MembershipEvent.Joined(after.node()));
        }
        Member.Status previousStatus = before.map(Member::status).orElse(Member.Status.JOINING);
        if (previousStatus != after.status()) {
            events.add(statusEvent(after));
        }
        boolean wasReachable = before.map(Member::isReachable).orElse(true);
        if (wasReachable && !after.isReachable()) {
            events.add(new MembershipEvent.Unreachable(after.node()));
        } else if (!wasReachable && after.isReachable()) {
            events.add(new MembershipEvent.Reachable(after.node()));
        }
        return events;
    }

    private static MembershipEvent statusEvent(Member member) {
        return switch (member.status()) {
            case JOINING -> throw new AssertionError("A member's status went back to JOINING: " + member);
            case UP -> new MembershipEvent.Up(member.node());
            case LEAVING -> new MembershipEvent.Leaving(member.node());
            case DOWN -> new MembershipEvent.Downed(member.node());
        };
    }

    /**
     * Returns the fewest of the events that leave a listener with the same view: the last of each kind for each member, and
     * none for a member whose whole life they contain.
     */
    static List<MembershipEvent> condense(List<MembershipEvent> events) {
        Set<MembershipEvent> latest = new LinkedHashSet<>();
        for (MembershipEvent event : events) {
            latest.remove(event);
            latest.add(event);
        }
        return latest.stream()
                .filter(event -> !(latest.contains(new MembershipEvent.Joined(event.node()))
                        && latest.contains(new MembershipEvent.Removed(event.node()))))
                .toList();
    }
}
