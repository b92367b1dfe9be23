package dev.muster.entities.entity;

import dev.muster.entities.delivery.WakeupScheduleActor;
import dev.muster.entities.foundation.request.RequestDelivery;
import dev.muster.entities.keyed.KeyedRequests;
import dev.muster.entities.keyed.RecentOutcomes;
import dev.muster.entities.keyed.RefusedKeys;
import dev.muster.entities.keyed.UnstoredReplies;
import dev.muster.entities.lifecycle.HandOffDeadlines;
import dev.muster.sharding.Remember;
import java.util.function.Consumer;
import java.util.function.Predicate;
import org.apache.pekko.actor.ActorRef;
import org.jspecify.annotations.Nullable;

/**
 * What the entities of one shard share on its owner: whether it is stopping, its wake-up schedule, and the records that
 * have to outlive an activation. Thread safe.
 */
public final class ShardContext {
    private final HandOffDeadlines deadlines;
    private final LocalEntities entities;
    private final ActorRef ownerActor;
    private final KeyedRequests keyedRequests;
    private final RecentOutcomes recentOutcomes;
    private final UnstoredReplies unstoredReplies;
    private final RefusedKeys refusedKeys;
    private final UnreadableEntities unreadableEntities;
    private volatile Consumer<Object> wakeupSchedule = this::tellOwner;

    private volatile boolean isQuiescing;
    private volatile boolean isStopping;
    private volatile long stoppingSinceNanos;
    private volatile boolean isStopped;
    private volatile boolean servesOnlyRequests;
    private volatile @Nullable Predicate<RequestDelivery> handBack;
    private volatile SiblingWaits siblingWaits = SiblingWaits.NONE;

    public ShardContext(LocalEntities entities, HandOffDeadlines deadlines, ActorRef ownerActor) {
        this.deadlines = deadlines;
        this.entities = entities;
        this.ownerActor = ownerActor;

        this.keyedRequests = new KeyedRequests(entities.typeContext().protocol());
        this.recentOutcomes = new RecentOutcomes(keyedRequests, entities::scheduleOnce);
        this.unstoredReplies = new UnstoredReplies(entities::scheduleOnce);
        this.refusedKeys = new RefusedKeys(entities.platform()::nanoTime);
        this.unreadableEntities = new UnreadableEntities(entities.typeContext());
    }

    public LocalEntities entities() {
        return entities;
    }

    HandOffDeadlines deadlines() {
        return deadlines;
    }

    /** Returns how long work that cannot be handed over may delay a hand-off. */
    public long graceNanos() {
        return deadlines.backgroundWork().toNanos();
    }

    KeyedRequests keyedRequests() {
        return keyedRequests;
    }

    public RecentOutcomes recentOutcomes() {
        return recentOutcomes;
    }

    public UnstoredReplies unstoredReplies() {
        return unstoredReplies;
    }

    RefusedKeys refusedKeys() {
        return refusedKeys;
    }

    public UnreadableEntities unreadableEntities() {
        return unreadableEntities;
    }

    public SiblingWaits siblingWaits() {
        return siblingWaits;
    }

    public void setSiblingWaits(SiblingWaits current) {
        siblingWaits = current;
    }

    public boolean isRemembered() {
        return entities.typeContext().settings().remember() == Remember.ENTITIES;
    }

    public void markStopping(long nowNanos) {
        stoppingSinceNanos = nowNanos;
        isStopping = true;
    }

    public void setQuiescing(boolean isQuiescing) {
        this.isQuiescing = isQuiescing;
    }

    /** Returns whether the senders are holding their requests, because a hand-off is being prepared or has begun. */
    public boolean areSendersHolding() {
        return isQuiescing || isStopping;
    }

    public void startHandBack(Predicate<RequestDelivery> tryHandBack) {
        handBack = tryHandBack;
    }

    /** Returns what takes the requests of a stopping shard, or null as long as its entities work off their queues. */
    @Nullable
    Predicate<RequestDelivery> handBack() {
        return handBack;
    }

    public void serveOnlyRequests() {
        servesOnlyRequests = true;
    }

    /** Returns whether the node is finishing its last requests, so that entities must start no work by themselves. */
    public boolean servesOnlyRequests() {
        return servesOnlyRequests;
    }

    public void markStopped() {
        isStopped = true;
    }

    /** Returns whether the shard is about to stop and its entities are being passivated. */
    public boolean isStopping() {
        return isStopping;
    }

    /** Returns whether the shard has stopped, in which case its entities must do nothing more. */
    public boolean isStopped() {
        return isStopped;
    }

    public boolean isPastStopDeadline() {
        return stoppingForNanos()
                >= entities.typeContext().settings().stopDeadline().toNanos();
    }

    /** Returns the time since {@link #markStopping}. */
    public long stoppingForNanos() {
        return entities.platform().nanoTime() - stoppingSinceNanos;
    }

    public void sendWakeupCommandsTo(Consumer<Object> receiver) {
        wakeupSchedule = receiver;
    }

    /** Stores a time by which the entity must be woken, and passes null or the failure to {@code whenStored}. */
    void registerWakeup(String entityId, long wakeupMillis, Consumer<@Nullable Throwable> whenStored) {
        wakeupSchedule.accept(new WakeupScheduleActor.Register(entityId, wakeupMillis, whenStored));
    }

    /** Replaces the entity's entry in the wake-up schedule with the given time. */
    void rescheduleWakeup(String entityId, long wakeupMillis) {
        wakeupSchedule.accept(new WakeupScheduleActor.Reschedule(entityId, wakeupMillis));
    }

    /** Repeats the scheduled wake-up that has activated the entity, if one has, after a delay. */
    void retryWakeupLater(String entityId, boolean isCausedByStore) {
        wakeupSchedule.accept(new WakeupScheduleActor.ActivationFailed(entityId, isCausedByStore));
    }

    void tellOwner(Object message) {
        ownerActor.tell(message, ActorRef.noSender());
    }
}
