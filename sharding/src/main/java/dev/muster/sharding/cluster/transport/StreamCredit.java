package dev.muster.sharding.cluster.transport;

import dev.muster.membership.NodeId;
import dev.muster.sharding.foundation.codec.Envelope;

/**
 * Acknowledges that the receiver has consumed a stream up to a position, which allows the sender to send more.
 *
 * @param pauses the tells that the sender must keep
 */
public record StreamCredit(
        NodeId from, long toUid, int stream, long session, StreamPosition acknowledged, Pauses pauses)
        implements Envelope {
    /** Creates a credit that pauses nothing. */
    public StreamCredit(NodeId from, long toUid, int stream, long session, StreamPosition acknowledged) {
        this(from, toUid, stream, session, acknowledged, Pauses.NONE);
    }
}
