package dev.muster.entities.entity;

import dev.muster.entities.foundation.request.RequestDelivery;
import dev.muster.entities.lifecycle.Input;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.function.Consumer;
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

    private final Deque<EntityInput> messages = new ArrayDeque<>();
    private int requestCount;
    private int pollCount;
    private int askCount;

    /** How many of the oldest requests have waited for a restart backoff. */
    private int backedOffCount;

    private long bytes;

    /** Adds a message. Returns false if it is an ask and the stash is full, in which case the caller must reject it. */
    boolean offer(EntityInput input) {
        if (input.isAwaited() && (input.kind() == Input.Poll.POLL ? pollCount : askCount) >= MAX_REQUESTS) {
            return false;
        }
        count(input, 1);
        return messages.add(input);
    }

    /** Makes an input whose turn had come the oldest message again. */
    void putBack(EntityInput input) {
        count(input, 1);
        messages.addFirst(input);
    }

    @Nullable
    EntityInput peek() {
        return messages.peek();
    }

    /** Removes and returns the oldest message, or returns null if the stash is empty. */
    @Nullable
    EntityInput poll() {
        EntityInput next = messages.poll();
        if (next != null) {
            count(next, -1);
        }
        return next;
    }

    /** Offers each request to {@code tryTake}, in order, and removes those that it has taken. */
    void removeIf(Predicate<RequestDelivery> tryTake) {
        for (int left = messages.size(); left > 0; left--) {
            EntityInput next = messages.remove();
            if (next.offerTo(tryTake)) {
                count(next, -1);
            } else {
                messages.add(next);
            }
        }
    }

    private void count(EntityInput input, int sign) {
        int inputBytes = input.estimatedBytes();
        if (inputBytes == 0) {
            return;
        }
        requestCount += sign;
        if (input.kind() == Input.Poll.POLL) {
            pollCount += sign;
        } else if (input.isAwaited()) {
            askCount += sign;
        }
        backedOffCount = Math.max(0, backedOffCount + Math.min(0, sign));
        bytes += (long) sign * inputBytes;
    }

    /** Returns the estimated size of the stashed requests. */
    long bytes() {
        return bytes;
    }

    boolean isEmpty() {
        return messages.isEmpty();
    }

    void forEach(Consumer<EntityInput> action) {
        messages.forEach(action);
    }

    boolean anyMatch(Predicate<EntityInput> condition) {
        return messages.stream().anyMatch(condition);
    }

    /** Returns the number of stashed requests, not counting the entity's internal messages. */
    int requestCount() {
        return requestCount;
    }

    int tellCount() {
        return requestCount - askCount - pollCount;
    }

    /** Notes that the stashed requests are waiting for a restart backoff. */
    void markBackedOff() {
        backedOffCount = requestCount;
    }

    boolean hasBackedOffTells() {
        return backedOffCount > 0;
    }
}
