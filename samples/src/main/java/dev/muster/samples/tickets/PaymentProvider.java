package dev.muster.samples.tickets;

import dev.muster.sharding.RateLimit;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/** The external service that moves money to a concert's organizer. A real shop would call it over HTTP. */
@FunctionalInterface
public interface PaymentProvider {
    /** The provider's quota, which all orders on all nodes share. */
    RateLimit LIMIT = RateLimit.perSecond("payment-provider", 5);

    /** Accepts every transfer at once. */
    PaymentProvider STAND_IN = (key, concert, cents) -> CompletableFuture.completedFuture("transfer " + key);

    /**
     * Transfers money to the organizer, or back if the amount is negative, and returns a receipt. To decline,
     * fail the stage with {@link dev.muster.sharding.RequestRejected} and a reason for the customer. After any other
     * failure, the money may have moved, so the order repeats the call.
     *
     * @param key the same for every attempt at one transfer, so that the provider can detect a duplicate
     */
    CompletionStage<String> transfer(String key, String concert, long cents);
}
