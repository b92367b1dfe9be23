package dev.muster.sharding.core.entity;

import dev.muster.sharding.core.keyed.RecentOutcomes;
import dev.muster.sharding.core.lifecycle.Input;
import dev.muster.sharding.core.lifecycle.Lifecycle;
import dev.muster.sharding.core.lifecycle.Phase;
import dev.muster.sharding.core.storage.EntityStorage;
import dev.muster.sharding.foundation.request.EncodedReply;
import dev.muster.sharding.foundation.request.RequestDelivery;
import dev.muster.sharding.foundation.threads.Platform;
import java.time.Duration;
import org.apache.pekko.actor.Cancellable;
import org.jspecify.annotations.Nullable;

/**
 * The part of an {@link Activation} that outlives the entity's instances: its identity, its queues and its
 * {@link Lifecycle}. An instance and its collaborators see only this part. They can send the entity a message, but
 * cannot start, stop or reach an instance. It is a superclass and not a separate object to keep an entity small.
 *
 * <p>Thread-safe methods are documented as such. All others must be called by the thread that runs the mailbox.
 */
abstract class EntityMailbox extends MeteredMailbox implements EntityStorage.Client {
    private final ShardContext shard;
    private final String id;
    private final Lifecycle lifecycle = new Lifecycle();

    /** Null until the handler of a stored message has failed. */
    private @Nullable FailedMessages failedMessages;

    /** Null until an instance has started a pipe. */
    private @Nullable PipeValidity pipes;

    EntityMailbox(ShardContext shard, String id) {
        super(shard.entities(), id);
        this.shard = shard;
        this.id = id;
    }

    @Override
    public final String entityId() {
        return id;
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

    @Override
    public final boolean hasLease() {
        return entities().hasLease();
    }

    final ShardContext shard() {
        return shard;
    }

    final Platform platform() {
        return entities().platform();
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

    final boolean isWriting() {
        return lifecycle.isWriting();
    }

    /** Enqueues a request, whether or not there is room. Returns false if the mailbox is closed. Thread safe. */
    final boolean deliver(RequestDelivery delivery) {
        countUse();
        if (delivery.key() != null) {
            shard.recentOutcomes().onArrival(delivery);
        }
        return tell(delivery);
    }

    /**
     * Activates the entity if needed, then fires due reminders and resends its outbox. Returns false if the mailbox is
     * closed. Thread safe.
     */
    final boolean requestWakeup() {
        return tell(Input.OwnWork.WAKEUP);
    }

    /** Enqueues a message after a delay. */
    final Cancellable tellAfter(Duration delay, Object message) {
        return entities().scheduleOnce(delay, () -> tell(message));
    }

    @Override
    final boolean canCloseWhenEmpty() {
        return lifecycle.phase() == Phase.INACTIVE;
    }

    /** Answers the other copies of a keyed request with its outcome. Call this before replying. */
    final RecentOutcomes.Entry shareOutcome(RequestDelivery delivery, Class<?> requestType, EncodedReply reply) {
        RecentOutcomes.Entry outcome = shard.recentOutcomes().add(delivery, requestType, reply);
        tell(outcome);
        InputQueue queue = queueIfPresent();
        if (queue != null) {
            queue.stash().removeIf(shard.recentOutcomes()::tryAnswer);
        }
        return outcome;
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

    final @Nullable PipeValidity pipesIfPresent() {
        return pipes;
    }

    final PipeValidity getOrCreatePipes() {
        if (pipes == null) {
            pipes = new PipeValidity();
        }
        return pipes;
    }
}
