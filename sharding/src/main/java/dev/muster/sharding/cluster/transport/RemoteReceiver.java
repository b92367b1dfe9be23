package dev.muster.sharding.cluster.transport;

import dev.muster.entities.foundation.request.ReplyStatus;
import dev.muster.entities.foundation.request.RequestDelivery;
import dev.muster.entityapi.codec.EncodedValue;
import dev.muster.entityapi.protocol.MessageLimit;
import dev.muster.membership.NodeId;
import dev.muster.membership.log.OneLineLogger;
import dev.muster.sharding.UnserializableMessage;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;

/**
 * Represents the node at the other end of an outbound stream. It checks messages against that node's size limit, and
 * fails those that cannot be sent. Thread safe.
 */
final class RemoteReceiver {
    private static final Logger LOG = OneLineLogger.of(RemoteReceiver.class);

    private final StreamTransport transport;
    private final NodeId node;
    /** Null until the node has advertised its size limit. */
    private volatile @Nullable MessageLimit advertisedLimit;

    RemoteReceiver(StreamTransport transport, NodeId node) {
        this.transport = transport;
        this.node = node;
    }

    NodeId node() {
        return node;
    }

    /** Returns the node's size limit, or this node's own for as long as that is unknown. */
    MessageLimit messageLimit() {
        MessageLimit cached = advertisedLimit;
        if (cached != null) {
            return cached;
        }
        int maxBytes = transport.handler().maxMessageBytesOf(node);
        if (maxBytes == 0) {
            return transport.protocols().messageLimit();
        }
        MessageLimit limit = MessageLimit.ofRemoteNode(node.address(), maxBytes);
        advertisedLimit = limit;
        return limit;
    }

    /**
     * Checks the size of a request.
     *
     * @throws UnserializableMessage if the request exceeds the node's size limit
     */
    void requireWithinSizeLimit(StreamItem.Request request) {
        RequestDelivery delivery = request.delivery();
        if (delivery.request() instanceof EncodedValue encoded && !MessageLimit.fitsEveryNode(encoded.cbor())) {
            messageLimit().requireFits(delivery.label() + ": " + encoded.name(), encoded.cbor());
        }
    }

    /** Fails a message that is too large or cannot be encoded. */
    void rejectUnserializable(StreamItem item, String reason) {
        transport.counters().unserializableMessages.increment();
        if (item instanceof StreamItem.Request request) {
            // Complete on another thread, because the caller's callbacks may block.
            transport
                    .replyExecutor()
                    .execute(() -> request.delivery().replyTo().fail(ReplyStatus.UNSERIALIZABLE, reason));
        }
    }

    /** Counts the tells that were in flight when the node was removed. They may have run, so they are not sent again. */
    void onUnacknowledgedTells(int count) {
        if (count > 0 && !transport.handler().hasLeftGracefully(node)) {
            transport.counters().undeliveredRequests.add(count);
            LOG.warn("[{}] was removed before it acknowledged [{}] tells, which may be lost", node.address(), count);
        }
    }

    /** Returns or counts a message that was still queued when the node was removed. */
    void onUnsent(StreamItem item) {
        if (item instanceof StreamItem.Request request) {
            transport.counters().unsentRequests.increment();
            transport.handler().onUnsentRequest(node, request);
        } else if (item instanceof StreamItem.Reply) {
            transport.counters().unsentReplies.increment();
        } else if (item instanceof StreamItem.HandedBack returned && returned.isTell()) {
            // Its sender has never got it back, so this node passes it on.
            transport.handler().onHandedBack(transport.self(), returned);
        } else if (item instanceof StreamItem.HandedBack) {
            transport.counters().undeliveredRequests.increment();
        }
    }
}
