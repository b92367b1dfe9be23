package dev.muster.sharding.cluster.transport;

import dev.muster.membership.NodeId;
import dev.muster.sharding.UnserializableMessage;
import dev.muster.sharding.foundation.codec.EncodedValue;
import dev.muster.sharding.foundation.codec.MessageLimit;
import dev.muster.sharding.foundation.request.DeliveryKey;
import dev.muster.sharding.foundation.request.IdempotencyKey;
import dev.muster.sharding.foundation.request.ReplyStatus;
import dev.muster.sharding.foundation.request.RequestDelivery;
import dev.muster.sharding.foundation.request.WatchKey;
import org.jspecify.annotations.Nullable;

/**
 * Represents the node at the other end of an outbound stream. It checks which messages that node accepts and whether
 * they need chunking, and fails those that cannot be sent. Thread safe.
 */
final class RemoteReceiver {
    private final StreamTransport transport;
    private final NodeId node;
    /** The size limit for chunked messages, or null until the node has advertised one. */
    private volatile @Nullable MessageLimit chunkedLimit;

    RemoteReceiver(StreamTransport transport, NodeId node) {
        this.transport = transport;
        this.node = node;
    }

    NodeId node() {
        return node;
    }

    boolean supportsNotYetStatus() {
        return transport.handler().supportsNotYetStatus(node);
    }

    MessageLimit messageLimit() {
        MessageLimit cached = chunkedLimit;
        if (cached != null) {
            return cached;
        }
        int maxBytes = transport.handler().maxMessageBytesOf(node);
        MessageLimit limit = transport.protocols().remoteLimit(node.address(), maxBytes);
        if (maxBytes > 0) {
            chunkedLimit = limit;
        }
        return limit;
    }

    boolean needsChunking(StreamItem item) {
        if (item.payloadBytes() <= OutboundStream.MAX_BATCH_BYTES) {
            return false;
        }
        messageLimit(); // Initializes the cached limit.
        return chunkedLimit != null;
    }

    /**
     * Checks the size of a request.
     *
     * @throws UnserializableMessage if the request exceeds the node's size limit
     */
    void requireWithinSizeLimit(StreamItem.Request request) {
        RequestDelivery delivery = request.delivery();
        if (delivery.request() instanceof EncodedValue encoded
                && !transport.protocols().fitsEveryNodeLimit(encoded.cbor())) {
            messageLimit().requireFits(delivery.label() + ": " + encoded.name(), encoded.cbor());
        }
    }

    /**
     * Checks the size like {@link #requireWithinSizeLimit}, and returns false if the node does not support the
     * request's kind of key.
     */
    boolean accepts(StreamItem.Request request) {
        requireWithinSizeLimit(request);
        DeliveryKey key = request.delivery().key();
        return key == null || transport.handler().supportsKey(node, key);
    }

    /** Makes the sender retry a request that the node's release does not support. */
    void retryUnsupported(RequestDelivery delivery) {
        String text = delivery.label() + " is on " + node.address() + ", whose release does not support "
                + (delivery.key() instanceof IdempotencyKey
                        ? "once(...)"
                        : delivery.key() instanceof WatchKey ? "watches" : "thenSend(...)");
        transport.replyExecutor().execute(() -> delivery.replyTo().requestRetry(delivery, text));
    }

    /** Fails a message that is too large or cannot be encoded. */
    void rejectUnserializable(StreamItem item, String reason) {
        transport.counters().unserializableMessages.increment();
        if (item instanceof StreamItem.Request request) {
            failAsync(request.delivery(), ReplyStatus.UNSERIALIZABLE, reason);
        }
    }

    /** Fails or counts a message that was still queued when the node was removed. */
    void failUnsent(StreamItem item) {
        if (item instanceof StreamItem.Request request) {
            transport.counters().unsentRequests.increment();
            String text = request.delivery().label() + " was on " + node.address()
                    + ", which left the cluster before this request was sent; nothing was done";
            failAsync(request.delivery(), ReplyStatus.NOT_OWNER, text);
        } else if (item instanceof StreamItem.Reply) {
            transport.counters().unsentReplies.increment();
        } else if (item instanceof StreamItem.ReturnedTell || item instanceof StreamItem.HandedBack) {
            transport.counters().undeliveredRequests.increment();
        }
    }

    /** Completes on another thread, because the caller's callbacks may block. */
    private void failAsync(RequestDelivery delivery, ReplyStatus status, String text) {
        transport.replyExecutor().execute(() -> delivery.replyTo().fail(status, text));
    }
}
