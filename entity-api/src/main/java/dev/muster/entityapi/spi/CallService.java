package dev.muster.entityapi.spi;

import dev.muster.sharding.BlockingCall;
import java.util.concurrent.CompletionStage;
import java.util.function.BiFunction;

/** The application's function that makes one attempt at a stored call. It receives the call and its idempotency key. */
public sealed interface CallService {
    record Asynchronous(BiFunction<Object, String, CompletionStage<?>> function) implements CallService {}

    record Blocking(BlockingCall<Object, Object> function) implements CallService {}
}
