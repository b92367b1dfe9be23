package dev.muster.sharding.cluster.routing;

import dev.muster.sharding.core.entity.SiblingWaits.Pair;
import dev.muster.sharding.foundation.memory.MemoryBudget;
import dev.muster.sharding.foundation.memory.MemoryUse;
import dev.muster.sharding.foundation.request.IdempotentCalls;
import dev.muster.sharding.foundation.request.RequestDelivery;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collections;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Objects;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The requests to one shard that wait on the sending node until the shard's owner is known. Those that the previous
 * owner has handed back were sent earlier than all others, so they leave first. Not thread safe.
 */
final class HeldMessages {
    private final Queue<RequestDelivery> handedBack = new ArrayDeque<>(0);
    private final Queue<RequestDelivery> unsent = new ArrayDeque<>();
    /** The requests of entities that have moved here, which wait for their earlier ones. Not in {@link #size}. */
    private final Queue<RequestDelivery> delayed = new ArrayDeque<>(0);

    private final MemoryBudget budget;
    private final IdempotentCalls calls;
    private final Counts ofType;
    private long unsentBytes;
    /** The requests that have moved from {@link #delayed} to {@link #unsent}. They still do not count toward the limit. */
    private final Set<RequestDelivery> formerlyDelayed = Collections.newSetFromMap(new IdentityHashMap<>(0));

    /** The held messages of all shards of an entity type. The limit excludes handed-back and delayed ones. */
    record Counts(int limit, AtomicInteger unsent, AtomicInteger others) {
        Counts(int limit) {
            this(limit, new AtomicInteger(), new AtomicInteger());
        }

        int total() {
            return unsent.get() + others.get();
        }
    }

    HeldMessages(MemoryBudget budget, IdempotentCalls calls, Counts ofType) {
        this.calls = calls;
        this.budget = budget;
        this.ofType = ofType;
    }

    /** Adds a new request. Returns false if there is no room for it. */
    boolean offer(RequestDelivery delivery, boolean mayOverdraw, boolean isDelayed) {
        int bytes = delivery.estimatedBytes();
        if (!budget.hasRoom(MemoryUse.UNSENT_REQUESTS, bytes, unsentBytes)
                && !(mayOverdraw && budget.mayOverdraw(bytes))) {
            budget.recordRefusal(MemoryUse.UNSENT_REQUESTS);
            return false;
        }
        if (isDelayed) {
            ofType.others().incrementAndGet();
        } else if (ofType.unsent().getAndUpdate(count -> count < ofType.limit() ? count + 1 : count)
                >= ofType.limit()) {
            return false;
        }
        unsentBytes += bytes;
        budget.charge(MemoryUse.UNSENT_REQUESTS, bytes);
        delivery.markWaiting();
        return (isDelayed ? delayed : unsent).add(delivery);
    }

    /** Moves the delayed requests that no longer have to wait to the end of the unsent ones. */
    void endDelayUnless(Predicate<RequestDelivery> isStillDelayed) {
        for (int left = delayed.size(); left > 0; left--) {
            RequestDelivery next = delayed.remove();
            if (isStillDelayed.test(next)) {
                delayed.add(next);
            } else {
                formerlyDelayed.add(next);
                unsent.add(next);
            }
        }
    }

    /**
     * Adds a request regardless of the limits, because its sender already considers it sent. It is still charged as
     * queued, so that it takes no room from the requests to the shard's other entities.
     */
    void addHandedBack(RequestDelivery delivery) {
        ofType.others().incrementAndGet();
        budget.charge(MemoryUse.QUEUED, delivery.estimatedBytes());
        handedBack.add(delivery);
    }

    /** Discards the asks that are no longer waiting. A returned idempotent request outlasts its attempt. */
    void removeFinished() {
        removeHandedBackIf(delivery -> delivery.replyTo().isFinished() && !calls.isAwaited(delivery));
        removeUnsentIf(delivery -> delivery.replyTo().isFinished());
    }

    /** Removes all requests and passes on those that are waiting, in the order in which they were sent. */
    void drainTo(Consumer<RequestDelivery> target) {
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

    /** Returns the sender and recipient of each held ask from an entity. */
    Set<Pair> askingSiblings() {
        return unsent.stream().filter(HeldMessages::isSiblingAsk).map(Pair::of).collect(Collectors.toSet());
    }

    static boolean isSiblingAsk(RequestDelivery delivery) {
        return delivery.sender() != null
                && !delivery.replyTo().isOneWay()
                && !delivery.replyTo().isFinished();
    }

    /** Returns whether a request between these entities has been handed back, which no later one may overtake. */
    boolean hasHandedBack(@Nullable Pair pair) {
        return handedBack.stream()
                .anyMatch(earlier -> earlier.sender() != null && Objects.equals(pair, Pair.of(earlier)));
    }

    /** Removes the requests between these pairs of entities, and returns those that are waiting, in order. */
    List<RequestDelivery> take(Set<Pair> pairs) {
        List<RequestDelivery> taken = new ArrayList<>();
        removeUnsentIf(delivery -> {
            boolean isTaken = delivery.sender() != null && pairs.contains(Pair.of(delivery));
            if (isTaken && !delivery.replyTo().isFinished() && delivery.tryEndWaiting()) {
                taken.add(delivery);
            }
            return isTaken;
        });
        return taken;
    }

    private void removeHandedBackIf(Predicate<RequestDelivery> tryTake) {
        for (int left = handedBack.size(); left > 0; left--) {
            RequestDelivery next = handedBack.remove();
            if (tryTake.test(next)) {
                ofType.others().decrementAndGet();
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
                if (formerlyDelayed.remove(next)) {
                    ofType.others().decrementAndGet();
                } else {
                    ofType.unsent().decrementAndGet();
                }
                unsentBytes -= next.estimatedBytes();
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
        return Stream.of(handedBack, unsent, delayed)
                .flatMap(Queue::stream)
                .filter(delivery -> delivery.replyTo().isOneWay())
                .count();
    }

    boolean isEmpty() {
        return size() == 0;
    }
}
