package dev.muster.sharding.delivery;

import com.typesafe.config.ConfigFactory;
import dev.muster.membership.log.OneLineLogger;
import dev.muster.sharding.delivery.WakeupEntries.Entry;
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
 * Keeps the {@link WakeupSchedule} of one shard in the journal, and wakes whose time has come, no faster than they get done. Its parent is the shard's owner
 * actor, which starts it where a snapshot shows that there is one, or when it is needed first: so that snapshot is there before anybody relies on it.
 */
public final class WakeupScheduleActor extends AbstractPersistentActor {
    private static final Logger LOG = OneLineLogger.of(WakeupScheduleActor.class);
    private static final Duration MIN_TICK_DELAY = Duration.ofMillis(20);
    private static final Duration MAX_TICK_DELAY = Duration.ofMinutes(1);
    /** What entities say is stored together after this time: until then they would only come once too often. */
    private static final Duration FLUSH_DELAY = Duration.ofSeconds(1);

    private final String typeName;
    private final int shard;
    private final Consumer<String> activator;
    /** How many entities of the node may be woken at a time. */
    private final Semaphore activationPermits;

    private final WakeupSchedule schedule = new WakeupSchedule();
    private final List<Entry> bufferedEntries = new ArrayList<>();
    /** Who has said when to come next, which is not stored yet; and how often. */
    private final Map<String, Integer> unstoredUpdateCounts = new HashMap<>();
    /** Those who wait only for the first snapshot. */
    private List<Register> awaitingFirstSnapshot = new ArrayList<>();
    /** So many of the permits are in use here. */
    private int heldPermits;

    private boolean hasSnapshot;
    private int writesSinceSnapshot;
    private @Nullable Cancellable tickTimer;

    /**
     * An entity is to come at a time, or sooner.
     *
     * @param callback told when that is stored, or with what went wrong; not if the actor ends before
     */
    public record Register(String entityId, long wakeupMillis, Consumer<@Nullable Throwable> callback)
            implements NoSerializationVerificationNeeded {}

    /** An entity that is in memory says when it is to come next, or {@link WakeupSchedule#NEVER}. */
    public record Reschedule(String entityId, long wakeupMillis)
            implements NoSerializationVerificationNeeded, DeadLetterSuppression {}

    /** An entity could not come into memory, or failed there, so it has not done what may be due. */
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
     * How to make one.
     *
     * @param activator has an entity come into memory and do what is due
     * @param activationPermits how many entities of the node may be woken at a time
     */
    public static Props props(String typeName, int shard, Consumer<String> activator, Semaphore activationPermits) {
        return Props.create(
                WakeupScheduleActor.class,
                () -> new WakeupScheduleActor(typeName, shard, activator, activationPermits));
    }

    /** Asks the store whether a shard has an agenda, which is so if there is a snapshot. The store answers {@code replyTo}. */
    public static void requestLatestSnapshot(ActorSystem system, String typeName, int shard, ActorRef replyTo) {
        LoadSnapshot request =
                new LoadSnapshot(persistenceId(typeName, shard), SnapshotSelectionCriteria.latest(), Long.MAX_VALUE);
        Persistence.get(system).snapshotStoreFor("", ConfigFactory.empty()).tell(request, replyTo);
    }

    /** Under which name that of a shard is stored. No entity has such an id: theirs begin with the name of their type. */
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
                // If something cannot be deleted, the next snapshot tries again.
                .match(DeleteMessagesFailure.class, failed -> {})
                .match(DeleteSnapshotsSuccess.class, deleted -> {})
                .match(DeleteSnapshotsFailure.class, failed -> {})
                .build();
    }

    /** The actor ends. */
    @Override
    public void onPersistFailure(Throwable cause, Object event, long sequenceNr) {
        LOG.warn("Failed to store the wake-up schedule of [{}]: [{}]", typeName, cause.toString());
    }

    /** What is in memory is not stored, so another actor begins with what is. */
    @Override
    public void onPersistRejected(Throwable cause, Object event, long sequenceNr) {
        getContext().stop(getSelf());
    }

    private void onRegister(Register register) {
        if (schedule.register(register.entityId(), register.wakeupMillis())) {
            flushBufferedEntries(); // else what was said before would come after this
            persistEntries(
                    List.of(new Entry(register.entityId(), register.wakeupMillis())),
                    () -> onRegistrationStored(register));
            scheduleNextTick();
        } else {
            deferAsync(
                    register, this::onRegistrationStored); // The entry that covers this one may still be being written.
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

    /** Wakes those whose time has come, as far as others leave room. */
    private void activateDueEntities() {
        long nowMillis = System.currentTimeMillis();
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
            long delayMillis = Math.max(MIN_TICK_DELAY.toMillis(), nextMillis - System.currentTimeMillis());
            tickTimer =
                    sendToSelfAfter(Duration.ofMillis(Math.min(delayMillis, MAX_TICK_DELAY.toMillis())), Signal.TICK);
        }
    }

    private Cancellable sendToSelfAfter(Duration delay, Object message) {
        return getContext()
                .getSystem()
                .scheduler()
                .scheduleOnce(delay, getSelf(), message, getContext().getDispatcher(), ActorRef.noSender());
    }

    /**
     * The snapshot may be ahead of what is written, and come late, when another node has the shard. So it has nobody come later than what is stored does:
     * to come once too often does no harm.
     */
    private void saveScheduleSnapshot() {
        writesSinceSnapshot = 0;
        List<Entry> entries = new ArrayList<>(schedule.allEntries());
        entries.removeIf(entry -> unstoredUpdateCounts.containsKey(entry.entityId()));
        long nowMillis = System.currentTimeMillis();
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
