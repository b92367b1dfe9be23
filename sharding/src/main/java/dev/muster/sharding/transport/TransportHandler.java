package dev.muster.sharding.transport;

import dev.muster.membership.NodeId;
import dev.muster.sharding.request.DeliveryKey;
import dev.muster.sharding.request.EncodedReply;
import dev.muster.sharding.request.RequestDelivery;

/** Takes what other nodes send through streams. Called by the receiving end of the stream, one message at a time; must not block. */
public interface TransportHandler {
    /** A request, encoded, of an entity type that this node knows. */
    void onRequest(NodeId from, int shard, long epoch, RequestDelivery delivery);

    /** A node has sent everything it will send to a shard in an ownership epoch, as far as this stream goes. */
    void onFlushMarker(NodeId from, int stream, StreamItem.FlushMarker marker);

    /** A request that this node had told, encoded, cannot be carried out yet, for the reason {@code reason}. Called where answers are given. */
    void onTellReturned(RequestDelivery delivery, String reason);

    /** The answer to an ask of this node. Called where answers are given, one after the other. */
    void onReply(long correlationId, EncodedReply answer);

    /**
     * How many bytes a message to a node may have, as its member says. 0 when it says nothing: then it is of a former release, and takes only what fits
     * a frame; or it is no member yet, as far as this node knows. Called from any thread.
     */
    int maxMessageBytesOf(NodeId node);

    /** Whether a node knows requests that have such a key. Called from any thread. */
    boolean supportsKey(NodeId node, DeliveryKey key);

    /** Whether a node knows the answer "not yet". One of the first release does not. Called from any thread. */
    boolean supportsNotYetStatus(NodeId node);

    /** A node was removed: nobody there will answer what it was sent. */
    void onNodeRemoved(NodeId node);
}
