package dev.muster.sharding.cluster.transport;

import dev.muster.entityapi.codec.Cbor;
import dev.muster.entityapi.protocol.Envelope;
import dev.muster.membership.NodeId;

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
 */
public record StreamBatch(
        NodeId from,
        long toUid,
        int stream,
        long session,
        StreamPosition startPosition,
        int messageCount,
        Cbor items,
        long round)
        implements Envelope {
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
