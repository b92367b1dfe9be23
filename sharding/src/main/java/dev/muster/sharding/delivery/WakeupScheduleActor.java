package dev.muster.sharding.delivery;

import com.typesafe.config.ConfigFactory;
import dev.muster.membership.log.OneLineLogger;
import dev.muster.sharding.delivery.WakeupEntries.Entry;
import dev.muster.sharding.threads.Platform;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Semaphore;
import java.util.function.Consumer;
import org.apache.pekko.actor.ActorRef;
import org.apache.pekko.actor.ActorSystem;
import org.apache.pekko.actor.Cancellable;
import org.apache.pekko.actor.DeadLetterSuppression;
import org.apache.pekko.actor.NoSerializationVerificationNeeded;
import org.apache.pekko.actor.Props;
import org.apache.pekko.persistence.AbstractPersistentActor;
import org.apache.pekko.persistence.DeleteMessagesFailure;
import org.apache.pekko.persistence.DeleteMessagesSuccess;
import org.apache.pekko.persistence.DeleteSnapshotsFailure;
import org.apache.pekko.persistence.DeleteSnapshotsSuccess;
import org.apache.pekko.persistence.Persistence;
import org.apache.pekko.persistence.RecoveryCompleted;
import org.apache.pekko.persistence.SaveSnapshotFailure;
import org.apache.pekko.persistence.SaveSnapshotSuccess;
import org.apache.pekko.persistence.SnapshotOffer;
import org.apache.pekko.persistence.SnapshotProtocol.LoadSnapshot;
import org.apache.pekko.persistence.SnapshotSelectionCriteria;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;

/**
 * Persists the {@link WakeupSchedule} of one shard and activates entities when they are due. A semaphore limits the
 * number of pending activations, so entities are activated no faster than they finish their work.
 *
 * <p>The shard's owner actor is the parent. It starts this actor if the store has a snapshot of the schedule, or on
 * first use. The snapshot is the only sign that a schedule exists, so no registration is confirmed before the first
 * snapshot has been saved.
 */
public final class WakeupScheduleActor extends AbstractPersistentActor {
    private static final Logger LOG = OneLineLogger.of(WakeupScheduleActor.class);
    private static final Duration MIN_TICK_DELAY = Duration.ofMillis(20);
    /** The longest time between ticks while permits are held, because a tick releases those that have expired. */
    private static final Duration PERMIT_CHECK_INTERVAL = Duration.ofMinutes(1);
    /**
     * Reschedules are buffered for this long and then written together. Losing them causes at most an unnecessary
     * activation.
     */
    private static final Duration FLUSH_DELAY = Duration.ofSeconds(1);

    private final Platform platform = Platform.of(getContext().getSystem());
    private final String typeName;
    private final int shard;
    private final Consumer<String> activator;
    /**
     * Limits the number of pending activations of this entity type on this node. Shared with the actors of other
     * shards.
     */
    private final Semaphore activationPermits;

    private final WakeupSchedule schedule = new WakeupSchedule();
    private final List<Entry> bufferedEntries = new ArrayList<>();
    /** The number of reschedules that have not been stored yet, by entity id. */
    private final Map<String, Integer> unstoredUpdateCounts = new HashMap<>();
    /** Registrations that are in the journal but cannot be confirmed until the first snapshot is saved. */
    private List<Register> awaitingFirstSnapshot = new ArrayList<>();

    private int heldPermits;

    private boolean hasSnapshot;
    private int writesSinceSnapshot;
    private @Nullable Cancellable tickTimer;

    /**
     * Requests that an entity be activated no later than the given time.
     *
     * @param callback called with null once the entry is stored, or with the cause of a failure; not called if the
     *     actor stops first
     */
    public record Register(String entityId, long wakeupMillis, Consumer<@Nullable Throwable> callback)
            implements NoSerializationVerificationNeeded {}

    /** Reports the next wake-up time of an active entity, or {@link WakeupSchedule#NEVER} if it needs none. */
    public record Reschedule(String entityId, long wakeupMillis)
            implements NoSerializationVerificationNeeded, DeadLetterSuppression {}

    /** Reports that an entity failed to activate, or failed afterward, so its due work may not have been done. */
    public record ActivationFailed(String entityId)
            implements NoSerializationVerificationNeeded, DeadLetterSuppression {}

    private enum Signal implements NoSerializationVerificationNeeded, DeadLetterSuppression {
        TICK,
        FLUSH
    }

    private WakeupScheduleActor(String typeName, int shard, Consumer<String> activator, Semaphore activationPermits) {
        this.typeName = typeName;
        this.shard = shard;
        this.activator = activator;
        this.activationPermits = activationPermits;
    }

    /**
     * Returns the props of the actor for one shard.
     *
     * @param activator activates the entity with the given id and runs its due work
     * @param activationPermits limits the number of pending activations of this entity type on this node
     */
    public static Props props(String typeName, int shard, Consumer<String> activator, Semaphore activationPermits) {
        return Props.create(
                WakeupScheduleActor.class,
                () -> new WakeupScheduleActor(typeName, shard, activator, activationPermits));
    }

    /**
     * Requests the latest snapshot of a shard's schedule, which exists only if the shard has a schedule. The snapshot
     * store replies to the given actor.
     */
    public static void requestLatestSnapshot(ActorSystem system, String typeName, int shard, ActorRef replyTo) {
        LoadSnapshot request =
                new LoadSnapshot(persistenceId(typeName, shard), SnapshotSelectionCriteria.latest(), Long.MAX_VALUE);
        Persistence.get(system).snapshotStoreFor("", ConfigFactory.empty()).tell(request, replyTo);
    }

    /**
     * Returns the persistence id of a shard's schedule. It cannot collide with an entity's persistence id, which begins
     * with the entity type name.
     */
    public static String persistenceId(String typeName, int shard) {
        return "$agenda|" + typeName + "|" + shard;
    }

    @Override
    public String persistenceId() {
        return persistenceId(typeName, shard);
    }

    @Override
    public void postStop() {
        if (tickTimer != null) {
            tickTimer.cancel();
        }
        activationPermits.release(heldPermits);
    }

    @Override
    public Receive createReceiveRecover() {
        return receiveBuilder()
                .match(SnapshotOffer.class, offer -> {
                    hasSnapshot = true;
                    applyRecoveredEntries((WakeupEntries) offer.snapshot());
                })
                .match(WakeupEntries.class, this::applyRecoveredEntries)
                .match(RecoveryCompleted.class, completed -> activateDueEntities())
                .build();
    }

    @Override
    public Receive createReceive() {
        return receiveBuilder()
                .match(Register.class, this::onRegister)
                .match(Reschedule.class, this::onReschedule)
                .match(ActivationFailed.class, activationFailed -> {
                    schedule.onActivationFailed(activationFailed.entityId());
                    activateDueEntities();
                })
                .matchEquals(Signal.TICK, tick -> activateDueEntities())
                .matchEquals(Signal.FLUSH, write -> flushBufferedEntries())
                .match(SaveSnapshotSuccess.class, this::onSnapshotSaved)
                .match(SaveSnapshotFailure.class, failed -> completeWaitingRegistrations(failed.cause()))
                .match(
                        DeleteMessagesSuccess.class,
                        deleted -> deleteSnapshots(
                                SnapshotSelectionCriteria.create(deleted.toSequenceNr() - 1, Long.MAX_VALUE)))
                // A failed deletion is retried after the next snapshot.
                .match(DeleteMessagesFailure.class, failed -> {})
                .match(DeleteSnapshotsSuccess.class, deleted -> {})
                .match(DeleteSnapshotsFailure.class, failed -> {})
                .build();
    }

    /** Only logs the failure, because Pekko stops the actor afterward. */
    @Override
    public void onPersistFailure(Throwable cause, Object event, long sequenceNr) {
        LOG.warn("Failed to store the wake-up schedule of [{}]: [{}]", typeName, cause.toString());
    }

    /** Stops the actor, because its state now differs from the journal. Its successor recovers the stored state. */
    @Override
    public void onPersistRejected(Throwable cause, Object event, long sequenceNr) {
        getContext().stop(getSelf());
    }

    private void onRegister(Register register) {
        if (schedule.register(register.entityId(), register.wakeupMillis())) {
            flushBufferedEntries(); // Flush first, or older reschedules would be stored after this entry and override
            // it.
            persistEntries(
                    List.of(new Entry(register.entityId(), register.wakeupMillis())),
                    () -> onRegistrationStored(register));
            scheduleNextTick();
        } else {
            // The earlier entry that makes this one redundant may not have been stored yet.
            deferAsync(register, this::onRegistrationStored);
        }
    }

    private void onRegistrationStored(Register register) {
        if (hasSnapshot) {
            register.callback().accept(null);
            return;
        }
        awaitingFirstSnapshot.add(register);
        if (awaitingFirstSnapshot.size() == 1) {
            saveScheduleSnapshot();
        }
    }

    private void onReschedule(Reschedule reschedule) {
        if (schedule.reschedule(reschedule.entityId(), reschedule.wakeupMillis())) {
            if (bufferedEntries.isEmpty()) {
                sendToSelfAfter(FLUSH_DELAY, Signal.FLUSH);
            }
            bufferedEntries.add(new Entry(reschedule.entityId(), reschedule.wakeupMillis()));
            unstoredUpdateCounts.merge(reschedule.entityId(), 1, Integer::sum);
        }
        activateDueEntities();
    }

    private void flushBufferedEntries() {
        if (!bufferedEntries.isEmpty()) {
            List<Entry> entries = List.copyOf(bufferedEntries);
            persistEntries(
                    entries,
                    () -> entries.forEach(entry -> unstoredUpdateCounts.computeIfPresent(
                            entry.entityId(), (id, count) -> count == 1 ? null : count - 1)));
            bufferedEntries.clear();
        }
    }

    private void persistEntries(List<Entry> entries, Runnable callback) {
        persistAsync(new WakeupEntries(typeName, entries), written -> {
            callback.run();
            writesSinceSnapshot++;
            if (writesSinceSnapshot >= schedule.writesBetweenSnapshots()) {
                saveScheduleSnapshot();
            }
        });
    }

    /** Activates the entities that are due, as long as permits are available. */
    private void activateDueEntities() {
        long nowMillis = platform.currentTimeMillis();
        releaseUnusedPermits(nowMillis);
        while (schedule.nextWakeupMillis() <= nowMillis && activationPermits.tryAcquire()) {
            heldPermits++;
            String entityId = schedule.takeNextDue(nowMillis);
            if (entityId != null) {
                activator.accept(entityId);
            }
            releaseUnusedPermits(nowMillis);
        }
        scheduleNextTick();
    }

    private void releaseUnusedPermits(long nowMillis) {
        int unused = heldPermits - schedule.countPendingActivations(nowMillis);
        activationPermits.release(unused);
        heldPermits -= unused;
    }

    private void scheduleNextTick() {
        if (tickTimer != null) {
            tickTimer.cancel();
            tickTimer = null;
        }
        long nextMillis = schedule.nextWakeupMillis();
        if (nextMillis != WakeupSchedule.NEVER) {
            long delayMillis = Math.max(MIN_TICK_DELAY.toMillis(), nextMillis - platform.currentTimeMillis());
            Duration maxDelay = heldPermits > 0 ? PERMIT_CHECK_INTERVAL : platform.clockCheckInterval();
            tickTimer = sendToSelfAfter(Duration.ofMillis(Math.min(delayMillis, maxDelay.toMillis())), Signal.TICK);
        }
    }

    private Cancellable sendToSelfAfter(Duration delay, Object message) {
        return getContext()
                .getSystem()
                .scheduler()
                .scheduleOnce(delay, getSelf(), message, getContext().getDispatcher(), ActorRef.noSender());
    }

    /**
     * Saves a snapshot of the schedule. The in-memory state can be ahead of the journal, and the snapshot may be stored
     * after another node has taken over the shard. It must therefore never contain a later wake-up time than the
     * journal, so entities with unstored reschedules are saved as due now. An unnecessary activation is harmless.
     */
    private void saveScheduleSnapshot() {
        writesSinceSnapshot = 0;
        List<Entry> entries = new ArrayList<>(schedule.allEntries());
        entries.removeIf(entry -> unstoredUpdateCounts.containsKey(entry.entityId()));
        long nowMillis = platform.currentTimeMillis();
        unstoredUpdateCounts.keySet().forEach(entityId -> entries.add(new Entry(entityId, nowMillis)));
        saveSnapshot(new WakeupEntries(typeName, entries));
    }

    private void onSnapshotSaved(SaveSnapshotSuccess saved) {
        hasSnapshot = true;
        completeWaitingRegistrations(null);
        deleteMessages(saved.metadata().sequenceNr());
    }

    private void completeWaitingRegistrations(@Nullable Throwable failure) {
        List<Register> registrations = awaitingFirstSnapshot;
        awaitingFirstSnapshot = new ArrayList<>();
        registrations.forEach(register -> register.callback().accept(failure));
    }

    private void applyRecoveredEntries(WakeupEntries entries) {
        entries.entries().forEach(schedule::putEntry);
        writesSinceSnapshot++;
    }
}
