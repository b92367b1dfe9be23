package dev.muster.runtime.source;

import dev.muster.runtime.consumer.Sender;
import java.util.Objects;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;

/** A source, as registered with the node's builder. */
public record SourceDefinition(
        String name,
        SourceLog log,
        BiConsumer<? super LogRecord, ? super Sender> function,
        @Nullable DeadLetters deadLetters) {
    public SourceDefinition {
        Objects.requireNonNull(log, "the log must not be null");
        Objects.requireNonNull(function, "the function must not be null");
        if (!name.matches("[A-Za-z0-9_.-]{1,100}")) {
            throw new IllegalArgumentException(
                    "the name of a source must have 1 to 100 letters, digits, '_', '.' or '-', was [" + name + "]");
        }
    }
}
