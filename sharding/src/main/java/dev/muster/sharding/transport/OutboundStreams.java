package dev.muster.sharding.transport;

import dev.muster.membership.NodeId;
import dev.muster.sharding.request.Delivery;
import java.util.List;
import java.util.stream.IntStream;

/** The streams from this node to another. What has the same key takes the same stream, where order is kept. Thread safe. */
public final class OutboundStreams {
    /** How many there are. */
    public static final int PER_NODE = 4;

    private final List<OutboundStream> streams;

    OutboundStreams(Network network, NodeId node, long session) {
        streams = IntStream.range(0, PER_NODE)
                .mapToObj(number -> new OutboundStream(network, new OutboundStream.End(node, number, session)))
                .toList();
    }

    /** Sends a request; false when too many wait for their turn already: then nothing was taken. */
    public boolean offer(int shard, long epoch, Delivery delivery) {
        return of(delivery.entityId().hashCode()).request(new Item.Request(shard, epoch, delivery));
    }

    /** Sends a request that has waited for the way to be known, however many wait for their turn. */
    public void send(int shard, long epoch, Delivery delivery) {
        of(delivery.entityId().hashCode()).add(new Item.Request(shard, epoch, delivery));
    }

    /** Says, behind everything on each stream, that a shard gets no more requests in an ownership epoch. */
    public void flush(String entityType, int shard, long epoch, long round) {
        Item.Flushed flushed = new Item.Flushed(entityType, shard, epoch, round);
        streams.forEach(stream -> stream.add(flushed));
    }

    /** The stream with that number, 0 to 3. */
    OutboundStream get(int number) {
        return streams.get(number);
    }

    /** The stream of a key. */
    public OutboundStream of(int key) {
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
