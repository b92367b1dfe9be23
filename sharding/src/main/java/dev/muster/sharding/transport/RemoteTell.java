package dev.muster.sharding.transport;

import dev.muster.membership.NodeId;
import dev.muster.sharding.request.OneWayReplyTo;
import dev.muster.sharding.request.RequestDelivery;

/** Stands for whoever on another node tells something through a stream; what goes back takes the same way. Thread safe. */
record RemoteTell(StreamTransport transport, NodeId from, int stream) implements OneWayReplyTo {
    @Override
    public void requestRetry(RequestDelivery request, String reason) {
        transport.streamsTo(from).streamAt(stream).returnTell(request, reason);
    }
}
