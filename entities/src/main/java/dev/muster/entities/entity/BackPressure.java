package dev.muster.entities.entity;

import dev.muster.entities.behavior.DeliveryTracker;
import dev.muster.entities.behavior.EntityBehavior;
import dev.muster.entities.behavior.TellBackPressure;
import dev.muster.entities.delivery.Outbox;
import dev.muster.entities.foundation.memory.MemoryBudget;
import dev.muster.entities.foundation.request.ReceiverWait;
import dev.muster.entities.foundation.request.RequestDelivery;
import dev.muster.entities.foundation.request.RequestObstacle;
import dev.muster.entities.foundation.request.SenderHash;
import dev.muster.entities.foundation.threads.Platform;
import dev.muster.entities.queue.Blocker;
import dev.muster.entities.queue.RequestQueue;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Decides before a handler whether its input has to wait for room. What a handler will send is not known until it has run,
 * and its result is never discarded. So a result that has no room is accepted, and the next input of the same class waits.
 *
 * <p>There is one for each entity type on a node, so that a restart does not allow another excess. Thread safe.
 */
final class BackPressure {
    private final Platform platform;
    private final MemoryBudget budget;

    /** The classes of the inputs that have overfilled an outbox. */
    private final Set<Class<?>> fillingOutbox = ConcurrentHashMap.newKeySet();

    /** The classes of the tells that have overfilled a receiver, each with the latest such receiver. */
    private final Map<Class<?>, ReceiverWait> fillingReceiver = new ConcurrentHashMap<>();

    BackPressure(Platform platform, MemoryBudget budget) {
        this.platform = platform;
        this.budget = budget;
    }

    void onOutboxOverfilled(Class<?> input) {
        fillingOutbox.add(input);
    }

    void onReceiverOverfilled(Class<?> tell, ReceiverWait wait) {
        fillingReceiver.put(tell, wait);
    }

    /** Returns whether an input that is never blocked has to come again later; see {@link Outbox#acceptsOverflow}. */
    boolean isThrottled(Class<?> input, @Nullable DeliveryTracker tracker) {
        Outbox outbox = findOutboxFilledBy(input, tracker);
        return outbox != null && !outbox.acceptsOverflow(platform.currentTimeMillis());
    }

    private @Nullable Outbox findOutboxFilledBy(Class<?> input, @Nullable DeliveryTracker tracker) {
        Outbox outbox = tracker == null ? null : tracker.outbox();
        return outbox != null && !outbox.hasRoomFor(List.of()) && fillingOutbox.contains(input) ? outbox : null;
    }

    /** Returns what an ask or a tell has to wait for, or null. */
    @Nullable
    Blocker findBlocker(
            RequestDelivery request,
            Class<?> type,
            EntityBehavior behavior,
            @Nullable DeliveryTracker tracker,
            @Nullable RequestQueue<?> queue) {
        String overload = behavior.overloadReason();
        if (overload != null) {
            return new Blocker(RequestObstacle.PIPES, overload, () -> behavior.overloadReason() == null);
        }
        if (request.isTell()) {
            ReceiverWait wait = findFullReceiver(type, behavior, queue != null && queue.breaksCycle(request));
            if (wait != null) {
                return Blocker.forReceiver(wait);
            }
        }
        Outbox outbox = findOutboxFilledBy(type, tracker);
        boolean isOverdueTell = request.isTell() && queue != null && queue.isOverdue();
        return outbox == null || isOverdueTell || admitsCallback(request, outbox)
                ? null
                : new Blocker(
                        RequestObstacle.OUTBOX,
                        "its outbox has " + outbox.unansweredCount() + " unanswered messages",
                        () -> outbox.hasRoomFor(List.of()) || admitsCallback(request, outbox));
    }

    /** A receiver of the outbox may need the reply to its ask in order to make room, so that ask is only throttled. */
    private boolean admitsCallback(RequestDelivery request, Outbox outbox) {
        int sender = SenderHash.of(request);
        return !request.isTell()
                && sender != SenderHash.NO_ENTITY
                && outbox.hasReceiver(receiver -> SenderHash.of(receiver) == sender)
                && outbox.acceptsOverflow(platform.currentTimeMillis());
    }

    /** Each entity may exceed a receiver's limit once. So that many together cannot, a full node allows none to begin. */
    private @Nullable ReceiverWait findFullReceiver(Class<?> tell, EntityBehavior behavior, boolean breaksCycle) {
        TellBackPressure own = behavior.sideEffects().tellBackPressure();
        ReceiverWait wait = own == null ? null : own.checkBeforeHandler(tell, breaksCycle, budget);
        ReceiverWait ofType =
                wait != null || breaksCycle || fillingReceiver.isEmpty() ? null : fillingReceiver.get(tell);
        if (ofType == null) {
            return wait;
        }
        BooleanSupplier mayBegin = () -> budget.usedBytes() <= budget.limitBytes();
        return mayBegin.getAsBoolean() || ofType.hasRoom() ? null : ofType.orUntil(mayBegin);
    }
}
