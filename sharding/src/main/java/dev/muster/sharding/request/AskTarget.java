package dev.muster.sharding.request;

import dev.muster.sharding.EntityException;
import dev.muster.sharding.codec.TypeProtocol;

/** Knows about the entities that are asked: how to read their replies, and why one did not come. Thread safe. */
public interface AskTarget {
    /** The protocol of the entities. */
    TypeProtocol protocol();

    /** Sends a request once more, by the way that leads to its entity now. */
    void resend(RequestDelivery delivery);

    /** The failure of an ask that nobody has answered in time, or that went to a node that was removed. */
    EntityException timeoutException(PendingAsk<?> ask);
}
