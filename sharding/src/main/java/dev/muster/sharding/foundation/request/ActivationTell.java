package dev.muster.sharding.foundation.request;

import java.util.concurrent.atomic.AtomicBoolean;

/**
 * Marks a tell that {@code onActivate} sends to its own entity. The next instance sends it again, so it does not wait
 * for a restart backoff, during which such tells would multiply.
 *
 * @param isWithdrawn is set if the result of an earlier instance makes the sender fail. Each such result causes a
 *     restart without a backoff, which would multiply the tells too. It must not refer to the sender, whose state a
 *     queued tell would then keep in memory
 */
public record ActivationTell(OneWayReplyTo retrier, AtomicBoolean isWithdrawn) implements OneWayReplyTo {
    @Override
    public void requestRetry(RequestDelivery tell, String reason) {
        retrier.requestRetry(tell, reason);
    }
}
