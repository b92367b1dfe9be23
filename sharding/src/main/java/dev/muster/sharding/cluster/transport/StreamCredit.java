package dev.muster.sharding.cluster.transport;

import dev.muster.entityapi.protocol.Envelope;
import dev.muster.membership.NodeId;

/**
 * Acknowledges that the receiver has consumed a stream up to a position, which allows the sender to send more.
 *
 * @param pauses the tells that the sender must keep
 * @param gapRound the round of a batch that was discarded because an earlier one is missing, or {@link #NO_GAP}
 */
public record StreamCredit(
        NodeId from, long toUid, int stream, long session, StreamPosition acknowledged, Pauses pauses, long gapRound)
        implements Envelope {
    static final long NO_GAP = -1;

    /** Creates a credit that reports no gap. */
    public StreamCredit(NodeId from, long toUid, int stream, long session, StreamPosition acknowledged, Pauses pauses) {
        this(from, toUid, stream, session, acknowledged, pauses, NO_GAP);
    }

    /** Creates a credit that also pauses nothing. */
    public StreamCredit(NodeId from, long toUid, int stream, long session, StreamPosition acknowledged) {
        this(from, toUid, stream, session, acknowledged, Pauses.NONE);
    }
}
