package dev.muster.sharding;

import dev.muster.entityapi.spi.RejectionCodes;
import java.util.List;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * The result of a handler: a value that describes what Muster should do after the handler has returned.
 *
 * <p>Do not construct effects directly. Get them from {@link Entity#reply}, {@link Entity#reject}, {@link Entity#done}
 * and {@link Entity#replyLater}, or from the {@link Persisted} that {@link EventSourcedEntity#persist},
 * {@link DurableEntity#save} and {@code forget()} return.
 *
 * @param <R> the reply type of the request being handled
 */
@SuppressWarnings("unused") // R ties a handler's effect to the reply type of its request.
public sealed interface Effect<R> {
    /** Replies with {@code value} and leaves the state unchanged. Created by {@link Entity#reply}. */
    record Reply<R>(R value) implements Effect<R> {}

    /**
     * Fails the request with {@link RequestRejected} and leaves the state unchanged. Created by {@link Entity#reject}.
     *
     * @param reason the message for the caller
     * @param code the value of {@link RequestRejected#code()}; null if the rejection has none
     */
    record Reject<R>(String reason, @Nullable String code) implements Effect<R> {
        /** Creates the effect, and throws {@link IllegalArgumentException} if the code is not valid. */
        public Reject {
            if (code != null) {
                RejectionCodes.requireValid(code);
            }
        }

        /** Creates a rejection without a code. */
        public Reject(String reason) {
            this(reason, null);
        }
    }

    /** Acknowledges a request whose reply type is {@code Void}. Created by {@link Entity#done}. */
    record Done() implements Effect<Void> {}

    /** Defers the reply until another handler completes a {@link Waiting}. Created by {@link Entity#replyLater}. */
    record Later<R>() implements Effect<R> {}

    /**
     * Appends events to the journal and replies after the commit. Created through {@link EventSourcedEntity#persist}.
     *
     * @param events the events to write, atomically and in order
     * @param reply computes the reply from the new state; null to acknowledge without a value
     */
    record Write<S, R>(List<Object> events, @Nullable Function<? super S, ? extends R> reply) implements Effect<R> {
        /** Creates the effect with an immutable copy of {@code events}. */
        public Write {
            events = List.copyOf(events);
        }
    }

    /**
     * Replaces the stored state and replies after the commit. Created through {@link DurableEntity#save}.
     *
     * @param next the new state
     * @param reply computes the reply from the new state; null to acknowledge without a value
     */
    record Save<S, R>(S next, @Nullable Function<? super S, ? extends R> reply) implements Effect<R> {}

    /**
     * Erases the entity and then replies. Created through {@code forget()}.
     *
     * @param reply computes the reply from the last state before the erasure; null to acknowledge without a value
     */
    record Forget<S, R>(@Nullable Function<? super S, ? extends R> reply) implements Effect<R> {}
}
