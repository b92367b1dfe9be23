package dev.muster.sharding.cluster.routing;

import dev.muster.sharding.foundation.memory.MemoryBudget;
import dev.muster.sharding.foundation.memory.MemoryUse;
import dev.muster.sharding.foundation.request.RequestDelivery;
import java.util.ArrayDeque;
import java.util.Queue;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import java.util.stream.Stream;

/**
 * The requests to one shard that wait on the sending node until the shard's owner is known. Those that the previous
 * owner has handed back were sent earlier than all others, so they leave first. Not thread safe.
 */
final class HeldMessages {
    private final Queue<RequestDelivery> handedBack = new ArrayDeque<>(0);
    private final Queue<RequestDelivery> unsent = new ArrayDeque<>();
    private final MemoryBudget budget;
    private final AtomicInteger countOfType;
    private final int limitOfType;
    private long bytes;

    /**
     * Creates an empty queue.
     *
     * @param countOfType the number of held messages of all shards of the entity type
     */
    HeldMessages(MemoryBudget budget, AtomicInteger countOfType, int limitOfType) {
        this.budget = budget;
        this.countOfType = countOfType;
        this.limitOfType = limitOfType;
    }

    /** Adds a new request. Returns false if there is no room for it. */
    boolean offer(RequestDelivery delivery) {
        if (!budget.hasRoom(MemoryUse.UNSENT_REQUESTS, delivery.estimatedBytes(), bytes)) {
            budget.recordRefusal(MemoryUse.UNSENT_REQUESTS);
            return false;
        }
        if (countOfType.getAndUpdate(count -> count < limitOfType ? count + 1 : count) >= limitOfType) {
            return false;
        }
        charge(delivery.estimatedBytes());
        return unsent.add(delivery);
    }

    /** Adds a request regardless of the limits, because its sender already considers it sent. */
    void addHandedBack(RequestDelivery delivery) {
        countOfType.incrementAndGet();
        charge(delivery.estimatedBytes());
        handedBack.add(delivery);
    }

    /** Discards the asks that are no longer waiting. */
    void removeFinished() {
        handedBack.removeIf(this::releaseIfFinished);
        unsent.removeIf(this::releaseIfFinished);
    }

    /** Removes all requests and passes them on, in the order in which they were sent. */
    void drainTo(Consumer<RequestDelivery> target) {
        for (int left = size(); left > 0; left--) {
            RequestDelivery next = handedBack.isEmpty() ? unsent.remove() : handedBack.remove();
            target.accept(next);
            release(next);
        }
    }

    int size() {
        return handedBack.size() + unsent.size();
    }

    long tellCount() {
        return Stream.concat(handedBack.stream(), unsent.stream())
                .filter(delivery -> delivery.replyTo().isOneWay())
                .count();
    }

    boolean isEmpty() {
        return size() == 0;
    }

    private boolean releaseIfFinished(RequestDelivery delivery) {
        boolean isFinished = delivery.replyTo().isFinished();
        if (isFinished) {
            release(delivery);
        }
        return isFinished;
    }

    private void release(RequestDelivery delivery) {
        countOfType.decrementAndGet();
        charge(-delivery.estimatedBytes());
    }

    private void charge(int addedBytes) {
        bytes += addedBytes;
        budget.charge(MemoryUse.UNSENT_REQUESTS, addedBytes);
    }
}
