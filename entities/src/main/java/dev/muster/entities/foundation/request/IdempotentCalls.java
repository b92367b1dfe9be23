package dev.muster.entities.foundation.request;

import java.util.HashSet;
import java.util.Map;
import java.util.Objects;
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
    /** The sender of a call that has no order with any other. */
    public static final long UNORDERED = Long.MIN_VALUE;

    private final Map<Id, RetryingAsk<?>> calls = new ConcurrentHashMap<>();

    private final Map<CallOrder, CallOrder> orders = new ConcurrentHashMap<>();

    /** Identifies a call. */
    public record Id(String entityType, String entityId, String key) {}

    /**
     * Registers a call before its first attempt.
     *
     * @param sender identifies the calls that have to stay in order, or is {@link #UNORDERED}
     */
    void add(Id id, long sender, RetryingAsk<?> call) {
        calls.put(id, call);
        if (sender == UNORDERED) {
            return;
        }
        CallOrder created = new CallOrder(id.entityType(), id.entityId(), sender);
        while (true) {
            CallOrder order = Objects.requireNonNullElse(orders.putIfAbsent(created, created), created);
            if (order.tryJoin(call)) {
                return;
            }
            orders.computeIfPresent(order, (same, current) -> current.isClosed() ? null : current);
        }
    }

    void remove(Id id, RetryingAsk<?> call) {
        calls.remove(id, call);
        CallOrder order = call.order();
        if (order != null && order.leave(call)) {
            orders.computeIfPresent(order, (same, current) -> current.isClosed() ? null : current);
        }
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
