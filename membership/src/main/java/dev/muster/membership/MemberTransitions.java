package dev.muster.membership;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/** The events that lead from one state of a member to a later one. A pure function, so replay and change are the same. */
final class MemberTransitions {
    private MemberTransitions() {}

    /** From {@code before}, empty for a node not known yet, to {@code after}, the same node. */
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
}
