package dev.muster.sharding.cluster.transport;

import dev.muster.entityapi.codec.Cbor;
import dev.muster.entityapi.protocol.Envelope;
import dev.muster.membership.NodeId;
import org.jspecify.annotations.Nullable;

/**
 * A group of consecutive messages on a stream.
 *
 * @param from the sending node
 * @param toUid the uid of the intended receiver, because a restarted process may have taken over its address
 * @param session identifies this use of the streams between the two nodes; a later session has a higher number
 * @param startPosition the stream position at which the batch begins
 * @param messageCount the number of messages; 0 for a probe that only requests credit
 * @param items the messages, encoded by {@link StreamItemCodec}
 * @param round how often the sender has resent its unacknowledged batches; see {@link SendWindow}
 * @param credit credit for the opposite stream with the same number, which saves a message of its own
 */
public record StreamBatch(
        NodeId from,
        long toUid,
        int stream,
        long session,
        StreamPosition startPosition,
        int messageCount,
        Cbor items,
        long round,
        @Nullable Credit credit)
        implements Envelope {
    /** A {@link StreamCredit} that has no pause and no gap. */
    public record Credit(long session, StreamPosition acknowledged) {}

    /** Creates a batch that carries no credit. */
    public StreamBatch(
            NodeId from,
            long toUid,
            int stream,
            long session,
            StreamPosition startPosition,
            int messageCount,
            Cbor items,
            long round) {
        this(from, toUid, stream, session, startPosition, messageCount, items, round, null);
    }

    /** Creates a batch of the first round. */
    public StreamBatch(
            NodeId from,
            long toUid,
            int stream,
            long session,
            StreamPosition startPosition,
            int messageCount,
            Cbor items) {
        this(from, toUid, stream, session, startPosition, messageCount, items, 0);
    }
}
