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
 * Tracks which nodes are suspected and which direct links are down, and turns changes into {@link MembershipEvent}s.
 *
 * <p>SWIM tracks more nodes than the cluster has members, and learns of them earlier, but events are produced only for
 * members. A suspicion ends without an event of its own once the cluster reports the member as unreachable.
 *
 * <p>This class is pure and not thread safe.
 */
final class SuspicionTracker {
    private final SortedSet<NodeId> suspectedBySwim = new TreeSet<>();
    private final SortedSet<NodeId> reportedSuspects = new TreeSet<>();
    private final SortedSet<NodeId> brokenLinks = new TreeSet<>();

    /** Returns the peer that {@code output} concerns, or empty if it is not about a peer's status or link. */
    static Optional<NodeId> affectedNode(SwimOutput output) {
        if (output instanceof SwimOutput.MemberChanged changed) {
            return Optional.of(changed.after().node());
        }
        return output instanceof SwimOutput.LinkChanged changed ? Optional.of(changed.peer()) : Optional.empty();
    }

    /**
     * Applies an output of SWIM and returns the events to publish. {@code affectedMember} is the member that the output
     * concerns, or empty if that node is not a member.
     */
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

    /**
     * Returns the events to publish after a member was added or changed. These include suspicions and broken links that
     * SWIM detected before the node became a member.
     */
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

    /** Returns the events that bring a new subscriber up to date on the member {@code node}. */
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

    /** Discards all state of a node that has left the cluster permanently. */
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
