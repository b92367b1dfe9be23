package dev.muster.membership.resolver;

import dev.muster.membership.NodeId;
import dev.muster.membership.downing.Accusation;
import dev.muster.membership.downing.Census;
import dev.muster.membership.downing.DirectConnections;
import dev.muster.membership.downing.Phase;
import dev.muster.membership.downing.Picture;
import dev.muster.membership.downing.Standing;
import dev.muster.membership.downing.Voter;
import dev.muster.membership.pekko.ClusterInternals;
import dev.muster.membership.swim.Isolation;
import dev.muster.membership.swim.MembershipView;
import dev.muster.membership.swim.Status;
import dev.muster.membership.swim.SwimOutput;
import java.util.Collections;
import java.util.List;
import java.util.Set;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import org.apache.pekko.actor.Address;
import org.apache.pekko.cluster.ClusterEvent.ClusterDomainEvent;
import org.apache.pekko.cluster.ClusterEvent.MemberEvent;
import org.apache.pekko.cluster.ClusterEvent.MemberRemoved;
import org.apache.pekko.cluster.Member;
import org.apache.pekko.cluster.MemberStatus;
import org.apache.pekko.cluster.UniqueAddress;

/**
 * Builds the view of the cluster that downing evaluates, a {@link Picture}, from Pekko's cluster events and SWIM's
 * outputs. Not thread safe.
 */
final class ClusterViewBuilder {
    private final String dataCenter;
    private final SortedMap<NodeId, Voter> voters = new TreeMap<>();
    private final SortedMap<NodeId, Status> statuses = new TreeMap<>();
    private final SortedSet<NodeId> membersBehindProxy = new TreeSet<>();
    private SortedSet<Accusation> accusations = Collections.emptySortedSet();
    private SortedSet<NodeId> seen = Collections.emptySortedSet();
    private Isolation isolation = Isolation.CONNECTED;

    /**
     * Creates a builder that includes only the members of {@code dataCenter}, because each data center makes its own
     * downing decisions.
     */
    ClusterViewBuilder(String dataCenter) {
        this.dataCenter = dataCenter;
    }

    /**
     * Returns whether the event may change a decision. Most do not: Pekko reports each step of its gossip, and a new
     * leader once for every role.
     */
    boolean apply(ClusterDomainEvent event) {
        if (event instanceof MemberEvent change && change.member().dataCenter().equals(dataCenter)) {
            Voter voter = toVoter(change.member());
            if (change instanceof MemberRemoved) {
                voters.remove(voter.node());
                membersBehindProxy.remove(voter.node());
            } else {
                voters.put(voter.node(), voter);
                if (change.member().hasRole(DirectConnections.BEHIND_PROXY_ROLE)) {
                    membersBehindProxy.add(voter.node());
                }
            }
            return true;
        }
        return ClusterInternals.unreachable(event, ClusterViewBuilder::toAccusation)
                .map(this::setAccusations)
                .or(() -> ClusterInternals.seenBy(event).map(this::setSeen))
                .orElse(false);
    }

    private boolean setAccusations(List<Accusation> reported) {
        SortedSet<Accusation> previous = accusations;
        accusations = new TreeSet<>(reported);
        return !accusations.equals(previous);
    }

    /** Whether a member has seen the gossip matters only while it is accused; see {@link Picture#isHeard}. */
    private boolean setSeen(Set<Address> addresses) {
        SortedSet<NodeId> previous = seen;
        seen = findMembersAt(addresses);
        return accusations.stream()
                .map(Accusation::accused)
                .anyMatch(node -> seen.contains(node) != previous.contains(node));
    }

    /** Returns whether the view has changed. A member's new metadata, for example, does not change it. */
    boolean apply(SwimOutput output) {
        if (output instanceof SwimOutput.MemberChanged changed) {
            Status status = changed.after().status();
            NodeId node = changed.after().node();
            return status.isFinal() ? statuses.remove(node) != null : statuses.put(node, status) != status;
        } else if (output instanceof SwimOutput.IsolationChanged changed) {
            isolation = changed.isolation();
            return true;
        }
        return false;
    }

    /** Returns whether {@code node} advertises that a proxy or firewall is in front of its port. */
    boolean isBehindProxy(NodeId node) {
        return membersBehindProxy.contains(node);
    }

    /** Returns a snapshot of the current view. */
    Picture build() {
        return new Picture(Census.of(voters.values()), accusations, seen, statuses, isolation);
    }

    private static Accusation toAccusation(UniqueAddress observer, UniqueAddress subject) {
        return new Accusation(MembershipView.toNodeId(observer), MembershipView.toNodeId(subject));
    }

    /**
     * Pekko reports only addresses here, without uids. That is unambiguous, because an old node is removed before a new
     * one at the same address becomes a member.
     */
    private SortedSet<NodeId> findMembersAt(Iterable<Address> addresses) {
        SortedSet<String> hostsAndPorts = new TreeSet<>();
        addresses.forEach(address -> hostsAndPorts.add(
                address.getHost().orElseThrow() + ":" + address.getPort().orElseThrow()));
        SortedSet<NodeId> nodes = new TreeSet<>(voters.keySet());
        nodes.removeIf(node -> !hostsAndPorts.contains(node.address()));
        return nodes;
    }

    private static Voter toVoter(Member member) {
        Voter voter = new Voter(
                MembershipView.toNodeId(member.uniqueAddress()),
                toPhase(member.status()),
                ClusterInternals.upNumber(member),
                MembershipView.applicationRoles(member.getRoles()));
        return member.hasRole(Standing.STARTING_ROLE) ? Standing.STARTING.applyTo(voter) : voter;
    }

    private static Phase toPhase(MemberStatus status) {
        if (status.equals(MemberStatus.joining())) {
            return Phase.JOINING;
        } else if (status.equals(MemberStatus.weaklyUp())) {
            return Phase.WEAKLY_UP;
        } else if (MembershipView.isUp(status)) {
            return Phase.UP;
        } else if (status.equals(MemberStatus.leaving())) {
            return Phase.LEAVING;
        }
        return status.equals(MemberStatus.exiting()) ? Phase.EXITING : Phase.DOWN;
    }
}
