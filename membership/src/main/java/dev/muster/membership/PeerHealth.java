package dev.muster.membership;

import java.time.Duration;
import org.jspecify.annotations.Nullable;

/**
 * An immutable snapshot of the failure detector's view of one other node.
 *
 * @param node the peer
 * @param liveness the peer's SWIM status, according to the gossip that has reached this node
 * @param incarnation the peer's incarnation number, which only the peer itself raises, to refute a suspicion
 * @param suspicionLevel how unlikely the peer's current silence is if the peer is alive, on the logarithmic scale of
 *     the φ accrual failure detector (Hayashibara et al., SRDS 2004). It is 0 just after a message from the peer. At 1,
 *     suspecting the peer would be wrong about one time in ten, and at 2 one time in a hundred. The value is finite and
 *     never negative. It never marks a node as unreachable; use it to prefer the less suspect of two nodes
 * @param roundTrip the 99th percentile of the round-trip times to the peer, or null before the first measurement
 * @param link whether this node reaches the peer directly
 */
public record PeerHealth(
        NodeId node,
        Liveness liveness,
        long incarnation,
        double suspicionLevel,
        @Nullable Duration roundTrip,
        Link link) {
    /** The status of a peer in the SWIM protocol. */
    public enum Liveness {
        /** The peer answers probes. */
        ALIVE,
        /** The peer missed a probe and can still refute the suspicion. */
        SUSPECT,
        /** The peer did not refute a suspicion in time. It can still become alive again. */
        UNREACHABLE
    }

    /** The status of the direct network path from this node to a peer. */
    public enum Link {
        /** The direct path is not known to be broken. */
        UP,
        /** The peer does not answer this node's direct probes, but other nodes can reach it. */
        DOWN
    }

    /**
     * Creates a snapshot.
     *
     * @throws IllegalArgumentException if {@code incarnation} is negative, or if {@code suspicionLevel} is negative or
     *     not finite
     */
    public PeerHealth {
        if (incarnation < 0) {
            throw new IllegalArgumentException("incarnation must be at least 0, was " + incarnation);
        }
        if (!(suspicionLevel >= 0 && suspicionLevel < Double.POSITIVE_INFINITY)) {
            throw new IllegalArgumentException("suspicionLevel must be at least 0 and finite, was " + suspicionLevel);
        }
    }
}
