package dev.muster.entities.foundation.request;

import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * The idempotent requests of one node whose callers are waiting. Such a request is a series of short attempts, so the
 * attempt that a shard hands back has often ended by the time the next owner is known. The next one would leave behind
 * the requests that were sent later. It is therefore made early, in the place of the returned one. Thread safe.
 */
public final class IdempotentCalls {
    private final Map<Id, RetryingAsk<?>> calls = new ConcurrentHashMap<>();

    record Id(String entityType, String entityId, String key) {}

    void add(Id id, RetryingAsk<?> call) {
        calls.put(id, call);
    }

    void remove(Id id, RetryingAsk<?> call) {
        calls.remove(id, call);
    }

    /** Returns whether a delivery is an attempt, possibly an ended one, of a request whose caller is waiting. */
    public boolean isAwaited(RequestDelivery delivery) {
        Id id = idOf(delivery);
        return id != null && calls.containsKey(id);
    }

    /**
     * Returns a function that passes handed-back requests on to {@code send}, with a new attempt in the place of each
     * idempotent request's first one, and without those that have ended. It runs no callback of a caller, and is not
     * thread safe.
     */
    public Consumer<RequestDelivery> renewing(Consumer<RequestDelivery> send) {
        Set<Id> renewed = new HashSet<>();
        return delivery -> {
            Id id = idOf(delivery);
            RetryingAsk<?> call = id == null ? null : calls.get(id);
            if (call != null && renewed.add(id)) {
                call.renewAttempt(send);
            }
            if (!delivery.replyTo().isFinished()) {
                send.accept(delivery);
            }
        };
    }

    private static @Nullable Id idOf(RequestDelivery delivery) {
        return delivery.key() instanceof IdempotencyKey key
                ? new Id(delivery.entityType(), delivery.entityId(), key.text())
                : null;
    }
}
