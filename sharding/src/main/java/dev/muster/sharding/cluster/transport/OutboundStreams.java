package dev.muster.sharding.cluster.transport;

import dev.muster.membership.NodeId;
import dev.muster.sharding.foundation.request.RequestDelivery;
import java.util.List;
import java.util.stream.IntStream;

/**
 * The streams from this node to one other node. Messages with the same key use the same stream, which preserves their
 * order. Thread safe.
 */
public final class OutboundStreams {
    /** The number of streams between two nodes in each direction. */
    public static final int PER_NODE = 4;

    private final List<OutboundStream> streams;

    OutboundStreams(StreamTransport transport, NodeId node, long session) {
        streams = IntStream.range(0, PER_NODE)
                .mapToObj(
                        number -> new OutboundStream(transport, new OutboundStream.Destination(node, number, session)))
                .toList();
    }

    /** Enqueues a request, or returns false if the stream's queue is full. */
    public boolean offer(int shard, long epoch, RequestDelivery delivery) {
        return streamForKey(delivery.entityId().hashCode())
                .offerRequest(new StreamItem.Request(shard, epoch, delivery));
    }

    /** Enqueues a request that was held until its shard was located, regardless of the queue limit. */
    public void sendHeld(int shard, long epoch, RequestDelivery delivery) {
        streamForKey(delivery.entityId().hashCode()).enqueue(new StreamItem.Request(shard, epoch, delivery));
    }

    /**
     * Enqueues a flush marker on every stream, to signal that the shard receives no more requests in this ownership
     * epoch.
     */
    public void flush(String entityType, int shard, long epoch, long round) {
        StreamItem.FlushMarker flushMarker = new StreamItem.FlushMarker(entityType, shard, epoch, round);
        streams.forEach(stream -> stream.enqueue(flushMarker));
    }

    /** Enqueues an item of a hand-off on the stream with the given number, regardless of any limit. */
    public void send(int stream, StreamItem item) {
        streams.get(stream).enqueue(item);
    }

    /** Returns the number of items that have not been sent yet. */
    public int queuedCount() {
        return streams.stream().mapToInt(OutboundStream::queuedCount).sum();
    }

    /** Returns the stream with the given number, from 0 to 3. */
    OutboundStream streamAt(int number) {
        return streams.get(number);
    }

    public OutboundStream streamForKey(int key) {
        int spread = key * 0x9E37_79B9;
        return streams.get(spread >>> (Integer.SIZE - Integer.numberOfTrailingZeros(PER_NODE)));
    }

    /** Closes all streams because the node was removed. */
    void close() {
        streams.forEach(OutboundStream::close);
    }

    void tick(long nowNanos) {
        streams.forEach(stream -> stream.tick(nowNanos));
    }
}
