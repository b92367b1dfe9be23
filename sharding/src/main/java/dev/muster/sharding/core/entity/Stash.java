package dev.muster.sharding.core.entity;

import dev.muster.sharding.foundation.request.RequestDelivery;
import java.util.ArrayDeque;
import java.util.Queue;
import java.util.function.Consumer;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Buffers an entity's messages, in order, while it recovers or writes. Once {@value #MAX_REQUESTS} requests are
 * buffered, further asks are rejected. A tell is always accepted, because its sender would not learn of a rejection;
 * the mailbox's limit still applies to both. The entity's internal messages are bounded at their source: one for each
 * timer, and one for each pending pipe. Not thread safe: the entity's activation owns it.
 */
final class Stash {
    static final int MAX_REQUESTS = 1000;

    private final Queue<Object> messages = new ArrayDeque<>();
    private int requestCount;

    /** Adds a message. Returns false if it is an ask and the stash is full, in which case the caller must reject it. */
    boolean offer(Object message) {
        if (message instanceof RequestDelivery delivery) {
            if (requestCount >= MAX_REQUESTS && !delivery.replyTo().isOneWay()) {
                return false;
            }
            requestCount++;
        }
        return messages.add(message);
    }

    /** Removes and returns the oldest message, or returns null if the stash is empty. */
    @Nullable
    Object poll() {
        Object next = messages.poll();
        if (next instanceof RequestDelivery) {
            requestCount--;
        }
        return next;
    }

    /** Offers each request to {@code tryAnswer}, and removes those that it has answered. */
    void removeAnswered(Predicate<RequestDelivery> tryAnswer) {
        int before = messages.size();
        messages.removeIf(message -> message instanceof RequestDelivery delivery && tryAnswer.test(delivery));
        requestCount -= before - messages.size();
    }

    boolean isEmpty() {
        return messages.isEmpty();
    }

    boolean anyMatch(Predicate<Object> condition) {
        return messages.stream().anyMatch(condition);
    }

    /** Returns the number of stashed requests, not counting the entity's internal messages. */
    int requestCount() {
        return requestCount;
    }

    /**
     * Empties the stash, passing each request to {@code action} in order. The entity's internal messages are discarded.
     */
    void drainRequests(Consumer<RequestDelivery> action) {
        for (Object next = poll(); next != null; next = poll()) {
            if (next instanceof RequestDelivery delivery) {
                action.accept(delivery);
            }
        }
    }
}
