package dev.muster.simulation.formation;

import dev.muster.membership.ContactPoint;
import dev.muster.membership.NodeId;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.SortedSet;

/**
 * A message between simulated nodes: either a real formation packet or a simplified substitute for SWIM or Pekko
 * traffic.
 */
sealed interface FormationFrame {
    /** A formation packet, encoded with the production codec. */
    record FormationPacket(ByteBuffer bytes) implements FormationFrame {}

    /**
     * A heartbeat that substitutes for SWIM's probes and gossip.
     *
     * @param startCount how many times a process has started at the sender's address
     * @param stateVersion the version of the advertised state, which the sender increments on every change
     * @param advertisedState the sender's encoded advertised state
     * @param knownAddresses the addresses of the sender's live peers
     */
    record Heartbeat(
            NodeId from,
            int startCount,
            int stateVersion,
            ByteBuffer advertisedState,
            List<ContactPoint> knownAddresses)
            implements FormationFrame {}

    /** Substitutes for Pekko's join request. */
    record JoinRequest(NodeId from, NodeId to) implements FormationFrame {}

    /** Substitutes for Pekko's welcome message and membership gossip. */
    record MemberGossip(NodeId from, NodeId to, long clusterId, SortedSet<NodeId> members) implements FormationFrame {}
}
