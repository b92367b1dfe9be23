package dev.muster.sharding.cluster.transport;

import dev.muster.membership.NodeId;
import dev.muster.sharding.foundation.request.ReplyTo;
import dev.muster.sharding.foundation.request.RequestDelivery;

/** The reply target of a request that has come from another node. Thread safe. */
public interface RemoteSender extends ReplyTo {
    NodeId from();

    @Override
    default NodeId remoteNode() {
        return from();
    }

    /** Returns the number of the stream on which the request arrived. */
    int stream();

    /** Returns the unhandled request to its node, which sends it to the shard's next owner. */
    void handBack(int shard, long epoch, RequestDelivery delivery);
}
