package dev.muster.sharding.transport;

import dev.muster.membership.NodeId;
import dev.muster.sharding.request.Answer;
import dev.muster.sharding.request.Delivery;
import dev.muster.sharding.request.DeliveryKey;

/** Takes what other nodes send through streams. Called by the receiving end of the stream, one message at a time; must not block. */
public interface Incoming {
    /** A request, encoded, of an entity type that this node knows. */
    void request(NodeId from, int shard, long epoch, Delivery delivery);

    /** A node has sent everything it will send to a shard in an ownership epoch, as far as this stream goes. */
    void flushed(NodeId from, int stream, Item.Flushed flushed);

    /** A request that this node had told, encoded, cannot be carried out yet, for the reason {@code text}. Called where answers are given. */
    void returned(Delivery delivery, String text);

    /** The answer to an ask of this node. Called where answers are given, one after the other. */
    void answered(long ask, Answer answer);

    /**
     * How many bytes a message to a node may have, as its member says. 0 when it says nothing: then it is of a former release, and takes only what fits
     * a frame; or it is no member yet, as far as this node knows. Called from any thread.
     */
    int largestTo(NodeId node);

    /** Whether a node knows requests that have such a key. Called from any thread. */
    boolean knows(NodeId node, DeliveryKey key);

    /** Whether a node knows the answer "not yet". One of the first release does not. Called from any thread. */
    boolean knowsNotYet(NodeId node);

    /** A node was removed: nobody there will answer what it was sent. */
    void lost(NodeId node);
}
