package dev.muster.sharding.entity;

import dev.muster.sharding.request.Delivery;
import java.util.ArrayDeque;
import java.util.Queue;
import java.util.function.Consumer;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * The messages that wait, in order, while an entity is recovered or writes. When {@value #MOST_REQUESTS} requests of others wait, a further ask is
 * refused. A tell waits in any case, as nobody would hear of its refusal; the bound of the mailbox holds for both. What the entity sends itself is
 * bounded where it is sent: one request of each timer, and as many of pipes as the behavior allows at a time. Not thread safe: the entity's
 * activation owns it.
 */
final class Stash {
    static final int MOST_REQUESTS = 1000;

    private final Queue<Object> held = new ArrayDeque<>();
    private int requests;

    /** Lets a message wait; false when it is a request too many, which is to be refused. */
    boolean admit(Object message) {
        if (message instanceof Delivery delivery) {
            if (requests >= MOST_REQUESTS && !delivery.replyTo().isTold()) {
                return false;
            }
            requests++;
        }
        return held.add(message);
    }

    /** Takes out what has waited longest; null when nothing waits. */
    @Nullable
    Object next() {
        Object next = held.poll();
        if (next instanceof Delivery) {
            requests--;
        }
        return next;
    }

    boolean anyMatch(Predicate<Object> condition) {
        return held.stream().anyMatch(condition);
    }

    /** How many requests of others wait. */
    int requests() {
        return requests;
    }

    /** Takes out the requests of others, one after the other; what the entity sent itself is gone. */
    void empty(Consumer<Delivery> requestsOfOthers) {
        for (Object next = next(); next != null; next = next()) {
            if (next instanceof Delivery delivery) {
                requestsOfOthers.accept(delivery);
            }
        }
    }
}
