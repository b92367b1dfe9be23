package dev.muster.membership;

import dev.muster.membership.swim.MemberState;
import dev.muster.membership.swim.SwimOutput;
import dev.muster.membership.swim.SwimOutput.Link;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.SortedSet;
import java.util.TreeSet;

/**
 * Which nodes are suspected, and which links are down, and the events that tell of it. SWIM knows more nodes than the
 * cluster has members, and knows them earlier; only of members events are told. A suspicion that the cluster has come to
 * report as unreachable has ended with that. Pure. Not thread safe.
 */
final class SuspicionTracker {
    private final SortedSet<NodeId> suspectedBySwim = new TreeSet<>();
    private final SortedSet<NodeId> reportedSuspects = new TreeSet<>();
    private final SortedSet<NodeId> brokenLinks = new TreeSet<>();

    /** Whom {@code output} is about; empty when it is about no other node. */
    static Optional<NodeId> affectedNode(SwimOutput output) {
        if (output instanceof SwimOutput.MemberChanged changed) {
            return Optional.of(changed.after().node());
        }
        return output instanceof SwimOutput.LinkChanged changed ? Optional.of(changed.peer()) : Optional.empty();
    }

    /** What SWIM saw of a node, and that node as a member, if it is one. */
    List<MembershipEvent> onSwimOutput(SwimOutput output, Optional<Member> affectedMember) {
        List<MembershipEvent> events = new ArrayList<>();
        if (output instanceof SwimOutput.MemberChanged changed) {
            applySwimStatus(changed.after());
            affectedMember.ifPresent(member -> updateSuspicion(member, events));
        } else if (output instanceof SwimOutput.LinkChanged changed) {
            boolean hasChanged =
                    changed.link() == Link.DOWN ? brokenLinks.add(changed.peer()) : brokenLinks.remove(changed.peer());
            if (hasChanged && affectedMember.isPresent()) {
                events.add(linkEvent(changed));
            }
        }
        return events;
    }

    /** A member is new, or was seen to change. */
    List<MembershipEvent> onMemberChanged(Member member, boolean isNew) {
        List<MembershipEvent> events = new ArrayList<>();
        if (!member.isReachable()) {
            reportedSuspects.remove(member.node());
        }
        updateSuspicion(member, events);
        if (isNew && brokenLinks.contains(member.node())) {
            events.add(new MembershipEvent.LinkDown(member.node()));
        }
        return events;
    }

    /** What a listener that comes now must be told of {@code node}, a member. */
    List<MembershipEvent> replayEventsFor(NodeId node) {
        List<MembershipEvent> events = new ArrayList<>();
        if (reportedSuspects.contains(node)) {
            events.add(new MembershipEvent.Suspected(node));
        }
        if (brokenLinks.contains(node)) {
            events.add(new MembershipEvent.LinkDown(node));
        }
        return events;
    }

    /** The node is gone for ever. */
    void remove(NodeId node) {
        suspectedBySwim.remove(node);
        reportedSuspects.remove(node);
        brokenLinks.remove(node);
    }

    private void applySwimStatus(MemberState update) {
        NodeId node = update.node();
        switch (update.status()) {
            case SUSPECT, UNREACHABLE -> suspectedBySwim.add(node);
            case ALIVE -> suspectedBySwim.remove(node);
            case LEFT, REMOVED -> remove(node);
        }
    }

    private void updateSuspicion(Member member, List<MembershipEvent> events) {
        NodeId node = member.node();
        if (!suspectedBySwim.contains(node)) {
            if (reportedSuspects.remove(node)) {
                events.add(new MembershipEvent.Trusted(node));
            }
        } else if (member.isReachable() && reportedSuspects.add(node)) {
            events.add(new MembershipEvent.Suspected(node));
        }
    }

    private static MembershipEvent linkEvent(SwimOutput.LinkChanged changed) {
        return switch (changed.link()) {
            case DOWN -> new MembershipEvent.LinkDown(changed.peer());
            case UP -> new MembershipEvent.LinkUp(changed.peer());
        };
    }
}
