package dev.muster.entities.shard;

import dev.muster.entities.deferred.DeferredReplies;
import dev.muster.entities.entity.Activation;
import dev.muster.entities.entity.LocalEntities;
import dev.muster.entities.entity.MeteredMailbox;
import dev.muster.entities.entity.ShardContext;
import dev.muster.entities.entity.SiblingWaitFinder;
import dev.muster.entities.entity.SiblingWaits;
import dev.muster.entities.foundation.memory.EntityMemory;
import dev.muster.entities.foundation.memory.MemoryBudget;
import dev.muster.entities.foundation.memory.MemoryUse;
import dev.muster.entities.foundation.request.Admission;
import dev.muster.entities.foundation.request.EntityName;
import dev.muster.entities.foundation.request.RequestDelivery;
import dev.muster.entities.foundation.request.WaitingTellCharge;
import dev.muster.entities.lifecycle.HandOffDeadlines;
import dev.muster.entities.lifecycle.Input.Control;
import dev.muster.entities.outbox.DeliveryProgress;
import dev.muster.entities.outbox.MessageRelay;
import dev.muster.entities.outbox.RepairCommand;
import dev.muster.entities.pipe.OwnedResources;
import dev.muster.entities.pipe.OwnedSubscriptions;
import dev.muster.entities.pipe.PipesAndTimers;
import dev.muster.entities.pipe.SelfPassivation;
import dev.muster.entities.watch.Watchers;
import dev.muster.sharding.UnansweredMessages;
import java.util.Collection;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Semaphore;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Predicate;
import org.apache.pekko.actor.ActorRef;
import org.apache.pekko.actor.DeadLetterSuppression;
import org.apache.pekko.actor.NoSerializationVerificationNeeded;
import org.jspecify.annotations.Nullable;

/**
 * The active entities of one shard, for as long as the shard's owner actor runs on this node. Thread safe.
 *
 * <p>A thread must enter the shard's gate before it looks up this host to deliver a request. So once the gate is closed
 * and all such threads have exited it, no request can activate another entity, and the active ones can be passivated.
 * Only the owner actor can still activate one, with {@link #deliverToSiblings}.
 */
public final class ShardHost {
    /** Allowed under any budget, because an entity's first request may wait for another entity to start. */
    private static final int MIN_PENDING_ACTIVATIONS = 8;

    private final LocalEntities entities;
    private final ShardContext shard;
    private final DeliveryProgress deliveryProgress;
    private final Activation.Host activationHost;
    private final long epoch;
    private final long startedAtMillis;
    private final ActorRef ownerActor;
    private final ConcurrentHashMap<String, Activation> activations = new ConcurrentHashMap<>();
    private volatile Runnable onStopped = () -> {};
    private final CompletableFuture<Void> allEntitiesStopped = new CompletableFuture<>();

    /** Sent to the owner actor when the stopping shard has no active entities left. */
    public enum AllPassivated implements NoSerializationVerificationNeeded, DeadLetterSuppression {
        INSTANCE
    }

    /** Creates the host for a shard whose owner actor has started the given ownership epoch. */
    public ShardHost(LocalEntities entities, HandOffDeadlines deadlines, long epoch, ActorRef ownerActor) {
        this.entities = entities;
        this.deliveryProgress = new DeliveryProgress(entities.counters().unansweredMessages);
        this.shard = new ShardContext(entities, deadlines, ownerActor);
        this.activationHost = new Activation.Host(
                shard,
                List.of(
                        MessageRelay.type(deliveryProgress),
                        DeferredReplies.TYPE,
                        PipesAndTimers.TYPE,
                        Watchers.TYPE,
                        OwnedSubscriptions.type(),
                        OwnedResources.TYPE,
                        SelfPassivation.TYPE),
                this::onActivationClosed);
        this.epoch = epoch;
        this.startedAtMillis = entities.platform().currentTimeMillis();
        this.ownerActor = ownerActor;
    }

    public LocalEntities entities() {
        return entities;
    }

    public boolean hasProcesses() {
        return entities.typeContext().protocol().process() != null;
    }

    /** Returns the semaphore that limits concurrent wake-ups of this entity type on the node. */
    public Semaphore wakeupPermits() {
        return entities.wakeupPermits();
    }

    /** Lets commands for the wake-up schedule bypass the owner actor. Must be called before any entity is active. */
    public void sendWakeupCommandsTo(Consumer<Object> receiver) {
        shard.sendWakeupCommandsTo(receiver);
    }

    /** Sets the action that {@link #stop} runs first. */
    void whenStopped(Runnable action) {
        onStopped = action;
    }

    ShardContext context() {
        return shard;
    }

    DeliveryProgress deliveryProgress() {
        return deliveryProgress;
    }

    /** Returns the entities with unanswered outbox messages, whether or not they are active. */
    public Collection<UnansweredMessages> unanswered() {
        return deliveryProgress.unanswered();
    }

    /** Returns whether a message or reminder of an entity has failed since the shard came to this node. */
    public boolean hasFailedAttempt(String entityId) {
        return deliveryProgress.failedAttempts().contains(entityId);
    }

    public long startedAtMillis() {
        return startedAtMillis;
    }

    public long epoch() {
        return epoch;
    }

    public ActorRef ownerActor() {
        return ownerActor;
    }

    /**
     * Returns the entity's open activation, if it has one.
     *
     * @param cached an earlier result for the same entity, which saves a lookup
     */
    public @Nullable Activation findOpenActivation(String entityId, @Nullable Activation cached) {
        if (cached != null) {
            cached.markUsed(); // Writing first fetches the cache line once, and not again for the write after a read.
            if (!cached.isClosed()) {
                return cached;
            }
        }
        Activation found = activations.get(entityId);
        return found == null || found.isClosed() ? null : found;
    }

    /**
     * Returns whether there is room and time for a request.
     *
     * @param activation the result of {@link #findOpenActivation}
     */
    public Admission admit(RequestDelivery delivery, @Nullable Activation activation) {
        Admission toWait = admitToWait(delivery, activation);
        if (toWait != Admission.ACCEPTED) {
            return toWait;
        }
        Admission admission = activation == null ? admitActivation(delivery) : activation.admit(delivery);
        // An outcome is kept only briefly. If its copy were refused until then, the handler would run again.
        return admission != Admission.ACCEPTED && shard.recentOutcomes().hasOutcomeFor(delivery)
                ? Admission.ACCEPTED
                : admission;
    }

    /** Whether a tell has to wait shows only in its turn, so a type with waiting tells needs room for any tell. */
    private Admission admitToWait(RequestDelivery delivery, @Nullable Activation activation) {
        if (!delivery.isTell() || !entities.hasWaitingTells()) {
            return Admission.ACCEPTED;
        }
        if (WaitingTellCharge.room(entities.budget()) <= 0) {
            return Admission.TYPE_STALLED;
        }
        return activation == null || activation.hasRoomToWait(delivery) ? Admission.ACCEPTED : Admission.ENTITY_STALLED;
    }

    /** Returns whether a handler's tell that was not admitted may be queued anyway. */
    public boolean mayOverdraw(RequestDelivery delivery, @Nullable Activation activation) {
        return entities.budget().mayOverdraw(delivery.estimatedBytes())
                && (!entities.hasWaitingTells() || WaitingTellCharge.mayOverdraw(entities.budget()))
                && (activation == null || activation.isBelowLargestShare());
    }

    private Admission admitActivation(RequestDelivery delivery) {
        MemoryBudget budget = entities.budget();
        if (budget.usedBytes(MemoryUse.ACTIVATIONS) >= MIN_PENDING_ACTIVATIONS * MeteredMailbox.ACTIVATION_BYTES
                && MeteredMailbox.ACTIVATION_BYTES > budget.room(MemoryUse.ACTIVATIONS) + roomBesideFullTypes()) {
            return Admission.ACTIVATIONS_FULL;
        }
        int bytes = delivery.estimatedBytes();
        if (bytes > MeteredMailbox.ACTIVATION_BYTES && !budget.hasRoom(MemoryUse.QUEUED, bytes, 0)) {
            return Admission.QUEUES_FULL;
        }
        return entities.isMemoryFull() ? Admission.MEMORY_FULL : Admission.ACCEPTED;
    }

    /** The tells to a full type can wait for long, so other types may exceed the budget by an eighth of what those hold. */
    private long roomBesideFullTypes() {
        EntityMemory.Account memory = entities.memory();
        return memory == null ? 0 : (long) memory.waitingCountOfOthers() * MeteredMailbox.ACTIVATION_BYTES / 8;
    }

    /**
     * Fails a request that was not admitted, and returns the reason, which the sender of a tell has to throw. Must not
     * be called inside the gate.
     */
    public String refuse(RequestDelivery delivery, Admission admission) {
        Activation activation = activations.get(delivery.entityId());
        int waitingRequests = activation == null ? 0 : activation.waitingRequests();
        if (admission == Admission.TOO_LATE) {
            entities.counters().refusedLateAsks.increment();
        } else if (admission == Admission.MEMORY_FULL) {
            Objects.requireNonNull(entities.memory()).recordRefusal();
        } else if (admission.isStalled()) {
            entities.budget().recordRefusal(MemoryUse.WAITING_TELLS);
        } else if (waitingRequests < entities.maxQueuedRequests()) {
            entities.budget()
                    .recordRefusal(admission == Admission.ACTIVATIONS_FULL ? MemoryUse.ACTIVATIONS : MemoryUse.QUEUED);
        }
        return entities.rejector().refuse(delivery, admission, waitingRequests);
    }

    /**
     * Delivers a request from another node. An ask is refused if it is not admitted. A tell is queued in any case,
     * because its sender would not learn of a refusal.
     */
    public Admission deliverFromRemote(RequestDelivery delivery) {
        Activation activation = findOpenActivation(delivery.entityId(), null);
        Admission admission = admit(delivery, activation);
        if (admission == Admission.ACCEPTED || delivery.replyTo().isOneWay()) {
            deliver(delivery, activation);
        } else {
            refuse(delivery, admission);
        }
        return admission;
    }

    /** Delivers a request whether or not there is room, and returns the activation that accepted it. */
    public Activation deliver(RequestDelivery delivery, @Nullable Activation found) {
        return found != null && found.deliver(delivery) ? found : deliver(delivery);
    }

    /** Like {@link #deliver(RequestDelivery, Activation)}, but looks up the activation. */
    public Activation deliver(RequestDelivery delivery) {
        while (true) {
            Activation activation = getOrCreateActivation(delivery.entityId());
            if (activation.deliver(delivery)) {
                return activation;
            }
            activations.remove(activation.entityId(), activation);
        }
    }

    /**
     * Determines which of the shard's entities are awaited during a hand-off, and keeps them from passivating. Only the
     * owner actor may call this.
     *
     * @param asking the pairs that have a pending ask; null if no more waits are to be honored
     * @param otherShards finds the activation of a sender that belongs to another shard
     */
    public SiblingWaits updateSiblingWaits(
            @Nullable Set<SiblingWaits.Pair> asking, Function<EntityName, @Nullable Activation> otherShards) {
        shard.setSiblingWaits(
                asking == null
                        ? SiblingWaits.NONE
                        : SiblingWaitFinder.update(
                                shard.siblingWaits(),
                                entities.typeContext().typeName(),
                                activations,
                                asking,
                                otherShards));
        return shard.siblingWaits();
    }

    /**
     * Delivers requests even if the shard is stopping, so an earlier {@link AllPassivated} may no longer be true. Only
     * the owner actor may call this.
     */
    public void deliverToSiblings(List<RequestDelivery> deliveries) {
        List<Activation> recipients =
                deliveries.stream().map(this::deliver).distinct().toList();
        if (shard.isStopping()) {
            recipients.forEach(activation -> activation.tell(Control.PASSIVATE));
        }
    }

    /** Returns whether a hand-off is being prepared or has begun. */
    public boolean isMoving() {
        return shard.areSendersHolding();
    }

    /** Returns whether this type's entities are remembered, that is, reactivated automatically when the shard moves. */
    public boolean isRemembered() {
        return shard.isRemembered();
    }

    /** Returns whether the node has a lease. Without one, another node may own the shard by now. */
    public boolean hasLease() {
        return shard.entities().hasLease();
    }

    /** Leaves remembered entities, reminders and outboxes to the next owner, because this node is about to stop. */
    public void serveOnlyRequests() {
        shard.serveOnlyRequests();
    }

    private boolean startsStoredWork() {
        return !shard.isStopping() && !shard.servesOnlyRequests();
    }

    /** Returns the number of pipes, and of requests that are queued or being handled. The result may be stale. */
    public long backlog() {
        return activations.values().stream()
                .mapToLong(Activation::unfinishedCount)
                .sum();
    }

    /** Activates an entity without a request. The owner actor calls this for remembered entities. */
    public void activate(String entityId) {
        if (startsStoredWork()) {
            getOrCreateActivation(entityId).tell(Control.ACTIVATE);
        }
    }

    /** Takes a remembered entity off the list if its erasure has committed, and otherwise activates it. */
    public void resumeErasure(String entityId) {
        while (startsStoredWork()) {
            Activation activation = getOrCreateActivation(entityId);
            if (activation.tell(Control.RESUME_ERASURE)) {
                return;
            }
            activations.remove(entityId, activation);
        }
    }

    /**
     * Activates an entity if needed, then fires its due reminders and resends its outbox. Called by the shard's wake-up
     * schedule.
     */
    public void wake(String entityId) {
        while (startsStoredWork()) {
            Activation activation = getOrCreateActivation(entityId);
            if (activation.requestWakeup()) {
                return;
            }
            activations.remove(entityId, activation);
        }
    }

    /**
     * Enqueues an operator's command, which activates its entity if needed. The caller need not enter the shard's gate:
     * the activation is in the map before it checks {@link ShardContext#isStopping}, so it is either passivated or
     * never started.
     */
    void submitRepair(RepairCommand command) {
        String entityId = command.item().entity().id();
        while (!shard.isStopping()) {
            Activation activation = getOrCreateActivation(entityId);
            if (activation.tell(command)) {
                return;
            }
            activations.remove(entityId, activation);
        }
        command.refuse("its shard is moving; try again");
    }

    /** Records that the senders have been asked to hold their requests for a hand-off, or that it was abandoned. */
    public void setQuiescing(boolean isQuiescing) {
        shard.setQuiescing(isQuiescing);
    }

    /**
     * Passivates all entities after they have handled their queued messages. The owner actor then receives
     * {@link AllPassivated}.
     *
     * @param first runs when the shard is already stopping, but no entity has been told yet
     */
    public void passivateAll(Runnable first) {
        shard.markStopping(entities.platform().nanoTime());
        first.run();
        entities.onShardStopping(activations.values());
        activations.values().forEach(activation -> activation.tell(Control.PASSIVATE));
        notifyOwnerIfEmpty();
    }

    /**
     * Passivates the current entities of a shard that has no next owner. Requests still activate entities, which stay
     * until the next call. The time for background work starts over unless an entity is still using it.
     */
    public void passivateWhileServing() {
        serveOnlyRequests();
        if (activations.values().stream().noneMatch(Activation::isPassivationRequested)) {
            shard.markStopping(entities.platform().nanoTime());
        }
        activations.values().forEach(Activation::requestPassivationOnce);
    }

    /**
     * Ends the time that {@link #passivateAll} has given the entities for their queues. Each finishes its current input,
     * offers its other requests to {@code tryHandBack} in order, and handles only those that it declines.
     *
     * @param tryHandBack thread safe; it must take either all or none of the requests from one sender. A later call
     *     may pass one that takes more
     */
    public void handBackQueues(Predicate<RequestDelivery> tryHandBack) {
        shard.startHandBack(tryHandBack);
        activations.values().forEach(activation -> activation.tell(Control.PASSIVATE));
    }

    private void onActivationClosed(Activation activation) {
        activations.remove(activation.entityId(), activation);
        notifyOwnerIfEmpty();
        completeStopIfEmpty();
    }

    /**
     * Marks the shard as stopped. Normally no entities are left, but if Pekko's hand-off did not wait for them, they are
     * terminated now. A running handler cannot be terminated, so the shard must not start on another node before the
     * result has completed.
     */
    public CompletableFuture<Void> stop() {
        shard.markStopped();
        onStopped.run();
        activations.values().forEach(activation -> activation.tell(Control.TERMINATE));
        completeStopIfEmpty();
        return allEntitiesStopped.thenRun(deliveryProgress::clear);
    }

    public Collection<Activation> activations() {
        return activations.values();
    }

    public @Nullable Activation findActivation(String entityId) {
        return activations.get(entityId);
    }

    /**
     * Describes what an entity is doing, for the message of an ask timeout. Returns an empty string if it has no
     * activation.
     */
    public String describeProgress(String entityId) {
        Activation activation = activations.get(entityId);
        return activation == null ? "" : activation.describeProgress();
    }

    private Activation getOrCreateActivation(String entityId) {
        Activation existing = activations.get(entityId);
        return existing == null
                ? activations.computeIfAbsent(entityId, id -> new Activation(activationHost, id))
                : existing;
    }

    private void notifyOwnerIfEmpty() {
        if (shard.isStopping() && activations.isEmpty()) {
            ownerActor.tell(AllPassivated.INSTANCE, ActorRef.noSender());
        }
    }

    /**
     * {@link #stop} sets the flag before it checks the map, and an activation is removed from the map before it
     * checks the flag, so at least one of them sees both conditions.
     */
    private void completeStopIfEmpty() {
        if (shard.isStopped() && activations.isEmpty()) {
            allEntitiesStopped.complete(null);
        }
    }
}
