package dev.muster.samples.food;

import java.util.concurrent.CompletionStage;

/** An external payment service, which ignores a repeated idempotency key. */
public interface Payments {
    CompletionStage<Void> charge(String key, long cents);

    CompletionStage<Void> refund(String key, String chargeKey);
}
