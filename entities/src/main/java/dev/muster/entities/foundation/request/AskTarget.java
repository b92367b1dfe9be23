package dev.muster.entities.foundation.request;

import dev.muster.entityapi.protocol.TypeProtocol;
import dev.muster.sharding.EntityException;

/**
 * The entity type that a pending ask is addressed to. It supplies the protocol for decoding the reply, resends the
 * request, and explains timeouts. Thread safe.
 */
public interface AskTarget {
    TypeProtocol protocol();

    /** Resends a request along the current route to its entity. */
    void resend(RequestDelivery delivery);

    /** Builds the exception for an ask that timed out, or whose target node was removed. */
    EntityException timeoutException(PendingAsk<?> ask);
}
