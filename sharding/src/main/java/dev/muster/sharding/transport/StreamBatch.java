package dev.muster.sharding.transport;

import dev.muster.membership.NodeId;
import dev.muster.sharding.codec.Cbor;
import dev.muster.sharding.codec.Envelope;

/**
 * Some messages of a stream, in their order.
 *
 * @param from the node that sends
 * @param toUid the run of the process that is meant, as its address may have a new one
 * @param session which use of the streams between the two nodes it belongs to; a later one is greater
 * @param startPosition where the batch begins
 * @param messageCount how many there are; none when the sender only asks what has been taken
 * @param items a frame of {@link StreamItemCodec}
 */
public record StreamBatch(
        NodeId from, long toUid, int stream, long session, StreamPosition startPosition, int messageCount, Cbor items)
        implements Envelope {}
