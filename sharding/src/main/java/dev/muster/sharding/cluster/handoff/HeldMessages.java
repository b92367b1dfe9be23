package dev.muster.sharding.cluster.handoff;

import dev.muster.entities.entity.SiblingWaits;
import dev.muster.entities.entity.SiblingWaits.Pair;
import dev.muster.entities.foundation.memory.MemoryBudget;
import dev.muster.entities.foundation.memory.MemoryUse;
import dev.muster.entities.foundation.request.IdempotentCalls;
import dev.muster.entities.foundation.request.RequestDelivery;
import dev.muster.sharding.cluster.handoff.HeldOrder.Phase;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BiPredicate;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The requests to one shard that wait on the sending node until the shard's owner is known. It bounds them and charges
 * them to the memory budget, and its {@link HeldOrder} decides which leaves first. Not thread safe.
 */
public final class HeldMessages {
    private final HeldOrder<RequestDelivery> order = new HeldOrder<>();
    private final MemoryBudget budget;
    private final IdempotentCalls calls;
    private final Counts ofType;
    private long unsentBytes;

    /** The held messages of all shards of an entity type. The limit excludes handed-back and delayed ones. */
    public record Counts(int limit, AtomicInteger unsent, AtomicInteger others) {
        public Counts(int limit) {
            this(limit, new AtomicInteger(), new AtomicInteger());
        }

        public int total() {
            return unsent.get() + others.get();
        }
    }

    public HeldMessages(MemoryBudget budget, IdempotentCalls calls, Counts ofType) {
        this.calls = calls;
        this.budget = budget;
        this.ofType = ofType;
    }

    /**
     * Adds a new request. Returns false if there is no room for it.
     *
     * @param isAccepted whether it is a tell that has reserved its room
     */
    public boolean offer(RequestDelivery delivery, boolean isAccepted, boolean isDelayed) {
        int bytes = delivery.estimatedBytes();
        if (!isAccepted && !budget.hasRoom(MemoryUse.UNSENT_REQUESTS, bytes, unsentBytes)) {
            budget.recordRefusal(MemoryUse.UNSENT_REQUESTS);
            return false;
        }
        int limit = isAccepted ? Integer.MAX_VALUE : ofType.limit();
        if (isDelayed) {
            ofType.others().incrementAndGet();
        } else if (ofType.unsent().getAndUpdate(count -> count < limit ? count + 1 : count) >= limit) {
            return false;
        }
        unsentBytes += bytes;
        budget.charge(MemoryUse.UNSENT_REQUESTS, bytes);
        delivery.markWaiting();
        order.add(delivery, isDelayed ? Phase.DELAYED : Phase.UNSENT);
        return true;
    }

    /** Returns whether a handler's tell has room. Only memory bounds it, and it may overdraw the budget. */
    public boolean mayOverdraw(RequestDelivery tell) {
        int bytes = tell.estimatedBytes();
        return budget.mayOverdraw(bytes) || budget.hasRoom(MemoryUse.UNSENT_REQUESTS, bytes, unsentBytes);
    }

    /** Moves the delayed requests that no longer have to wait to the end of the unsent ones. */
    public void endDelayUnless(Predicate<RequestDelivery> isStillDelayed) {
        order.resumeUnless(isStillDelayed);
    }

    /**
     * Adds a request regardless of the limits, because its sender already considers it sent. It is still charged as
     * queued, so that it takes no room from the requests to the shard's other entities.
     */
    public void addHandedBack(RequestDelivery delivery) {
        ofType.others().incrementAndGet();
        budget.charge(MemoryUse.QUEUED, delivery.estimatedBytes());
        order.add(delivery, Phase.HANDED_BACK);
    }

    /** See {@link HeldOrder#beginOwnHandBack}. */
    public void beginOwnHandBack() {
        order.beginOwnHandBack();
    }

    /** Discards the asks that are no longer waiting. A returned idempotent request outlasts its attempt. */
    public void removeFinished() {
        removeIf((delivery, phase) ->
                delivery.replyTo().isFinished() && !(phase == Phase.HANDED_BACK && calls.isAwaited(delivery)));
    }

    /** Removes all requests and passes on those that are waiting, in the order in which they were sent. */
    public void drainTo(Consumer<RequestDelivery> target) {
        Consumer<RequestDelivery> renewing = calls.renewing(target);
        removeIf((delivery, phase) -> {
            if (phase == Phase.HANDED_BACK) {
                renewing.accept(delivery);
            } else if (!delivery.replyTo().isFinished()) {
                target.accept(delivery);
            }
            return true;
        });
    }

    /** Returns the sender and recipient of each held ask from an entity. */
    public Set<Pair> askingSiblings() {
        return order.stream(Phase.UNSENT)
                .filter(HeldMessages::isSiblingAsk)
                .map(Pair::of)
                .collect(Collectors.toSet());
    }

    public static boolean isSiblingAsk(RequestDelivery delivery) {
        return delivery.sender() != null
                && !delivery.replyTo().isOneWay()
                && !delivery.replyTo().isFinished();
    }

    /** Returns whether a request between these entities has been handed back, which no later one may overtake. */
    public boolean hasHandedBack(@Nullable Pair pair) {
        return order.stream(Phase.HANDED_BACK).anyMatch(earlier -> pair != null && mayBeBetween(pair, earlier));
    }

    /** A request that has crossed the network only shows that some entity has sent it. */
    private static boolean mayBeBetween(Pair pair, RequestDelivery request) {
        return request.sender() == null
                ? request.senderStay() != RequestDelivery.NO_STAY
                        && request.entityId().equals(pair.recipient().id())
                : pair.equals(Pair.of(request));
    }

    /** Returns false for a queued request that a sibling waits for, unless handling it would overtake an earlier one. */
    public boolean mayHandBack(RequestDelivery queued, SiblingWaits waits) {
        return !waits.covers(queued) || hasHandedBack(Pair.of(queued));
    }

    /** Removes the requests between these pairs of entities, unless they would overtake others, and returns them. */
    public List<RequestDelivery> take(Set<Pair> pairs) {
        Set<Pair> inOrder = pairs.stream().filter(pair -> !hasHandedBack(pair)).collect(Collectors.toSet());
        List<RequestDelivery> taken = new ArrayList<>();
        removeIf((delivery, phase) -> {
            boolean isTaken = delivery.sender() != null && inOrder.contains(Pair.of(delivery));
            if (isTaken && !delivery.replyTo().isFinished() && delivery.tryEndWaiting()) {
                taken.add(delivery);
            }
            return isTaken;
        });
        return taken;
    }

    private void removeIf(BiPredicate<RequestDelivery, Phase> tryTake) {
        order.removeIf((delivery, phase) -> {
            boolean isTaken = tryTake.test(delivery, phase);
            if (isTaken) {
                release(delivery.estimatedBytes(), phase);
            }
            return isTaken;
        });
    }

    private void release(int bytes, Phase phase) {
        (phase == Phase.UNSENT ? ofType.unsent() : ofType.others()).decrementAndGet();
        if (phase == Phase.HANDED_BACK) {
            budget.release(MemoryUse.QUEUED, bytes);
        } else {
            unsentBytes -= bytes;
            budget.release(MemoryUse.UNSENT_REQUESTS, bytes);
        }
    }

    /** Returns the number of requests, apart from the delayed ones. */
    public int size() {
        return order.size();
    }

    /** Returns all requests, including the delayed ones. */
    public Stream<RequestDelivery> stream() {
        return Stream.of(Phase.HANDED_BACK, Phase.UNSENT, Phase.DELAYED).flatMap(order::stream);
    }

    public long tellCount() {
        return stream().filter(delivery -> delivery.replyTo().isOneWay()).count();
    }

    public boolean isEmpty() {
        return size() == 0;
    }
}
