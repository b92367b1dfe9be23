package dev.muster.sharding.entity;

import dev.muster.sharding.Remember;
import dev.muster.sharding.UnansweredMessages;
import dev.muster.sharding.request.RequestDelivery;
import java.util.Collection;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Semaphore;
import org.apache.pekko.actor.ActorRef;
import org.apache.pekko.actor.DeadLetterSuppression;
import org.apache.pekko.actor.NoSerializationVerificationNeeded;

/**
 * The entities of one shard while this node hosts it, from the start of its owner actor to its end. Thread safe.
 *
 * <p>Whoever delivers must have entered the shard's gate before finding this host. So once everybody who may have found it has left the gate,
 * no entity comes into memory any more, and those that are there can be told to leave.
 */
public final class ShardHost {
    private final LocalEntities entities;
    private final DeliveryProgress deliveryProgress;
    private final long epoch;
    private final ActorRef ownerActor;
    private final ConcurrentHashMap<String, Activation> activations = new ConcurrentHashMap<>();
    private volatile boolean isStopping;
    private volatile long stoppingSinceNanos;
    private volatile boolean isStopped;
    private final CompletableFuture<Void> allEntitiesStopped = new CompletableFuture<>();

    /** To the owner actor: no entity of the shard is in memory any more. */
    public enum AllPassivated implements NoSerializationVerificationNeeded, DeadLetterSuppression {
        INSTANCE
    }

    /** For a shard whose owner actor has started the ownership epoch {@code epoch}. */
    public ShardHost(LocalEntities entities, long epoch, ActorRef ownerActor) {
        this.entities = entities;
        this.deliveryProgress = new DeliveryProgress(entities.counters().unansweredMessages);
        this.epoch = epoch;
        this.ownerActor = ownerActor;
    }

    /** How many entities of the node may be woken at a time. */
    public Semaphore wakeupPermits() {
        return entities.wakeupPermits();
    }

    LocalEntities entities() {
        return entities;
    }

    DeliveryProgress deliveryProgress() {
        return deliveryProgress;
    }

    /** Returns the entities with unanswered stored messages, whether or not they are in memory. */
    public Collection<UnansweredMessages> unanswered() {
        return deliveryProgress.unanswered();
    }

    public long epoch() {
        return epoch;
    }

    public ActorRef ownerActor() {
        return ownerActor;
    }

    /** Delivers a request to its entity, and returns the activation that took it. */
    public Activation deliver(RequestDelivery delivery) {
        while (true) {
            Activation activation = getOrCreateActivation(delivery.entityId());
            if (activation.deliver(delivery)) {
                return activation;
            }
            activations.remove(activation.entityId(), activation);
        }
    }

    /** Whether its entities have been told to leave memory, as it is about to stop. */
    boolean isStopping() {
        return isStopping;
    }

    /** Whether its entities come back by themselves, wherever the shard goes. */
    public boolean isRemembered() {
        return entities.typeContext().settings().remember() == Remember.ENTITIES;
    }

    /** Has an entity come into memory without a request; for the owner actor. */
    public void activate(String entityId) {
        if (!isStopping) {
            getOrCreateActivation(entityId).tell(LifecycleCommand.ACTIVATE);
        }
    }

    /** Has an entity come into memory and do what is due; for the shard's agenda. */
    public void wake(String entityId) {
        while (!isStopping) {
            Activation activation = getOrCreateActivation(entityId);
            if (activation.requestWakeup()) {
                return;
            }
            activations.remove(entityId, activation);
        }
    }

    /** An entity leaves memory. It is not to come back by itself, unless all leave because the shard does. */
    void removeFromRemembered(Activation activation) {
        if (isRemembered() && !isStopping) {
            ownerActor.tell(new RememberedEntitiesActor.Remove(activation.entityId()), ActorRef.noSender());
        }
    }

    /** Has all entities leave memory when they have handled what came for them; {@link AllPassivated} will come. */
    public void passivateAll() {
        stoppingSinceNanos = System.nanoTime();
        isStopping = true;
        entities.onShardStopping(this);
        activations.values().forEach(activation -> activation.tell(LifecycleCommand.PASSIVATE));
        notifyOwnerIfEmpty();
    }

    /** An activation is not in use any more. */
    void onActivationClosed(Activation activation) {
        activations.remove(activation.entityId(), activation);
        notifyOwnerIfEmpty();
        completeStopIfEmpty();
    }

    /**
     * The shard has stopped, as a rule without entities. If Pekko did not want to wait for them, they end now. One whose handler is at work
     * cannot: until it is done the calling thread waits, as the shard must not start elsewhere while the entity lives here.
     */
    public void stopAndAwait() {
        isStopped = true;
        activations.values().forEach(activation -> activation.tell(LifecycleCommand.TERMINATE));
        completeStopIfEmpty();
        allEntitiesStopped.join();
        deliveryProgress.clear();
    }

    /** Whether the shard has stopped, so that its entities must do nothing more. */
    boolean isStopped() {
        return isStopped;
    }

    /** For how long its entities have been leaving, in nanoseconds. */
    long stoppingForNanos(long nowNanos) {
        return nowNanos - stoppingSinceNanos;
    }

    /** The entities in memory. */
    public Collection<Activation> activations() {
        return activations.values();
    }

    /** What an entity does now, as a clause; empty when it is not in memory. */
    public String describeProgress(String entityId) {
        Activation activation = activations.get(entityId);
        return activation == null ? "" : activation.describeProgress();
    }

    /** The names of those in memory, for people. */
    List<String> activeEntityLabels() {
        return activations.values().stream().map(Activation::label).sorted().toList();
    }

    private Activation getOrCreateActivation(String entityId) {
        Activation existing = activations.get(entityId);
        return existing == null ? activations.computeIfAbsent(entityId, id -> new Activation(this, id)) : existing;
    }

    private void notifyOwnerIfEmpty() {
        if (isStopping && activations.isEmpty()) {
            ownerActor.tell(AllPassivated.INSTANCE, ActorRef.noSender());
        }
    }

    /** {@link #stopAndAwait} marks the shard as over before it looks, and an activation is removed before it looks: so one of them sees both. */
    private void completeStopIfEmpty() {
        if (isStopped && activations.isEmpty()) {
            allEntitiesStopped.complete(null);
        }
    }
}
