package dev.muster.sharding.cluster.routing;

import dev.muster.entities.entity.RememberedEntitiesActor;
import dev.muster.entities.shard.ShardHost;
import dev.muster.entities.storage.EntityStorage;
import dev.muster.entityapi.protocol.TypeProtocol;
import java.time.Duration;
import org.apache.pekko.actor.AbstractActor.ActorContext;
import org.apache.pekko.actor.ActorRef;
import org.apache.pekko.actor.NoSerializationVerificationNeeded;
import org.apache.pekko.actor.TimerScheduler;
import org.jspecify.annotations.Nullable;

/**
 * Manages the children of a shard's owner actor, which connect the shard to the store: the list of remembered entities
 * and the wake-up schedule. The owner actor passes the messages that it does not handle itself to {@link #tryHandle}.
 * Not thread safe.
 */
public final class ShardStorageActors {
    private static final Duration REMEMBERED_ENTITIES_RESTART_DELAY = Duration.ofSeconds(1);

    private final ActorContext context;
    private final TimerScheduler timers;
    private final String typeName;
    private final boolean isPersistent;
    private final int shard;
    private final ShardHost host;
    private final WakeupScheduleClient wakeups;
    /** The actor that stores the ids of the active entities, if the type remembers entities. */
    private @Nullable ActorRef rememberedEntities;

    private enum Signal implements NoSerializationVerificationNeeded {
        REMEMBERED_ENTITIES_ENDED,
        OPEN_REMEMBERED_ENTITIES
    }

    public ShardStorageActors(
            ActorContext context, TimerScheduler timers, TypeProtocol protocol, int shard, ShardHost host) {
        this.context = context;
        this.timers = timers;
        this.typeName = protocol.name();
        this.isPersistent = protocol.isPersistent();
        this.shard = shard;
        this.host = host;
        this.wakeups = new WakeupScheduleClient(context, timers, typeName, shard, host);
    }

    public void start() {
        if (host.isRemembered()) {
            startRememberedEntitiesActor();
        }
        if (isPersistent) {
            wakeups.start();
        }
    }

    /** Passes an entity's command to the wake-up schedule. Unlike the other methods, this one is thread safe. */
    public void sendWakeupCommand(Object command) {
        wakeups.submit(command);
    }

    /** Handles a message to the owner actor, or returns false if it is not about storage. */
    public boolean tryHandle(Object message) {
        if (message instanceof RememberedEntitiesActor.Add add) {
            updateRememberedEntities(add, add.entity());
        } else if (message instanceof RememberedEntitiesActor.Mark mark) {
            updateRememberedEntities(mark, mark.entity());
        } else if (message instanceof RememberedEntitiesActor.Erase erase) {
            updateRememberedEntities(erase, erase.entity());
        } else if (message instanceof RememberedEntitiesActor.Remove remove) {
            forwardToRememberedEntities(remove);
        } else if (message instanceof RememberedEntitiesActor.Recovered recovered) {
            recovered.entityIds().forEach(host::activate);
            recovered.markedIds().forEach(host::resumeErasure);
        } else if (message == Signal.REMEMBERED_ENTITIES_ENDED) {
            onRememberedEntitiesTerminated();
        } else if (message == Signal.OPEN_REMEMBERED_ENTITIES) {
            restartRememberedEntitiesActor();
        } else {
            return wakeups.tryHandle(message);
        }
        return true;
    }

    /**
     * Starts the actor that stores the remembered entities. If it fails, it is replaced after a delay, during which no
     * entity can be activated.
     */
    private void startRememberedEntitiesActor() {
        ActorRef actor = context.actorOf(RememberedEntitiesActor.props(typeName, shard));
        context.watchWith(actor, Signal.REMEMBERED_ENTITIES_ENDED);
        rememberedEntities = actor;
    }

    /**
     * The terminated actor may have left requests unanswered, so every entity receives a rejection. Entities that
     * already have a reply ignore it.
     */
    private void onRememberedEntitiesTerminated() {
        rememberedEntities = null;
        host.activations().forEach(RememberedEntitiesActor::reportUnavailable);
        scheduleRestart();
    }

    /** The actor may have failed because the shard has a new owner, from which a restart would take the fence. */
    private void restartRememberedEntitiesActor() {
        if (host.hasLease()) {
            startRememberedEntitiesActor();
        } else {
            scheduleRestart();
        }
    }

    private void scheduleRestart() {
        timers.startSingleTimer(
                Signal.OPEN_REMEMBERED_ENTITIES, Signal.OPEN_REMEMBERED_ENTITIES, REMEMBERED_ENTITIES_RESTART_DELAY);
    }

    /**
     * Forwards a change that an entity is waiting for, or rejects it if the remembered-entities actor is not running.
     */
    private void updateRememberedEntities(Object change, EntityStorage.Client entity) {
        if (rememberedEntities == null) {
            RememberedEntitiesActor.reportUnavailable(entity);
        } else {
            rememberedEntities.tell(change, context.self());
        }
    }

    private void forwardToRememberedEntities(RememberedEntitiesActor.Remove remove) {
        if (rememberedEntities != null) {
            rememberedEntities.tell(remove, context.self());
        }
    }
}
