package dev.muster.sharding.foundation.request;

import java.util.function.BooleanSupplier;

/**
 * Marks a tell that {@code onActivate} sends to its own entity. The next instance sends it again, so it does not wait
 * for a restart backoff, during which such tells would multiply.
 *
 * @param isWithdrawn whether its sender has since failed in a series. Restarts that skip the backoff would multiply the
 *     tells too. It must be called on the entity's thread
 */
public record ActivationTell(OneWayReplyTo retrier, BooleanSupplier isWithdrawn) implements OneWayReplyTo {
    @Override
    public void requestRetry(RequestDelivery tell, String reason) {
        retrier.requestRetry(tell, reason);
    }
}
