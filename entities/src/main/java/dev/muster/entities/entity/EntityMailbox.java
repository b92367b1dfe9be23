package dev.muster.entities.entity;

import dev.muster.entities.foundation.observation.EntityMdc;
import dev.muster.entities.foundation.request.EncodedReply;
import dev.muster.entities.foundation.request.EntityName;
import dev.muster.entities.foundation.request.RequestDelivery;
import dev.muster.entities.foundation.request.RequestObstacle;
import dev.muster.entities.foundation.threads.Platform;
import dev.muster.entities.keyed.KeyedRequestId;
import dev.muster.entities.keyed.ParkedRequest;
import dev.muster.entities.keyed.RecentOutcomes;
import dev.muster.entities.lifecycle.Input;
import dev.muster.entities.lifecycle.Lifecycle;
import dev.muster.entities.lifecycle.Phase;
import dev.muster.entities.queue.Blocker;
import dev.muster.entities.queue.RequestQueue;
import dev.muster.entities.storage.EntityStorage;
import dev.muster.entityapi.protocol.DeletionHold;
import dev.muster.membership.log.ThrowableText;
import dev.muster.sharding.RequestContext;
import java.time.Duration;
import java.util.Arrays;
import java.util.Collections;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Set;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.apache.pekko.actor.Cancellable;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;

/**
 * The part of an {@link Activation} that outlives the entity's instances: its identity, its queues and its
 * {@link Lifecycle}. An instance and its features see only this part. They can send the entity a message, but
 * cannot start, stop or reach an instance. It is a superclass and not a separate object to keep an entity small.
 *
 * <p>Thread-safe methods are documented as such. All others must be called by the thread that runs the mailbox.
 */
public abstract class EntityMailbox extends MeteredMailbox implements EntityStorage.Client {
    private static final MailboxFeature[] NO_FEATURES = {};

    private final ShardContext shard;
    private final String id;
    private final Lifecycle lifecycle = new Lifecycle();

    /** Null until the handler of a stored message has failed. */
    private @Nullable FailedMessages failedMessages;

    /** Empty until the first feature is created, and then one for each of the shard's types. */
    private MailboxFeature[] features = NO_FEATURES;

    /** The asks that a failed group has queued again after their handlers had run. Null once a write has succeeded. */
    private @Nullable Set<RequestDelivery> handledAsks;

    EntityMailbox(ShardContext shard, String id) {
        super(shard.entities(), shard.entities().executor(), id);
        this.shard = shard;
        this.id = id;
    }

    @Override
    public final String entityId() {
        return id;
    }

    public final EntityName name() {
        return new EntityName(entityType(), id);
    }

    @Override
    public final String entityType() {
        return entities().typeContext().typeName();
    }

    @Override
    public final String node() {
        return entities().nodeAddress();
    }

    @Override
    public final String label() {
        return entityType() + " [" + id + "]";
    }

    /** Stays false until the held tells have been released, so that nothing overtakes them. */
    @Override
    public final boolean hasLease() {
        return !holdsTellsForLease() && entities().hasLease();
    }

    final boolean holdsTellsForLease() {
        InputQueue queue = queueIfPresent();
        return queue != null && queue.isAwaitingLease();
    }

    /** Returns whether tells are queued for which the entity keeps trying to reach the store. */
    public final boolean hasTellsAwaitingStore() {
        InputQueue queue = queueIfPresent();
        return queue != null && queue.isAwaitingStore();
    }

    /** Refuses a request whose turn has come without a node lease, unless it can be held. */
    final void holdOrRefuse(RequestDelivery delivery) {
        shard.refusedKeys().add(delivery);
        if (!tryHoldForLease(delivery)) {
            entities().rejector().rejectNoLease(delivery.replyTo(), delivery.label(), "nothing was done");
        }
    }

    /** Keeps a tell until the node lease returns, because its sender would not learn of a refusal. */
    final boolean tryHoldForLease(RequestDelivery delivery) {
        boolean waits = letsWait(RequestObstacle.NO_LEASE, delivery);
        if (waits) {
            block(delivery, Blocker.NO_LEASE);
        }
        return waits;
    }

    final boolean letsWait(RequestObstacle obstacle, RequestDelivery delivery) {
        return (shard.isStopped() ? RequestObstacle.SHARD_STOPPED : obstacle).letsWait(delivery.isTell());
    }

    /** Holds a request that cannot run in its turn. */
    final void block(RequestDelivery delivery, Blocker blocker) {
        InputQueue queue = getOrCreateQueue();
        queue.onRequestAdded();
        queue.block(newRequest(delivery), blocker);
        scheduleTick(queue);
    }

    final void scheduleTick(InputQueue queue) {
        if (queue.tryScheduleTick()) {
            tellAfter(RequestQueue.TICK_INTERVAL, queue);
        }
    }

    /**
     * Holds an ask or a tell that needs another release, for as long as a rollout is in progress.
     *
     * @param isOver returns whether this release can handle the request now; it is called on each tick
     */
    final void awaitRelease(RequestDelivery delivery, RuntimeException reason, BooleanSupplier isOver) {
        InputQueue queue = getOrCreateQueue();
        RequestRejector rejector = entities().rejector();
        if (!delivery.isFromCaller() || shard.isStopped() || !queue.isInRollout()) {
            rejector.rejectForRelease(delivery, reason);
        } else if (delivery.isTell()) {
            rejector.logPostponedTell(delivery, reason);
            block(
                    delivery,
                    new Blocker(
                            RequestObstacle.TELL_NEEDS_RELEASE,
                            "a tell needs another release",
                            () -> isOver.getAsBoolean() || !queue.isInRollout()));
        } else {
            block(
                    delivery,
                    new Blocker(
                            RequestObstacle.ASK_NEEDS_RELEASE,
                            rejector.reportWaitForRelease(delivery, reason),
                            isOver));
        }
    }

    final boolean isQuery(RequestDelivery delivery) {
        return delivery.key() == null && (delivery.isQuery() || entities().isQuery(delivery.request()));
    }

    /** Holds a tell behind those that wait for a lease, or refuses an ask that would overtake them. */
    final boolean tryFollowHeldTells(RequestDelivery delivery) {
        boolean follows = holdsTellsForLease() && delivery.isFromCaller();
        if (follows) {
            holdOrRefuse(delivery);
        }
        return follows;
    }

    /** Wraps a request. Thread safe. */
    abstract QueuedInput newRequest(RequestDelivery delivery);

    /** Returns false if the queue has no room for the input. */
    final boolean tryQueue(QueuedInput input) {
        InputQueue queue = getOrCreateQueue();
        if (input.request() != null) {
            queue.onRequestAdded();
        }
        return queue.offer(input);
    }

    /**
     * If the shard is handing its requests back, does that with the queued ones and returns their recipient. They stay
     * during a write, because some may be copies that only its outcome can answer.
     */
    final @Nullable Predicate<RequestDelivery> handBackQueued() {
        Predicate<RequestDelivery> tryHandBack = shard.handBack();
        if (tryHandBack == null || isWriting() || shard.isStopped()) {
            return null;
        }
        InputQueue queue = queueIfPresent();
        if (queue != null) {
            queue.handBack(tryHandBack);
        }
        return tryHandBack;
    }

    /** Frees the room of replaced tells before their turn, because a burst of restarts would fill the queue. */
    final void dropReplacedTells() {
        InputQueue queue = queueIfPresent();
        if (queue != null) {
            queue.removeIf(this::isReplaced);
        }
        removeArrivals(input -> input.offerTo(delivery -> {
            boolean isReplaced = isReplaced(delivery);
            if (isReplaced) {
                onRequestReceived(delivery);
            }
            return isReplaced;
        }));
    }

    /** Returns whether the current instance has sent an arriving tell of an earlier {@code onActivate} again. */
    abstract boolean isReplaced(RequestDelivery delivery);

    final void putBackAfterHandler(RequestDelivery delivery) {
        if (!delivery.isTell()) {
            handledAsks = handledAsks == null ? Collections.newSetFromMap(new IdentityHashMap<>(2)) : handledAsks;
            handledAsks.add(delivery);
        }
        InputQueue queue = getOrCreateQueue();
        queue.onRequestAdded();
        queue.putBackFirst(newRequest(delivery));
    }

    final boolean isHandledAsk(RequestDelivery delivery) {
        return handledAsks != null && handledAsks.contains(delivery);
    }

    /** Forgets an ask, and returns whether {@link #putBackAfterHandler} has queued it. */
    final boolean takeHandledAsk(RequestDelivery delivery) {
        return handledAsks != null && handledAsks.remove(delivery);
    }

    /** Makes a request whose turn had come the oldest waiting one again. */
    final void putBack(RequestDelivery delivery) {
        putBack(newRequest(delivery));
    }

    final void putBack(QueuedInput input) {
        InputQueue queue = getOrCreateQueue();
        if (input.request() != null) {
            queue.onRequestAdded();
        }
        queue.putBack(input);
    }

    final void onWriteCommitted() {
        handledAsks = null;
        InputQueue queue = queueIfPresent();
        if (queue != null) {
            queue.setStoppedBy(null);
        }
    }

    public final ShardContext shard() {
        return shard;
    }

    public final Platform platform() {
        return entities().platform();
    }

    final DeletionHold deletionHold() {
        return entities().typeContext().rollout().deletionHold();
    }

    final Lifecycle lifecycle() {
        return lifecycle;
    }

    final boolean isActive() {
        return lifecycle.phase() == Phase.ACTIVE;
    }

    final boolean isDormant() {
        return lifecycle.phase() == Phase.DORMANT;
    }

    public final boolean isWriting() {
        return lifecycle.isWriting();
    }

    /** Enqueues a request, whether or not there is room. Returns false if the mailbox is closed. Thread safe. */
    public final boolean deliver(RequestDelivery delivery) {
        countUse();
        if (delivery.key() != null) {
            shard.recentOutcomes().onArrival(delivery);
        }
        return enqueueAndSchedule(newRequest(delivery));
    }

    /**
     * Activates the entity if needed, then fires due reminders and resends its outbox. Returns false if the mailbox is
     * closed. Thread safe.
     */
    public final boolean requestWakeup() {
        return tell(Input.OwnWork.WAKEUP);
    }

    /** Enqueues a message after a delay. */
    public final Cancellable tellAfter(Duration delay, Object message) {
        return entities().scheduleOnce(delay, () -> tell(message));
    }

    @Override
    final boolean canCloseWhenEmpty() {
        InputQueue queue = queueIfPresent();
        return lifecycle.phase() == Phase.INACTIVE
                && (queue == null || queue.waitingTells() == null)
                && (timerBytes() == 0 || shard.isStopping() || shard.isStopped());
    }

    /** See {@link MailboxFeature#timerBytes}. */
    final long timerBytes() {
        long bytes = 0;
        for (MailboxFeature feature : features) {
            bytes += feature == null ? 0 : feature.timerBytes();
        }
        return bytes;
    }

    /** Answers the other copies of a keyed request with its outcome. Call this before replying. */
    public final RecentOutcomes.Entry shareOutcome(RequestDelivery delivery, Class<?> requestType, EncodedReply reply) {
        RecentOutcomes.Entry outcome =
                shard.recentOutcomes().add(delivery, requestType, reply, checkOfCopies(delivery.context()));
        tell(outcome);
        InputQueue queue = queueIfPresent();
        if (queue != null) {
            queue.removeArrivedIf(shard.recentOutcomes()::tryAnswer);
        }
        return outcome;
    }

    /** Returns which copies of a request with this context may see the outcome that it has just got. */
    abstract Predicate<RequestDelivery> checkOfCopies(RequestContext context);

    /** Runs code with a request context. Outside such a call, the entity's thread has none. Thread safe. */
    public final <T extends @Nullable Object> T runInContext(RequestContext context, Supplier<T> code) {
        return context.isEmpty()
                ? EntityMdc.runWith(context, List.of(), code)
                : entities().observer().runInContext(context, code);
    }

    final @Nullable FailedMessages failedMessagesIfPresent() {
        return failedMessages;
    }

    final FailedMessages getOrCreateFailedMessages() {
        if (failedMessages == null) {
            failedMessages = new FailedMessages();
        }
        return failedMessages;
    }

    /** Returns whether any feature has a need. */
    public final boolean needs(MailboxFeature.Need need) {
        for (MailboxFeature feature : features) {
            if (feature != null && feature.needs(need)) { // Another thread may see an array that is being filled.
                return true;
            }
        }
        return false;
    }

    /** Returns the feature of a class, or null if it has not been created. */
    public final <F extends MailboxFeature> @Nullable F findFeature(Class<F> type) {
        for (MailboxFeature feature : features) {
            if (type.isInstance(feature)) {
                return type.cast(feature);
            }
        }
        return null;
    }

    /** Removes a feature that has nothing left to do. */
    public final void removeFeature(MailboxFeature feature) {
        features[Arrays.asList(features).indexOf(feature)] = MailboxFeature.NONE;
    }

    final @Nullable ParkedRequest findParked(KeyedRequestId id) {
        ParkedRequest found = null;
        for (int index = 0; found == null && index < features.length; index++) {
            found = features[index].findParked(id);
        }
        return found;
    }

    /** Returns the feature of the type with this index, or {@link MailboxFeature#NONE}. */
    final MailboxFeature featureAt(int index) {
        return features.length == 0 ? MailboxFeature.NONE : features[index];
    }

    final void addFeature(int index, int typeCount, MailboxFeature feature) {
        if (features.length == 0) {
            features = Collections.nCopies(typeCount, MailboxFeature.NONE).toArray(new MailboxFeature[0]);
        }
        features[index] = feature;
    }

    final void forEachFeature(Consumer<MailboxFeature> action) {
        for (MailboxFeature feature : features) {
            action.accept(feature);
        }
    }

    /** See {@link MailboxFeature#abandonWork}. */
    final boolean abandonWork() {
        boolean isPending = false;
        for (MailboxFeature feature : features) {
            isPending |= feature.abandonWork();
        }
        return isPending;
    }

    final void closeFeatures() {
        for (int index = 0; index < features.length; index++) {
            if (!features[index].close()) {
                features[index] = MailboxFeature.NONE;
            }
        }
    }

    /** Returns whether the failure that is being handled is attributed to the store, which limits its backoff. */
    public abstract boolean isStoreFailure(@Nullable Throwable cause);

    /** Logs a failure of the entity, or only counts it if an entity of its type has recently failed in the same way. */
    public final void logFailure(Logger log, String activity, Throwable cause) {
        if (isNewFailure(activity, cause)) {
            log.warn("{} {}", label(), activity, cause);
        }
    }

    /** Like {@link #logFailure}, without the stack trace, which says nothing about a failure of the store or the lease. */
    public final void logFailureBriefly(Logger log, String activity, Throwable cause) {
        if (isNewFailure(activity, cause)) {
            log.warn("{} {}: [{}]", label(), activity, ThrowableText.describe(cause));
        }
    }

    private boolean isNewFailure(String activity, Throwable cause) {
        return entities().repeatedFailures().isNew(label(), activity, cause);
    }
}
