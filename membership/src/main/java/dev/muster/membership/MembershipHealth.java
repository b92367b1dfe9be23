package dev.muster.membership;

import java.util.List;
import java.util.Optional;

/**
 * An immutable snapshot of the failure detector's view of this node and its peers, returned by
 * {@link Membership#health()}. The peers can include nodes that are about to join and are not members yet.
 *
 * @param localHealth Lifeguard's local health multiplier, from 0 (healthy) to 8. A higher value means that this node
 *     may itself be slow, so it uses longer timeouts
 * @param isIsolated whether this node receives messages from no peer at all, which suggests that it is the one that is
 *     cut off
 * @param peers the other nodes, sorted by node id
 */
public record MembershipHealth(int localHealth, boolean isIsolated, List<PeerHealth> peers) {
    /** The empty snapshot that is returned when the SWIM failure detector is not in use. */
    public static final MembershipHealth UNKNOWN = new MembershipHealth(0, false, List.of());

    private static final int MAX_LOCAL_HEALTH = 8;

    /**
     * Creates a snapshot with a copy of the peers.
     *
     * @throws IllegalArgumentException if {@code localHealth} is not between 0 and 8
     */
    public MembershipHealth {
        if (localHealth < 0 || localHealth > MAX_LOCAL_HEALTH) {
            throw new IllegalArgumentException("localHealth must be between 0 and 8, was " + localHealth);
        }
        peers = List.copyOf(peers);
    }

    /** Returns the health of the given peer, or empty if it is unknown or is this node. */
    public Optional<PeerHealth> find(NodeId node) {
        return peers.stream().filter(peer -> peer.node().equals(node)).findFirst();
    }
}
