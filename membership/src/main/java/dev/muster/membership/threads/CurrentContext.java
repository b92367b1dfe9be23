package dev.muster.membership.threads;

import org.jspecify.annotations.Nullable;

/**
 * Holds each thread's request context, which is opaque here because its class belongs to a higher module. Null stands
 * for the empty context, so that a pooled thread does not keep that class loaded.
 */
public final class CurrentContext {
    private static final ThreadLocal<@Nullable Object> CURRENT = new ThreadLocal<>();

    /** Marks a thread that works for a user whose context it must not supply, so that no request leaves without it. */
    public record Unavailable(String reason) {}

    private CurrentContext() {}

    public static @Nullable Object get() {
        return CURRENT.get();
    }

    /** Returns the previous context. Every request to an entity passes here, so the common case writes nothing. */
    @SuppressWarnings("ReferenceEquality")
    public static @Nullable Object replace(@Nullable Object next) {
        Object previous = CURRENT.get();
        if (previous != next) {
            CURRENT.set(next);
        }
        return previous;
    }
}
