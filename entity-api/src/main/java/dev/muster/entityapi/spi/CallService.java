package dev.muster.entityapi.spi;

import dev.muster.sharding.BlockingCall;
import dev.muster.sharding.RateLimit;
import java.util.concurrent.CompletionStage;
import java.util.function.BiFunction;
import org.jspecify.annotations.Nullable;

/** The application's function that makes one attempt at a stored call. It receives the call and its idempotency key. */
public sealed interface CallService {
    /** Returns null if the call has no rate limit. */
    @Nullable
    RateLimit limit();

    record Asynchronous(@Nullable RateLimit limit, BiFunction<Object, String, CompletionStage<?>> function)
            implements CallService {}

    record Blocking(@Nullable RateLimit limit, BlockingCall<Object, Object> function) implements CallService {}
}
