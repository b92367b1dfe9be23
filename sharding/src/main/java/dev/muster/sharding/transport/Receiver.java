package dev.muster.sharding.transport;

import dev.muster.membership.NodeId;
import dev.muster.sharding.UnserializableMessage;
import dev.muster.sharding.codec.Encoded;
import dev.muster.sharding.codec.MessageLimit;
import dev.muster.sharding.delivery.Delivery;
import org.jspecify.annotations.Nullable;

/** How large messages another node takes, and whether in pieces. Thread safe. */
final class Receiver {
    private final Network network;
    private final NodeId node;
    /** What the node takes in pieces; null as long as it does not say it. */
    private volatile @Nullable MessageLimit inPieces;

    Receiver(Network network, NodeId node) {
        this.network = network;
        this.node = node;
    }

    /** How large a message may be. */
    MessageLimit get() {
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
        get(); // finds it out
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
            get().requireFit(delivery.label() + ": " + encoded.name(), encoded.cbor());
        }
    }
}
