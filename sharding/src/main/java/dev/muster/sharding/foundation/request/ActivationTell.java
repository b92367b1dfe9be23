package dev.muster.sharding.foundation.request;

/**
 * Marks a tell that {@code onActivate} sends to its own entity. The next instance sends it again, so it does not wait
 * for a restart backoff, during which such tells would multiply.
 */
public record ActivationTell(OneWayReplyTo retrier) implements OneWayReplyTo {
    @Override
    public void requestRetry(RequestDelivery tell, String reason) {
        retrier.requestRetry(tell, reason);
    }
}
