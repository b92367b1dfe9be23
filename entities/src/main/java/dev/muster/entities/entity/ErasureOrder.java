package dev.muster.entities.entity;

import dev.muster.entities.behavior.BehaviorOutput;
import dev.muster.entities.behavior.DeliveryTracker;
import dev.muster.entities.behavior.WriteBlockedException;
import dev.muster.entities.delivery.DeliveryEntry;
import dev.muster.entities.delivery.DeliveryEntry.Reminder;
import dev.muster.entities.delivery.DeliveryEntry.ReminderRemoved;
import dev.muster.entities.delivery.DeliveryEntry.WaitingRequest;
import dev.muster.entities.delivery.DeliveryState;
import dev.muster.entities.delivery.Reminders;
import dev.muster.entities.delivery.WaitingRequests;
import dev.muster.entities.foundation.request.ContextText;
import dev.muster.entities.foundation.request.ExpiringAsk;
import dev.muster.entities.foundation.request.IdempotencyKey;
import dev.muster.entities.foundation.request.OutboxMessageKey;
import dev.muster.entities.foundation.request.RequestDelivery;
import dev.muster.entities.foundation.threads.Platform;
import dev.muster.entityapi.codec.EncodedValue;
import dev.muster.sharding.RequestContext;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.OptionalLong;
import org.jspecify.annotations.Nullable;

/**
 * Keeps an erasure that has waited from removing the write of a later request. The {@link Backlog} does that for the
 * requests that it holds. This class connects all others to the entity's stored {@link WaitingRequests}, which outlast
 * a restart and a move. A process is exempt, because only its own end erases it.
 */
final class ErasureOrder {
    /** How long a tell may take to reach the next owner. Its entry outlasts it only if its sender's node has failed. */
    private static final Duration TELL_EXPIRY = Duration.ofHours(1);

    /**
     * How long asks and tells wait behind a stored erasure before they overtake it. Most erasures need only a few round
     * trips, which a busy entity would otherwise never have. A longer wait would let a dead receiver block all writes.
     */
    private static final Duration HOLD_TIME = Duration.ofSeconds(1);

    private ErasureOrder() {}

    /** Records that a turn's erasure has to wait, unless it does so in the backlog. */
    static void onPostponed(Turn turn, RuntimeException reason) {
        EntityInstance instance = turn.instance();
        if (!(turn.effect() instanceof BehaviorOutput.Erase)
                || (turn.isFromCaller() && !(reason instanceof ErasureHeldException))
                || !appliesTo(instance)) {
            return;
        }
        OptionalLong id = turn.waitId();
        if (id.isEmpty()) {
            return;
        }
        DeliveryTracker tracker = instance.getOrCreateTracker();
        WaitingRequests waiting = tracker.getOrCreateWaitingRequests();
        if (waiting.addErasure(id.getAsLong(), turn.waitExpiryMillis())) {
            instance.mailbox().tell((FeatureInput) ErasureOrder::store);
            if (reason instanceof WriteBlockedException) {
                waiting.holdWritesUntil(instance.mailbox().platform().nanoTime() + HOLD_TIME.toNanos());
            }
        }
    }

    /** Throws {@link WriteBlockedException} if the write of an ask or a tell should wait for an earlier erasure. */
    static void requireNoHold(Turn turn) {
        WaitingRequests waiting = waitingRequestsOf(turn.instance());
        Platform platform = turn.instance().mailbox().platform();
        if (waiting != null
                && waiting.holdsWrites(platform.nanoTime())
                && turn.waitsForRoom()
                && turn.servesSender()
                && turn.unrepeatableRequest() == null
                && turn.addsErasableData()) {
            throw new WriteBlockedException(
                    "an earlier erasure is waiting", false, () -> !waiting.holdsWrites(platform.nanoTime()));
        }
    }

    /** Returns the asks that the entry of a turn's input has, which is empty if there are none. */
    static String findSentAsks(Turn turn) {
        WaitingRequests waiting = findCurrent(turn.instance());
        WaitingRequest own = waiting == null ? null : findOwn(turn, waiting);
        return own == null ? "" : own.sentAsks();
    }

    /** Has the entity store the asks of a message or a reminder that has to wait, for its next owner. */
    static void storeSentAsks(Turn turn, String asks) {
        EntityInstance instance = turn.instance();
        OptionalLong id = turn.waitId();
        if (id.isPresent() && appliesTo(instance)) {
            instance.getOrCreateTracker().getOrCreateWaitingRequests().setSentAsks(id.getAsLong(), asks);
            instance.mailbox().tell((FeatureInput) ErasureOrder::store);
        }
    }

    private static void store(EntityInstance instance) {
        WaitingRequests waiting = waitingRequestsOf(instance);
        if (waiting != null && !waiting.unstoredEntries().isEmpty() && !instance.isErased()) {
            instance.storeDeliveryProgress();
        }
    }

    /** Records the position of a waiting request that goes to the next owner. The entity's passivation stores it. */
    static void onHandedBack(EntityInstance instance, RequestDelivery delivery, boolean isOvertaken) {
        if (appliesTo(instance) && !instance.isErased() && !delivery.isQuery()) {
            instance.getOrCreateTracker()
                    .getOrCreateWaitingRequests()
                    .addHandedBack(idOf(delivery, instance), expiryOf(delivery, instance), isOvertaken);
        }
    }

    /**
     * Is called for a turn whose effect is not a write.
     *
     * @throws ErasureOvertakenException if it is an erasure that must be refused
     */
    static void checkWithoutWrite(Turn turn) {
        WaitingRequests waiting = findCurrent(turn.instance());
        if (waiting == null) {
            return;
        }
        WaitingRequest own = findOwn(turn, waiting);
        boolean erases = turn.effect() instanceof BehaviorOutput.Erase;
        if (turn.effect() instanceof BehaviorOutput.DeferReply && turn.servesSender()) {
            waiting.onReplyDeferred(own);
        }
        if (own == null || (erases && !own.isOvertaken())) {
            return;
        }
        if (!turn.isStoredWork() && turn.keyedId() == null) { // Any other input may come again.
            waiting.end(own);
        }
        if (erases) {
            throw new ErasureOvertakenException(turn.instance().mailbox().label());
        }
    }

    /** Adds the requests that a prepared write overtakes or ends to that write. */
    static void prepareWrite(Turn turn, DeliveryTracker tracker) {
        WaitingRequests waiting = findCurrent(turn.instance());
        if (waiting == null) {
            return;
        }
        WaitingRequest own = findOwn(turn, waiting);
        List<DeliveryEntry> changes = new ArrayList<>();
        if (turn.addsErasableData()) {
            if (!turn.servesSender()) {
                changes.addAll(waiting.overtakenByOwnWork());
            } else {
                changes.addAll(turn.isFromCaller() ? waiting.overtakenByRequest(own) : waiting.overtakenByMessage(own));
            }
        } else if (turn.servesSender() && !turn.keepsWaiting() && defersReply(tracker)) {
            waiting.onReplyDeferred(own);
        }
        if (own != null && !turn.keepsWaiting()) {
            changes.add(own.ended());
        }
        Reminders reminders = tracker.reminders();
        for (DeliveryEntry entry : tracker.pendingChanges().entries()) {
            String name = entry instanceof Reminder reminder
                    ? reminder.name()
                    : entry instanceof ReminderRemoved removal ? removal.name() : null;
            Reminder replaced = reminders == null || name == null ? null : reminders.findByName(name);
            WaitingRequest ofReplaced = replaced == null ? null : waiting.find(WaitingRequests.idOf(replaced));
            if (ofReplaced != null) {
                changes.add(ofReplaced.ended());
            }
        }
        tracker.addToPendingWrite(List.of(), changes);
    }

    private static boolean defersReply(DeliveryTracker tracker) {
        return tracker.pendingChanges().entries().stream()
                .anyMatch(entry -> entry instanceof DeliveryEntry.HandledMessage handled && handled.isDeferred());
    }

    private static boolean appliesTo(EntityInstance instance) {
        return instance.canStoreDeliveryEntries()
                && instance.typeContext().protocol().process() == null;
    }

    private static @Nullable WaitingRequests waitingRequestsOf(EntityInstance instance) {
        DeliveryTracker tracker = instance.trackerIfPresent();
        DeliveryState state = tracker == null ? null : tracker.state();
        return state == null ? null : state.waitingRequests();
    }

    /** Returns null if no request waits. Nothing expires while requests are queued, because they may have entries. */
    private static @Nullable WaitingRequests findCurrent(EntityInstance instance) {
        WaitingRequests waiting = waitingRequestsOf(instance);
        if (waiting == null || waiting.isEmpty()) {
            return null;
        }
        EntityMailbox mailbox = instance.mailbox();
        if (mailbox.backlogIfPresent() == null && mailbox.waitingTellsIfPresent() == null) {
            waiting.removeExpired(mailbox.platform().earliestMillis());
        }
        return waiting;
    }

    private static @Nullable WaitingRequest findOwn(Turn turn, WaitingRequests waiting) {
        OptionalLong id = turn.waitId();
        return id.isPresent() ? waiting.find(id.getAsLong()) : null;
    }

    static long idOf(RequestDelivery delivery, EntityInstance instance) {
        if (delivery.key() instanceof IdempotencyKey key) {
            return WaitingRequests.idOf("key " + key.text());
        }
        if (delivery.key() instanceof OutboxMessageKey key) {
            return WaitingRequests.idOf("message " + key.origin().generation() + " " + key.number());
        }
        return idOfRequest(delivery.request(), delivery.context(), instance);
    }

    static long idOfRequest(Object request, RequestContext context, EntityInstance instance) {
        try {
            EncodedValue encoded = request instanceof EncodedValue value
                    ? value
                    : instance.typeContext().protocol().encodeSentRequest(request);
            String caller = context.isEmpty() ? "" : " " + ContextText.encode(context);
            return WaitingRequests.idOf(encoded.name() + caller, encoded.cbor().bytes());
        } catch (RuntimeException unserializable) { // Such a request cannot leave this node.
            return WaitingRequests.idOf(request.getClass().getName());
        }
    }

    static long expiryOfUnstoredInput(EntityInstance instance) {
        return instance.mailbox().platform().currentTimeMillis() + TELL_EXPIRY.toMillis();
    }

    static long expiryOf(RequestDelivery delivery, EntityInstance instance) {
        if (!delivery.isFromCaller()) {
            return WaitingRequests.NEVER;
        }
        ExpiringAsk ask = delivery.expiringAsk();
        long remainingMillis = ask == null ? -1 : ask.callerRemainingMillis();
        return remainingMillis < 0
                ? expiryOfUnstoredInput(instance)
                : instance.mailbox().platform().currentTimeMillis() + remainingMillis;
    }
}
