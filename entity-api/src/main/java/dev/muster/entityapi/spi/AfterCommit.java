package dev.muster.entityapi.spi;

import java.util.List;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * The reply function of an effect together with its {@code thenRun} actions. The effect records are public API and
 * have no component for the actions, so they travel in the function.
 *
 * @param reply null if the request is only acknowledged
 */
public record AfterCommit<S, R>(
        List<Consumer<? super S>> actions, @Nullable Function<? super S, ? extends R> reply) implements Function<S, R> {
    public AfterCommit {
        actions = List.copyOf(actions);
    }

    @Override
    @SuppressWarnings("NullAway") // R is Void when there is no reply function
    public R apply(S state) {
        return reply == null ? null : reply.apply(state);
    }
}
