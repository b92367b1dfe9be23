package dev.muster.sharding.transport;

import dev.muster.membership.NodeId;
import dev.muster.sharding.request.RequestDelivery;
import java.util.List;
import java.util.stream.IntStream;

/** The streams from this node to another. What has the same key takes the same stream, where order is kept. Thread safe. */
public final class OutboundStreams {
    /** How many there are. */
    public static final int PER_NODE = 4;

    private final List<OutboundStream> streams;

    OutboundStreams(StreamTransport transport, NodeId node, long session) {
        streams = IntStream.range(0, PER_NODE)
                .mapToObj(
                        number -> new OutboundStream(transport, new OutboundStream.Destination(node, number, session)))
                .toList();
    }

    /** Sends a request; false when too many wait for their turn already: then nothing was taken. */
    public boolean offer(int shard, long epoch, RequestDelivery delivery) {
        return streamForKey(delivery.entityId().hashCode())
                .offerRequest(new StreamItem.Request(shard, epoch, delivery));
    }

    /** Sends a request that has waited for the way to be known, however many wait for their turn. */
    public void sendHeld(int shard, long epoch, RequestDelivery delivery) {
        streamForKey(delivery.entityId().hashCode()).enqueue(new StreamItem.Request(shard, epoch, delivery));
    }

    /** Says, behind everything on each stream, that a shard gets no more requests in an ownership epoch. */
    public void flush(String entityType, int shard, long epoch, long round) {
        StreamItem.FlushMarker flushMarker = new StreamItem.FlushMarker(entityType, shard, epoch, round);
        streams.forEach(stream -> stream.enqueue(flushMarker));
    }

    /** The stream with that number, 0 to 3. */
    OutboundStream streamAt(int number) {
        return streams.get(number);
    }

    /** The stream of a key. */
    public OutboundStream streamForKey(int key) {
        int spread = key * 0x9E37_79B9;
        return streams.get(spread >>> (Integer.SIZE - Integer.numberOfTrailingZeros(PER_NODE)));
    }

    /** The node has been removed. */
    void close() {
        streams.forEach(OutboundStream::close);
    }

    /** Time has passed. */
    void tick(long nowNanos) {
        streams.forEach(stream -> stream.tick(nowNanos));
    }
}
