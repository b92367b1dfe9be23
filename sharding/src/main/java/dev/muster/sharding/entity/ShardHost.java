package dev.muster.sharding.entity;

import dev.muster.sharding.Remember;
import dev.muster.sharding.UnansweredMessages;
import dev.muster.sharding.request.Delivery;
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
    private volatile boolean isLeaving;
    private volatile long leavingSinceNanos;
    private volatile boolean isOver;
    private final CompletableFuture<Void> ended = new CompletableFuture<>();

    /** To the owner actor: no entity of the shard is in memory any more. */
    public enum Empty implements NoSerializationVerificationNeeded, DeadLetterSuppression {
        INSTANCE
    }

    /** For a shard whose owner actor has started the ownership epoch {@code epoch}. */
    public ShardHost(LocalEntities entities, long epoch, ActorRef ownerActor) {
        this.entities = entities;
        this.deliveryProgress = new DeliveryProgress(entities.tallies().unansweredMessages);
        this.epoch = epoch;
        this.ownerActor = ownerActor;
    }

    /** How many entities of the node may be woken at a time. */
    public Semaphore wakes() {
        return entities.wakes();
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
    public Activation deliver(Delivery delivery) {
        while (true) {
            Activation activation = activationOf(delivery.entityId());
            if (activation.deliver(delivery)) {
                return activation;
            }
            activations.remove(activation.entityId(), activation);
        }
    }

    /** Whether its entities have been told to leave memory, as it is about to stop. */
    boolean isLeaving() {
        return isLeaving;
    }

    /** Whether its entities come back by themselves, wherever the shard goes. */
    public boolean isRemembered() {
        return entities.hosting().settings().remember() == Remember.ENTITIES;
    }

    /** Has an entity come into memory without a request; for the owner actor. */
    public void come(String entityId) {
        if (!isLeaving) {
            activationOf(entityId).tell(LifecycleCommand.COME);
        }
    }

    /** Has an entity come into memory and do what is due; for the shard's agenda. */
    public void wake(String entityId) {
        while (!isLeaving) {
            Activation activation = activationOf(entityId);
            if (activation.wake()) {
                return;
            }
            activations.remove(entityId, activation);
        }
    }

    /** An entity leaves memory. It is not to come back by itself, unless all leave because the shard does. */
    void forget(Activation activation) {
        if (isRemembered() && !isLeaving) {
            ownerActor.tell(new RememberedEntitiesActor.Leave(activation.entityId()), ActorRef.noSender());
        }
    }

    /** Has all entities leave memory when they have handled what came for them; {@link Empty} will come. */
    public void leave() {
        leavingSinceNanos = System.nanoTime();
        isLeaving = true;
        entities.leaving(this);
        activations.values().forEach(activation -> activation.tell(LifecycleCommand.LEAVE));
        sayIfEmpty();
    }

    /** An activation is not in use any more. */
    void left(Activation activation) {
        activations.remove(activation.entityId(), activation);
        sayIfEmpty();
        sayIfEnded();
    }

    /**
     * The shard has stopped, as a rule without entities. If Pekko did not want to wait for them, they end now. One whose handler is at work
     * cannot: until it is done the calling thread waits, as the shard must not start elsewhere while the entity lives here.
     */
    public void end() {
        isOver = true;
        activations.values().forEach(activation -> activation.tell(LifecycleCommand.END));
        sayIfEnded();
        ended.join();
        deliveryProgress.clear();
    }

    /** Whether the shard has stopped, so that its entities must do nothing more. */
    boolean isOver() {
        return isOver;
    }

    /** For how long its entities have been leaving, in nanoseconds. */
    long leavingNanos(long nowNanos) {
        return nowNanos - leavingSinceNanos;
    }

    /** The entities in memory. */
    public Collection<Activation> activations() {
        return activations.values();
    }

    /** What an entity does now, as a clause; empty when it is not in memory. */
    public String progressOf(String entityId) {
        Activation activation = activations.get(entityId);
        return activation == null ? "" : activation.progress();
    }

    /** The names of those in memory, for people. */
    List<String> labels() {
        return activations.values().stream().map(Activation::label).sorted().toList();
    }

    private Activation activationOf(String entityId) {
        Activation known = activations.get(entityId);
        return known == null ? activations.computeIfAbsent(entityId, id -> new Activation(this, id)) : known;
    }

    private void sayIfEmpty() {
        if (isLeaving && activations.isEmpty()) {
            ownerActor.tell(Empty.INSTANCE, ActorRef.noSender());
        }
    }

    /** {@link #end} marks the shard as over before it looks, and an activation is removed before it looks: so one of them sees both. */
    private void sayIfEnded() {
        if (isOver && activations.isEmpty()) {
            ended.complete(null);
        }
    }
}
