package dev.muster.entityapi.spi;

import java.util.function.BiFunction;
import org.jspecify.annotations.Nullable;

/**
 * One signal that a step waits for.
 *
 * @param keep null for the signal of a {@code waitFor} step, which only the step's own function receives
 * @param target null for the step's usual successor
 */
public record SignalCase<P>(
        Class<?> type,
        @Nullable BiFunction<P, Object, P> keep,
        @Nullable String target) {}
