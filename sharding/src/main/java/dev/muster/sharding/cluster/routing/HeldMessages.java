package dev.muster.sharding.cluster.routing;

import dev.muster.sharding.foundation.memory.MemoryBudget;
import dev.muster.sharding.foundation.memory.MemoryUse;
import dev.muster.sharding.foundation.request.IdempotentCalls;
import dev.muster.sharding.foundation.request.RequestDelivery;
import java.util.ArrayDeque;
import java.util.HashSet;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * The requests to one shard that wait on the sending node until the shard's owner is known. Those that the previous
 * owner has handed back were sent earlier than all others, so they leave first. Not thread safe.
 */
final class HeldMessages {
    private final Queue<RequestDelivery> handedBack = new ArrayDeque<>(0);
    private final Queue<RequestDelivery> unsent = new ArrayDeque<>();
    private final MemoryBudget budget;
    private final IdempotentCalls calls;
    private final Counts ofType;
    /** The recipients of the handed-back requests that come from the shard's own entities. */
    private final Set<String> ownRecipients = new HashSet<>(0);

    private long unsentBytes;
    private int unsentOwnCount;

    /** The held messages of all shards of an entity type. Those that were handed back have no limit. */
    record Counts(int limit, AtomicInteger unsent, AtomicInteger handedBack) {
        Counts(int limit) {
            this(limit, new AtomicInteger(), new AtomicInteger());
        }

        int total() {
            return unsent.get() + handedBack.get();
        }
    }

    HeldMessages(MemoryBudget budget, IdempotentCalls calls, Counts ofType) {
        this.calls = calls;
        this.budget = budget;
        this.ofType = ofType;
    }

    /** Adds a new request. Returns false if there is no room for it. */
    boolean offer(RequestDelivery delivery, boolean mayOverdraw) {
        int bytes = delivery.estimatedBytes();
        if (!budget.hasRoom(MemoryUse.UNSENT_REQUESTS, bytes, unsentBytes)
                && !(mayOverdraw && budget.mayOverdraw(bytes))) {
            budget.recordRefusal(MemoryUse.UNSENT_REQUESTS);
            return false;
        }
        if (ofType.unsent().getAndUpdate(count -> count < ofType.limit() ? count + 1 : count) >= ofType.limit()) {
            return false;
        }
        unsentBytes += bytes;
        unsentOwnCount += isOwn(delivery) ? 1 : 0;
        budget.charge(MemoryUse.UNSENT_REQUESTS, bytes);
        delivery.markWaiting();
        return unsent.add(delivery);
    }

    /**
     * Adds a request regardless of the limits, because its sender already considers it sent. It is still charged as
     * queued, so that it takes no room from the requests to the shard's other entities.
     */
    void addHandedBack(RequestDelivery delivery) {
        ofType.handedBack().incrementAndGet();
        budget.charge(MemoryUse.QUEUED, delivery.estimatedBytes());
        handedBack.add(delivery);
        if (isOwn(delivery)) {
            ownRecipients.add(delivery.entityId());
        }
    }

    /** Returns whether an entity has handed back a request from its own shard, which no later one may overtake. */
    boolean hasHandedBackOwnRequest(String entityId) {
        return ownRecipients.contains(entityId);
    }

    /** Removes and passes on the requests that the shard's own entities have sent to one of them, in order. */
    void drainOwnRequestsTo(String entityId, Consumer<RequestDelivery> target) {
        if (unsentOwnCount > 0) {
            removeUnsentIf(delivery -> {
                boolean isMatch = isOwn(delivery) && delivery.entityId().equals(entityId);
                if (isMatch && delivery.tryEndWaiting()) {
                    target.accept(delivery);
                }
                return isMatch;
            });
        }
    }

    private static boolean isOwn(RequestDelivery delivery) {
        return delivery.origin() != RequestDelivery.Origin.ELSEWHERE;
    }

    /** Discards the asks that are no longer waiting. A returned idempotent request outlasts its attempt. */
    void removeFinished() {
        removeHandedBackIf(delivery -> delivery.replyTo().isFinished() && !calls.isAwaited(delivery));
        removeUnsentIf(delivery -> delivery.replyTo().isFinished());
    }

    /** Removes all requests and passes on those that are waiting, in the order in which they were sent. */
    void drainTo(Consumer<RequestDelivery> target) {
        ownRecipients.clear();
        Consumer<RequestDelivery> renewing = calls.renewing(target);
        removeHandedBackIf(delivery -> {
            renewing.accept(delivery);
            return true;
        });
        removeUnsentIf(delivery -> {
            if (!delivery.replyTo().isFinished()) {
                target.accept(delivery);
            }
            return true;
        });
    }

    private void removeHandedBackIf(Predicate<RequestDelivery> tryTake) {
        for (int left = handedBack.size(); left > 0; left--) {
            RequestDelivery next = handedBack.remove();
            if (tryTake.test(next)) {
                ofType.handedBack().decrementAndGet();
                budget.release(MemoryUse.QUEUED, next.estimatedBytes());
            } else {
                handedBack.add(next);
            }
        }
    }

    private void removeUnsentIf(Predicate<RequestDelivery> tryTake) {
        for (int left = unsent.size(); left > 0; left--) {
            RequestDelivery next = unsent.remove();
            if (tryTake.test(next)) {
                ofType.unsent().decrementAndGet();
                unsentBytes -= next.estimatedBytes();
                unsentOwnCount -= isOwn(next) ? 1 : 0;
                budget.release(MemoryUse.UNSENT_REQUESTS, next.estimatedBytes());
            } else {
                unsent.add(next);
            }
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
}
