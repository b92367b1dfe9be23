package dev.muster.sharding.cluster.transport;

import dev.muster.entities.foundation.request.Admission;
import dev.muster.entities.foundation.request.EncodedReply;
import dev.muster.entities.foundation.request.RequestDelivery;
import dev.muster.membership.NodeId;
import dev.muster.sharding.cluster.handoff.LeaveStatus;

/**
 * Connects the transport to the routing layer: it handles the messages from other nodes and reports their
 * message size limits. Each inbound stream calls it with one message at a time. It must not block.
 */
public interface TransportHandler {
    /**
     * Handles an encoded request for an entity type that is registered on this node. If the result is not
     * {@code ACCEPTED}, an ask has been refused. A tell is queued in any case, so its sender has to slow down.
     */
    Admission onRequest(NodeId from, int shard, long epoch, RequestDelivery delivery);

    /**
     * Returns what {@link #onRequest} would return for a request like this one, without any side effect. The transport
     * calls it for a tell that had no room, until its sender can resume.
     */
    default Admission admit(RequestDelivery delivery) {
        return Admission.ACCEPTED;
    }

    /** Handles a flush marker: the node sends nothing more to the shard on this stream in that ownership epoch. */
    void onFlushMarker(NodeId from, int stream, StreamItem.FlushMarker marker);

    /** Handles a request from this node that its shard has not handled before it stopped. */
    default void onHandedBack(NodeId from, StreamItem.HandedBack request) {}

    /** Handles the marker behind the requests that a shard has handed back on a stream, or its echo. */
    default void onHandBackMarker(NodeId from, int stream, StreamItem.HandBackMarker marker) {}

    /** Handles the start or the end of a wait for the requests that a shard's entities have sent on another node. */
    default void onAwaitSender(NodeId from, StreamItem.AwaitSender item) {}

    /** Called when another node has begun to shut down, and whenever its leave advances. */
    default void onLeaving(NodeId node, LeaveStatus status) {}

    /** Returns whether a node has finished its leave, in which its shards have received all requests in flight. */
    default boolean hasLeftGracefully(NodeId node) {
        return false;
    }

    /**
     * Handles the reply to an ask from this node. Called on the reply executor, sequentially for the replies of one
     * batch.
     */
    void onReply(long correlationId, EncodedReply answer);

    /**
     * Returns the message size limit that a node advertises. Returns 0 if the node is not yet a member in this node's
     * view, or is a plain Pekko application. Called from any thread.
     */
    int maxMessageBytesOf(NodeId node);

    /** Returns whether this node hosts entities and has had a lease, but has none now. */
    default boolean hasLostLease() {
        return false;
    }

    /** Takes back a request that had not been sent when its node was removed. Those to one entity arrive in order. */
    void onUnsentRequest(NodeId node, StreamItem.Request request);

    /** Called when a node has been removed, so that the asks sent to it can be failed. */
    void onNodeRemoved(NodeId node);
}
