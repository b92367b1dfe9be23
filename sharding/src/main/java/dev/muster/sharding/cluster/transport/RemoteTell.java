package dev.muster.sharding.cluster.transport;

import dev.muster.entities.foundation.request.OneWayReplyTo;
import dev.muster.entities.foundation.request.RequestDelivery;
import dev.muster.membership.NodeId;

/** The reply target for tells from another node. It hands a tell back on the stream with the same number. Thread safe. */
record RemoteTell(StreamTransport transport, NodeId from, int stream) implements OneWayReplyTo, RemoteSender {
    @Override
    public void handBack(int shard, long epoch, RequestDelivery delivery) {
        transport
                .streamsTo(from)
                .send(stream, new StreamItem.HandedBack(shard, epoch, delivery, StreamItemCodec.NO_CORRELATION_ID));
    }
}
