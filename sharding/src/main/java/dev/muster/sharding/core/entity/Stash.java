package dev.muster.sharding.core.entity;

import dev.muster.sharding.foundation.request.RequestDelivery;
import dev.muster.sharding.foundation.request.WatchKey;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Buffers an entity's messages, in order, while it recovers, writes or backs off. Once {@value #MAX_REQUESTS} asks are
 * buffered, further ones are rejected. Polls are counted separately. A tell is always accepted, because its sender
 * would not learn of a rejection; the memory budget applies to all. The entity's internal messages are bounded at their
 * source: one for each timer, and one for each pending pipe. Not thread safe: the entity's activation owns it.
 */
final class Stash {
    static final int MAX_REQUESTS = 1000;

    private final Deque<Object> messages = new ArrayDeque<>();
    private int requestCount;
    private int pollCount;
    private int askCount;

    /** How many of the oldest requests have waited for a restart backoff. */
    private int backedOffCount;

    private long bytes;

    /** Adds a message. Returns false if it is an ask and the stash is full, in which case the caller must reject it. */
    boolean offer(Object message) {
        if (message instanceof RequestDelivery delivery) {
            int sameKind = delivery.key() instanceof WatchKey ? pollCount : askCount;
            if (sameKind >= MAX_REQUESTS && !delivery.replyTo().isOneWay()) {
                return false;
            }
            count(delivery, 1);
        }
        return messages.add(message);
    }

    /** Makes a request whose turn had come the oldest message again. */
    void putBack(RequestDelivery delivery) {
        count(delivery, 1);
        messages.addFirst(delivery);
    }

    @Nullable
    Object peek() {
        return messages.peek();
    }

    /** Removes and returns the oldest message, or returns null if the stash is empty. */
    @Nullable
    Object poll() {
        Object next = messages.poll();
        if (next instanceof RequestDelivery delivery) {
            count(delivery, -1);
        }
        return next;
    }

    /** Offers each request to {@code tryTake}, in order, and removes those that it has taken. */
    void removeIf(Predicate<RequestDelivery> tryTake) {
        for (int left = messages.size(); left > 0; left--) {
            Object next = messages.remove();
            if (next instanceof RequestDelivery delivery && tryTake.test(delivery)) {
                count(delivery, -1);
            } else {
                messages.add(next);
            }
        }
    }

    private void count(RequestDelivery delivery, int sign) {
        requestCount += sign;
        if (delivery.key() instanceof WatchKey) {
            pollCount += sign;
        } else if (!delivery.replyTo().isOneWay()) {
            askCount += sign;
        }
        backedOffCount = Math.max(0, backedOffCount + Math.min(0, sign));
        bytes += (long) sign * delivery.estimatedBytes();
    }

    /** Returns the estimated size of the stashed requests. */
    long bytes() {
        return bytes;
    }

    boolean isEmpty() {
        return messages.isEmpty();
    }

    long count(Predicate<Object> condition) {
        return messages.stream().filter(condition).count();
    }

    boolean anyMatch(Predicate<Object> condition) {
        return messages.stream().anyMatch(condition);
    }

    /** Returns the number of stashed requests, not counting the entity's internal messages. */
    int requestCount() {
        return requestCount;
    }

    /** Notes that the stashed requests are waiting for a restart backoff. */
    void markBackedOff() {
        backedOffCount = requestCount;
    }

    boolean hasBackedOffTells() {
        return backedOffCount > 0;
    }
}
