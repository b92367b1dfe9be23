package dev.muster.sharding.cluster.transport;

import dev.muster.entities.foundation.request.RemoteOrigin;
import dev.muster.entities.foundation.request.RequestDelivery;

/** The reply target of a request that has arrived on a stream. Thread safe. */
public interface RemoteSender extends RemoteOrigin {
    /** Returns the number of the stream on which the request arrived. */
    int stream();

    /** Returns the unhandled request to its node, which sends it to the shard's next owner. */
    void handBack(int shard, long epoch, RequestDelivery delivery);
}
