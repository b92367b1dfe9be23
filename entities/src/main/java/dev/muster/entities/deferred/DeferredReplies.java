package dev.muster.entities.deferred;

import dev.muster.entities.behavior.BehaviorOutput;
import dev.muster.entities.behavior.DeferredReplyQueue;
import dev.muster.entities.behavior.DeliveryTracker;
import dev.muster.entities.entity.EntityFeature;
import dev.muster.entities.entity.EntityInstance;
import dev.muster.entities.entity.EntityMailbox;
import dev.muster.entities.entity.FeatureInput;
import dev.muster.entities.entity.RequestTurn;
import dev.muster.entities.entity.ResumedRequest;
import dev.muster.entities.entity.Turn;
import dev.muster.entities.foundation.request.RequestDelivery;
import dev.muster.entities.keyed.KeyedRequestId;
import dev.muster.entities.keyed.ParkedRequest;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.Map;
import org.apache.pekko.actor.Cancellable;
import org.jspecify.annotations.Nullable;

/**
 * Holds the requests whose replies one entity instance has deferred: {@link DeferredAsks} without a key, and
 * {@link ParkedRequests} with one. Not thread safe.
 */
public final class DeferredReplies implements EntityFeature {
    public static final Type TYPE = new Type(
            subject -> subject instanceof BehaviorOutput.DeferReply || subject instanceof ResumedRequest,
            DeferredReplies::new);

    private final EntityMailbox mailbox;
    private final DeferredAsks asks;
    private final ParkedRequests parked;

    /** These reject callers at their deadline. The entity's own timers are held while an erased entity is dormant. */
    private final Map<DeferredReplyQueue, Cancellable> deadlineTimers = new LinkedHashMap<>();

    private DeferredReplies(EntityInstance instance) {
        this.mailbox = instance.mailbox();
        this.asks = new DeferredAsks(instance.behavior());
        this.parked = new ParkedRequests(mailbox, instance.behavior(), instance.typeContext());
    }

    @Override
    public void perform(BehaviorOutput output, Turn turn) {
        if (output instanceof BehaviorOutput.DeferReply deferral && turn instanceof RequestTurn request) {
            RequestDelivery delivery = request.delivery();
            if (delivery.key() == null) {
                asks.add(deferral.replies(), delivery, request.requestType(), request.hasStartedWork());
            } else {
                parked.add(deferral, delivery, request.requestType());
            }
            DeferredReplyQueue queue = deferral.replies();
            queue.setDeadlineCheck(() -> rejectCallersAtDeadline(queue));
            queue.checkDeadlines();
        }
    }

    private void rejectCallersAtDeadline(DeferredReplyQueue queue) {
        Duration delay = queue.rejectCallersAtDeadline();
        if (delay == null) {
            return;
        }
        FeatureInput check = instance -> {
            if (deadlineTimers.containsKey(queue)) {
                rejectCallersAtDeadline(queue);
            }
        };
        Cancellable replaced = deadlineTimers.put(queue, mailbox.tellAfter(delay, check));
        if (replaced != null) {
            replaced.cancel();
        }
    }

    @Override
    public void receive(Object work) {
        ResumedRequest resumed = (ResumedRequest) work;
        parked.resume(resumed.reply(), resumed.delivery());
    }

    @Override
    public @Nullable ParkedRequest findParked(KeyedRequestId id) {
        return parked.find(id);
    }

    @Override
    public void prepareWrite(Turn turn, DeliveryTracker tracker) {
        parked.addRepliesTo(turn, tracker);
    }

    @Override
    public void onDiscarded() {
        asks.requeueUnsentReplies();
        parked.requeueUnsentReplies();
    }

    @Override
    public void onErased() {
        parked.onErased();
    }

    @Override
    public boolean needs(Need need) {
        return switch (need) {
            case RECENT_USE, SUBSCRIPTION, EVICTION -> false;
            case SAME_INSTANCE -> parked.hasMarked();
            case REPLY -> asks.hasPending() || parked.isAwaited();
            case RESIDENCE -> parked.isAwaited();
            case HAND_OFF_DELAY -> parked.shouldAwaitPipe();
            case WRITE -> parked.hasRepliesToStore();
            case OWN_COMMIT -> parked.hasUnsentReplies();
            // A value that other callers are about to get may be a part of a mutable state.
            case END_OF_GROUP -> asks.hasUnsentReplies() || parked.hasUnsentReplies();
        };
    }

    @Override
    public boolean close() {
        deadlineTimers.values().forEach(Cancellable::cancel);
        deadlineTimers.clear();
        asks.close();
        parked.close();
        return false;
    }
}
