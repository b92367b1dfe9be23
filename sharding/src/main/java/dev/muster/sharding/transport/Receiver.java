package dev.muster.sharding.transport;

import dev.muster.membership.NodeId;
import dev.muster.sharding.UnserializableMessage;
import dev.muster.sharding.codec.Encoded;
import dev.muster.sharding.codec.MessageLimit;
import dev.muster.sharding.request.Delivery;
import dev.muster.sharding.request.DeliveryKey;
import dev.muster.sharding.request.RequestKey;
import dev.muster.sharding.request.Verdict;
import org.jspecify.annotations.Nullable;

/** The node at the end of a stream: which messages it takes, whether in pieces, and what becomes of the others. Thread safe. */
final class Receiver {
    private final Network network;
    private final NodeId node;
    /** What the node takes in pieces; null as long as it does not say it. */
    private volatile @Nullable MessageLimit inPieces;

    Receiver(Network network, NodeId node) {
        this.network = network;
        this.node = node;
    }

    NodeId node() {
        return node;
    }

    /** Whether the node knows the answer "not yet". */
    boolean knowsNotYet() {
        return network.incoming().knowsNotYet(node);
    }

    /** How large a message may be. */
    MessageLimit limit() {
        MessageLimit known = inPieces;
        if (known != null) {
            return known;
        }
        int largest = network.incoming().largestTo(node);
        MessageLimit limit = network.protocols().limitOf(node.address(), largest);
        if (largest > 0) {
            inPieces = limit;
        }
        return limit;
    }

    /** Whether a message goes to the node in pieces. */
    boolean wantsPieces(Item item) {
        if (item.size() <= OutboundStream.LARGEST_BATCH) {
            return false;
        }
        limit(); // finds it out
        return inPieces != null;
    }

    /**
     * Checks a request.
     *
     * @throws UnserializableMessage when the node does not take one that is so large
     */
    void requireFit(Item.Request request) {
        Delivery delivery = request.delivery();
        if (delivery.request() instanceof Encoded encoded
                && !network.protocols().fitsAnywhere(encoded.cbor())) {
            limit().requireFit(delivery.label() + ": " + encoded.name(), encoded.cbor());
        }
    }

    /** Checks a request as {@link #requireFit} does; false when the node does not know its kind of key. */
    boolean takes(Item.Request request) {
        requireFit(request);
        DeliveryKey key = request.delivery().key();
        return key == null || network.incoming().knows(node, key);
    }

    /** A request that the node does not take comes again. */
    void sendBack(Delivery delivery) {
        String text = delivery.label() + " is on " + node.address() + ", which is of a release without "
                + (delivery.key() instanceof RequestKey ? "once(...)" : "thenSend(...)");
        network.answering().execute(() -> delivery.replyTo().notYet(delivery, text));
    }

    /** A message is too large, or cannot be encoded. */
    void refuse(Item item, String reason) {
        network.tallies().unserializableMessages.increment();
        if (item instanceof Item.Request request) {
            fail(request.delivery(), Verdict.UNSERIALIZABLE, reason);
        }
    }

    /** The node was removed before a message was sent to it. */
    void wasRemovedBefore(Item item) {
        if (item instanceof Item.Request request) {
            network.tallies().unsentRequests.increment();
            String text = request.delivery().label() + " was on " + node.address()
                    + ", which has left the cluster before this request was sent there; nothing was done";
            fail(request.delivery(), Verdict.NOT_OWNER, text);
        } else if (item instanceof Item.Reply) {
            network.tallies().unsentAnswers.increment();
        } else if (item instanceof Item.Returned) {
            network.tallies().undelivered.increment();
        }
    }

    /** Not here: whoever asked may have attached anything. */
    private void fail(Delivery delivery, Verdict verdict, String text) {
        network.answering().execute(() -> delivery.replyTo().fail(verdict, text));
    }
}
