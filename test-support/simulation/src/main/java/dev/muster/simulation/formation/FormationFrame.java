package dev.muster.simulation.formation;

import dev.muster.membership.ContactPoint;
import dev.muster.membership.NodeId;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.SortedSet;

/** What travels between the simulated nodes: formation's own bytes, and what stands in for SWIM and for Pekko. */
sealed interface FormationFrame {
    /** A packet of formation, through its real codec. */
    record FormationPacket(ByteBuffer bytes) implements FormationFrame {}

    /**
     * Sign of life, stands in for SWIM's group.
     *
     * @param startCount which start of a process at this address it is
     * @param stateVersion of the standing, raised by its owner
     * @param advertisedState the standing's bytes
     * @param knownAddresses other addresses
     */
    record Heartbeat(
            NodeId from,
            int startCount,
            int stateVersion,
            ByteBuffer advertisedState,
            List<ContactPoint> knownAddresses)
            implements FormationFrame {}

    /** Stands in for Pekko's join. */
    record JoinRequest(NodeId from, NodeId to) implements FormationFrame {}

    /** Stands in for Pekko's welcome and for its gossip. */
    record MemberGossip(NodeId from, NodeId to, long clusterId, SortedSet<NodeId> members) implements FormationFrame {}
}
