package dev.muster.sharding.transport;

import dev.muster.membership.NodeId;
import dev.muster.sharding.UnserializableMessage;
import dev.muster.sharding.codec.EncodedValue;
import dev.muster.sharding.codec.MessageLimit;
import dev.muster.sharding.request.DeliveryKey;
import dev.muster.sharding.request.IdempotencyKey;
import dev.muster.sharding.request.ReplyStatus;
import dev.muster.sharding.request.RequestDelivery;
import org.jspecify.annotations.Nullable;

/** The node at the end of a stream: which messages it takes, whether in pieces, and what becomes of the others. Thread safe. */
final class RemoteReceiver {
    private final StreamTransport transport;
    private final NodeId node;
    /** What the node takes in pieces; null as long as it does not say it. */
    private volatile @Nullable MessageLimit chunkedLimit;

    RemoteReceiver(StreamTransport transport, NodeId node) {
        this.transport = transport;
        this.node = node;
    }

    NodeId node() {
        return node;
    }

    /** Whether the node knows the answer "not yet". */
    boolean supportsNotYetStatus() {
        return transport.handler().supportsNotYetStatus(node);
    }

    /** How large a message may be. */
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

    /** Whether a message goes to the node in pieces. */
    boolean needsChunking(StreamItem item) {
        if (item.payloadBytes() <= OutboundStream.MAX_BATCH_BYTES) {
            return false;
        }
        messageLimit(); // finds it out
        return chunkedLimit != null;
    }

    /**
     * Checks a request.
     *
     * @throws UnserializableMessage when the node does not take one that is so large
     */
    void requireWithinSizeLimit(StreamItem.Request request) {
        RequestDelivery delivery = request.delivery();
        if (delivery.request() instanceof EncodedValue encoded
                && !transport.protocols().fitsEveryNodeLimit(encoded.cbor())) {
            messageLimit().requireFits(delivery.label() + ": " + encoded.name(), encoded.cbor());
        }
    }

    /** Checks a request as {@link #requireWithinSizeLimit} does; false when the node does not know its kind of key. */
    boolean accepts(StreamItem.Request request) {
        requireWithinSizeLimit(request);
        DeliveryKey key = request.delivery().key();
        return key == null || transport.handler().supportsKey(node, key);
    }

    /** A request that the node does not take comes again. */
    void retryUnsupported(RequestDelivery delivery) {
        String text = delivery.label() + " is on " + node.address() + ", whose release does not support "
                + (delivery.key() instanceof IdempotencyKey ? "once(...)" : "thenSend(...)");
        transport.replyExecutor().execute(() -> delivery.replyTo().requestRetry(delivery, text));
    }

    /** A message is too large, or cannot be encoded. */
    void rejectUnserializable(StreamItem item, String reason) {
        transport.counters().unserializableMessages.increment();
        if (item instanceof StreamItem.Request request) {
            failAsync(request.delivery(), ReplyStatus.UNSERIALIZABLE, reason);
        }
    }

    /** The node was removed before a message was sent to it. */
    void failUnsent(StreamItem item) {
        if (item instanceof StreamItem.Request request) {
            transport.counters().unsentRequests.increment();
            String text = request.delivery().label() + " was on " + node.address()
                    + ", which left the cluster before this request was sent; nothing was done";
            failAsync(request.delivery(), ReplyStatus.NOT_OWNER, text);
        } else if (item instanceof StreamItem.Reply) {
            transport.counters().unsentReplies.increment();
        } else if (item instanceof StreamItem.ReturnedTell) {
            transport.counters().undeliveredRequests.increment();
        }
    }

    /** Not here: whoever asked may have attached anything. */
    private void failAsync(RequestDelivery delivery, ReplyStatus status, String text) {
        transport.replyExecutor().execute(() -> delivery.replyTo().fail(status, text));
    }
}
