package dev.muster.sharding.entity;

import dev.muster.sharding.request.RequestDelivery;
import java.util.ArrayDeque;
import java.util.Queue;
import java.util.function.Consumer;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * The messages that wait, in order, while an entity is recovered or writes. When {@value #MAX_REQUESTS} requests of others wait, a further ask is
 * refused. A tell waits in any case, as nobody would hear of its refusal; the bound of the mailbox holds for both. What the entity sends itself is
 * bounded where it is sent: one request of each timer, and as many of pipes as the behavior allows at a time. Not thread safe: the entity's
 * activation owns it.
 */
final class Stash {
    static final int MAX_REQUESTS = 1000;

    private final Queue<Object> messages = new ArrayDeque<>();
    private int requestCount;

    /** Lets a message wait; false when it is a request too many, which is to be refused. */
    boolean offer(Object message) {
        if (message instanceof RequestDelivery delivery) {
            if (requestCount >= MAX_REQUESTS && !delivery.replyTo().isOneWay()) {
                return false;
            }
            requestCount++;
        }
        return messages.add(message);
    }

    /** Takes out what has waited longest; null when nothing waits. */
    @Nullable
    Object poll() {
        Object next = messages.poll();
        if (next instanceof RequestDelivery) {
            requestCount--;
        }
        return next;
    }

    boolean anyMatch(Predicate<Object> condition) {
        return messages.stream().anyMatch(condition);
    }

    /** How many requests of others wait. */
    int requestCount() {
        return requestCount;
    }

    /** Takes out the requests of others, one after the other; what the entity sent itself is gone. */
    void drainRequests(Consumer<RequestDelivery> action) {
        for (Object next = poll(); next != null; next = poll()) {
            if (next instanceof RequestDelivery delivery) {
                action.accept(delivery);
            }
        }
    }
}
