package dev.muster.entities.delivery;

import dev.muster.entities.delivery.WakeupEntries.Entry;
import dev.muster.entities.foundation.threads.Platform;
import dev.muster.entities.journal.Continuation;
import dev.muster.entities.journal.JournalSession;
import dev.muster.entities.journal.SystemStore;
import dev.muster.membership.log.OneLineLogger;
import dev.muster.membership.wire.Extensions;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.apache.pekko.actor.AbstractActor;
import org.apache.pekko.actor.ActorRef;
import org.apache.pekko.actor.ActorSystem;
import org.apache.pekko.actor.Cancellable;
import org.apache.pekko.actor.DeadLetterSuppression;
import org.apache.pekko.actor.NoSerializationVerificationNeeded;
import org.apache.pekko.actor.Props;
import org.apache.pekko.persistence.SelectedSnapshot;
import org.apache.pekko.persistence.SnapshotMetadata;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;

/**
 * Persists the {@link WakeupSchedule} of one shard and activates entities when they are due. A semaphore limits the
 * number of pending activations, so entities are activated no faster than they finish their work.
 *
 * <p>One write is in progress at a time, and it contains every change since the previous one. A change that makes a
 * wake-up earlier is written at once, because an entity may be waiting for it. A change that postpones or removes one
 * waits for the next write, because losing it causes at most an unnecessary activation. The stored time of an entity is
 * therefore never later than the time in memory, unless a write is due or in progress, or {@link InterruptedCalls}
 * or {@link WakeupsAwaitingStore} has brought it forward.
 *
 * <p>The shard's owner actor is the parent. It starts this actor if the store has a snapshot of the schedule, or on
 * first use. The snapshot is the only sign that a schedule exists, so no registration is confirmed before the first
 * snapshot has been saved. The actor stops if a read or a write fails, and its successor recovers the stored state.
 */
public final class WakeupScheduleActor extends AbstractActor {
    private static final Logger LOG = OneLineLogger.of(WakeupScheduleActor.class);
    private static final Duration MIN_TICK_DELAY = Duration.ofMillis(20);
    /** The longest time between ticks while permits are held, because a tick releases those that have expired. */
    private static final Duration PERMIT_CHECK_INTERVAL = Duration.ofMinutes(1);
    /** Wake-up times are in whole milliseconds, so the same time can map to slightly different timer deadlines. */
    private static final long TIMER_TOLERANCE_NANOS = Duration.ofMillis(2).toNanos();
    /** Postponements and removals get a write of their own if no registration has taken them along in this time. */
    private static final Duration FLUSH_DELAY = Duration.ofSeconds(10);
    /** They also get one when there are this many. */
    private static final int MAX_BUFFERED_ENTRIES = 1000;

    private final Platform platform = Platform.of(getContext().getSystem());
    private final String typeName;
    private final String persistenceId;
    private final JournalSession journal;
    private final Consumer<String> activator;
    /**
     * Limits the number of pending activations of this entity type on this node. Shared with the actors of other
     * shards.
     */
    private final Semaphore activationPermits;

    private final WakeupSchedule schedule = new WakeupSchedule();
    private final WakeupsAwaitingStore awaitingStore = new WakeupsAwaitingStore(schedule);

    /** Null unless the entities are workflows. */
    private final @Nullable InterruptedCalls interruptedCalls;
    /** The changes for the next write, by entity id. */
    private final Map<String, Entry> bufferedEntries = new LinkedHashMap<>();
    /** The registrations that the next write, or the one in progress, confirms. */
    private final List<Register> waitingRegistrations = new ArrayList<>();
    /** The commands that have arrived during recovery. Null afterward. */
    private @Nullable List<Object> stashedCommands = new ArrayList<>();

    private Extensions skipped = Extensions.NONE;
    private long lastSequenceNr;
    private boolean isWriting;
    /** Whether the buffered entries must be written as soon as possible. */
    private boolean isWriteDue;
    /** When the buffered entries are written at the latest. */
    private long flushNanos;

    private boolean hasSnapshot;
    private long snapshotSequenceNr;

    private int heldPermits;
    private @Nullable Cancellable tickTimer;
    private long tickNanos;

    /**
     * Requests that an entity be activated no later than the given time.
     *
     * @param callback called on any thread with null once the entry is stored, or with the cause of a failure; may not
     *     be called if the actor stops first
     */
    public record Register(String entityId, long wakeupMillis, Consumer<@Nullable Throwable> callback)
            implements NoSerializationVerificationNeeded {}

    /** Reports the next wake-up time of an active entity, or {@link WakeupSchedule#NEVER} if it needs none. */
    public record Reschedule(String entityId, long wakeupMillis)
            implements NoSerializationVerificationNeeded, DeadLetterSuppression {}

    /** Reports that an entity failed to activate, or failed afterward, so its due work may not have been done. */
    public record ActivationFailed(String entityId, boolean isCausedByStore)
            implements NoSerializationVerificationNeeded, DeadLetterSuppression {}

    private enum Tick implements NoSerializationVerificationNeeded, DeadLetterSuppression {
        INSTANCE
    }

    private WakeupScheduleActor(
            String typeName, int shard, Consumer<String> activator, Semaphore activationPermits, boolean hasProcesses) {
        this.interruptedCalls = hasProcesses ? new InterruptedCalls(schedule) : null;
        this.typeName = typeName;
        this.persistenceId = persistenceId(typeName, shard);
        this.journal = SystemStore.of(getContext().getSystem()).openBookkeepingJournal(persistenceId);
        this.activator = activator;
        this.activationPermits = activationPermits;
    }

    /**
     * Returns the props of the actor for one shard.
     *
     * @param activator activates the entity with the given id and runs its due work
     * @param activationPermits limits the number of pending activations of this entity type on this node
     */
    public static Props props(
            String typeName, int shard, Consumer<String> activator, Semaphore activationPermits, boolean hasProcesses) {
        return Props.create(
                WakeupScheduleActor.class,
                () -> new WakeupScheduleActor(typeName, shard, activator, activationPermits, hasProcesses));
    }

    /** Finds out whether a shard has a stored schedule, without acquiring its fence. */
    public static CompletableFuture<Boolean> isStored(ActorSystem system, String typeName, int shard) {
        // As a stage, so that a store that cannot be opened fails the future and not the calling actor.
        return CompletableFuture.completedFuture(persistenceId(typeName, shard))
                .thenCompose(id -> SystemStore.of(system).loadSnapshot(id))
                .thenApply(Optional::isPresent);
    }

    /**
     * Returns the persistence id of a shard's schedule. It cannot collide with an entity's persistence id, which begins
     * with the entity type name.
     */
    public static String persistenceId(String typeName, int shard) {
        return "$agenda|" + typeName + "|" + shard;
    }

    @Override
    public void preStart() {
        whenComplete(journal.loadSnapshot(), this::replay, this::onRecoveryFailed);
    }

    @Override
    public void postStop() {
        cancelTick();
        activationPermits.release(heldPermits);
        journal.close();
    }

    @Override
    public Receive createReceive() {
        return receiveBuilder().matchAny(this::onMessage).build();
    }

    private void onMessage(Object message) {
        if (message instanceof Continuation continuation) {
            continuation.step().run();
        } else if (stashedCommands != null) {
            stashedCommands.add(message);
        } else {
            onCommand(message);
        }
        if (stashedCommands == null) {
            writeIfDue();
            activateDueEntities();
            scheduleNextTick();
        }
    }

    private void replay(Optional<SelectedSnapshot> snapshot) {
        hasSnapshot = snapshot.isPresent();
        if (snapshot.isPresent()) {
            snapshotSequenceNr = snapshot.get().metadata().sequenceNr();
            applyStoredEntries(snapshot.get().snapshot());
        }
        Queue<Object> payloads = new ConcurrentLinkedQueue<>();
        whenComplete(
                journal.replay(snapshotSequenceNr + 1, stored -> payloads.add(stored.payload())),
                highestSequenceNr -> {
                    payloads.forEach(this::applyStoredEntries);
                    if (interruptedCalls != null) {
                        interruptedCalls.onShardStarted(platform.currentTimeMillis());
                    }
                    lastSequenceNr = Math.max(highestSequenceNr, snapshotSequenceNr);
                    List<Object> commands = Objects.requireNonNull(stashedCommands);
                    stashedCommands = null;
                    commands.forEach(this::onCommand);
                },
                this::onRecoveryFailed);
    }

    private void applyStoredEntries(Object payload) {
        WakeupEntries stored = (WakeupEntries) payload;
        stored.entries().forEach(schedule::putEntry);
        skipped = skipped.withAll(stored.skipped());
    }

    private void onRecoveryFailed(Throwable cause) {
        if (!platform.storeOutage().isRecent()) { // The store logs its outage once, for all shards.
            LOG.warn("Failed to read the wake-up schedule of [{}]: [{}]", typeName, cause.toString());
        }
        getContext().stop(getSelf());
    }

    private void onCommand(Object command) {
        if (command instanceof Register register) {
            onRegister(register);
        } else if (command instanceof Reschedule reschedule) {
            onReschedule(reschedule);
        } else if (command instanceof ActivationFailed failed) {
            onActivationFailed(failed);
        } else if (command == Tick.INSTANCE) {
            cancelTick();
            isWriteDue |= !bufferedEntries.isEmpty() && platform.nanoTime() - flushNanos >= 0;
        } else {
            unhandled(command);
        }
    }

    private void onActivationFailed(ActivationFailed failed) {
        long nowMillis = platform.currentTimeMillis();
        schedule.onActivationFailed(failed.entityId());
        if (failed.isCausedByStore()) {
            awaitingStore.onStoreFailed(failed.entityId(), nowMillis);
            return;
        }
        awaitingStore.onStoreReached(failed.entityId(), nowMillis);
        if (interruptedCalls != null) {
            interruptedCalls.onEntityFailed(failed.entityId(), nowMillis);
        }
    }

    private void onRegister(Register register) {
        if (schedule.register(register.entityId(), register.wakeupMillis())) {
            buffer(new Entry(register.entityId(), register.wakeupMillis()));
            isWriteDue = true;
        } else if (awaitingStore.takeUnstored(register.entityId())) {
            buffer(new Entry(register.entityId(), platform.currentTimeMillis()));
            isWriteDue = true;
        }
        isWriteDue |= !hasSnapshot && !isWriting;
        // Even if nothing has changed, the entry that covers this registration may not have been stored yet.
        if (isWriteDue || isWriting) {
            waitingRegistrations.add(register);
        } else {
            register.callback().accept(null);
        }
    }

    private void onReschedule(Reschedule reschedule) {
        if (interruptedCalls != null) {
            interruptedCalls.onEntityWoken(reschedule.entityId());
        }
        awaitingStore.onStoreReached(reschedule.entityId(), platform.currentTimeMillis());
        boolean isUnstored = awaitingStore.takeUnstored(reschedule.entityId());
        boolean isEarlier = isUnstored || !schedule.covers(reschedule.entityId(), reschedule.wakeupMillis());
        if (schedule.reschedule(reschedule.entityId(), reschedule.wakeupMillis()) || isUnstored) {
            buffer(new Entry(reschedule.entityId(), reschedule.wakeupMillis()));
            isWriteDue |= isEarlier || bufferedEntries.size() >= MAX_BUFFERED_ENTRIES;
        }
    }

    private void buffer(Entry entry) {
        if (bufferedEntries.isEmpty()) {
            flushNanos = platform.nanoTime() + FLUSH_DELAY.toNanos();
        }
        bufferedEntries.put(entry.entityId(), entry);
    }

    /**
     * Writes the buffered entries. The schedule in memory is then exactly what the journal will contain, so this is
     * also when a snapshot is taken. It stays valid even if it is saved after another node has taken over the shard.
     */
    private void writeIfDue() {
        if (!isWriteDue || isWriting) {
            return;
        }
        isWriteDue = false;
        isWriting = true;
        WakeupEntries changes = new WakeupEntries(typeName, List.copyOf(bufferedEntries.values()));
        List<Register> registrations = List.copyOf(waitingRegistrations);
        bufferedEntries.clear();
        waitingRegistrations.clear();
        lastSequenceNr++;
        WakeupEntries snapshot =
                !hasSnapshot || lastSequenceNr - snapshotSequenceNr >= schedule.writesBetweenSnapshots()
                        ? new WakeupEntries(typeName, schedule.allEntries(), skipped)
                        : null;
        CompletableFuture<?> write = journal.append(lastSequenceNr, List.of(changes));
        Consumer<Throwable> onFailure = cause -> onWriteFailed(registrations, cause);
        if (snapshot != null && !hasSnapshot) {
            whenComplete(write, written -> saveFirstSnapshot(snapshot, registrations), onFailure);
            return;
        }
        // Confirming on the store's thread spares the waiting entities a trip through this actor's mailbox.
        whenComplete(
                write.thenRun(() -> complete(registrations, null)),
                confirmed -> {
                    if (snapshot != null) {
                        replaceJournalWithSnapshot(snapshot);
                    }
                    onWritten();
                },
                onFailure);
    }

    private void saveFirstSnapshot(WakeupEntries snapshot, List<Register> registrations) {
        whenComplete(
                saveSnapshot(snapshot),
                saved -> {
                    hasSnapshot = true;
                    complete(registrations, null);
                    onWritten();
                },
                cause -> onWriteFailed(registrations, cause));
    }

    private void onWritten() {
        isWriting = false;
        if (!isWriteDue) {
            complete(waitingRegistrations, null);
            waitingRegistrations.clear();
        }
    }

    /** Leaves {@link #isWriting} set, so that nothing more is written or confirmed. */
    private void onWriteFailed(List<Register> registrations, Throwable cause) {
        LOG.warn("Failed to store the wake-up schedule of [{}]: [{}]", typeName, cause.toString());
        complete(registrations, cause);
        getContext().stop(getSelf());
    }

    private static void complete(List<Register> registrations, @Nullable Throwable failure) {
        registrations.forEach(register -> register.callback().accept(failure));
    }

    /** Saves a snapshot and deletes what it replaces. After a failure, the next snapshot does both. */
    private void replaceJournalWithSnapshot(WakeupEntries snapshot) {
        long sequenceNr = lastSequenceNr;
        Consumer<Throwable> onFailure =
                cause -> LOG.warn("Failed to compact the wake-up schedule of [{}]: [{}]", typeName, cause.toString());
        whenComplete(
                saveSnapshot(snapshot),
                saved -> whenComplete(
                        journal.deleteTo(sequenceNr),
                        deleted -> whenComplete(
                                journal.deleteSnapshots(persistenceId, sequenceNr - 1), done -> {}, onFailure),
                        onFailure),
                onFailure);
    }

    private CompletableFuture<?> saveSnapshot(WakeupEntries snapshot) {
        snapshotSequenceNr = lastSequenceNr;
        return journal.saveSnapshot(new SnapshotMetadata(persistenceId, lastSequenceNr, 0), snapshot);
    }

    private <T> void whenComplete(
            CompletableFuture<T> operation, Consumer<T> onSuccess, Consumer<Throwable> onFailure) {
        Continuation.sendWhenComplete(getSelf(), operation, onSuccess, onFailure);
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
    }

    private void releaseUnusedPermits(long nowMillis) {
        int unused = heldPermits - schedule.countPendingActivations(nowMillis);
        if (unused != 0) {
            activationPermits.release(unused);
            heldPermits -= unused;
        }
    }

    /** Sets the timer for the next wake-up or flush, unless it already fires by then. */
    private void scheduleNextTick() {
        long nowNanos = platform.nanoTime();
        long delayNanos = nanosUntilNextTick(nowNanos);
        if (delayNanos == Long.MAX_VALUE) {
            cancelTick();
        } else if (tickTimer == null || tickNanos - nowNanos - TIMER_TOLERANCE_NANOS > delayNanos) {
            cancelTick();
            tickNanos = nowNanos + delayNanos;
            tickTimer = getContext()
                    .getSystem()
                    .scheduler()
                    .scheduleOnce(
                            Duration.ofNanos(delayNanos),
                            getSelf(),
                            Tick.INSTANCE,
                            getContext().getDispatcher(),
                            ActorRef.noSender());
        }
    }

    /** Returns {@link Long#MAX_VALUE} if no tick is needed. */
    private long nanosUntilNextTick(long nowNanos) {
        long delayNanos = bufferedEntries.isEmpty() || isWriteDue ? Long.MAX_VALUE : flushNanos - nowNanos;
        long nextMillis = schedule.nextWakeupMillis();
        if (nextMillis != WakeupSchedule.NEVER) {
            Duration maxDelay = heldPermits > 0 ? PERMIT_CHECK_INTERVAL : platform.clockCheckInterval();
            long delayMillis = Math.min(nextMillis - platform.currentTimeMillis(), maxDelay.toMillis());
            delayNanos = Math.min(delayNanos, TimeUnit.MILLISECONDS.toNanos(delayMillis));
        }
        return Math.max(MIN_TICK_DELAY.toNanos(), delayNanos);
    }

    private void cancelTick() {
        if (tickTimer != null) {
            tickTimer.cancel();
            tickTimer = null;
        }
    }
}
