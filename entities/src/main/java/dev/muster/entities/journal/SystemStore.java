package dev.muster.entities.journal;

import dev.muster.entities.foundation.threads.Platform;
import dev.muster.entities.pekko.PluginStore;
import dev.muster.membership.store.Snapshot;
import dev.muster.membership.store.SnapshotRange;
import dev.muster.membership.store.Store;
import dev.muster.membership.threads.PerSystemExtensionId;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import org.apache.pekko.actor.ActorSystem;
import org.apache.pekko.actor.ClassicActorSystemProvider;
import org.apache.pekko.actor.ExtendedActorSystem;
import org.apache.pekko.actor.Extension;

/**
 * The {@link Store} of an actor system, with the limits on its use. Everything that {@code sharding} stores goes
 * through it. Unless a {@link StoreSetup} selects another store, it is the {@link PluginStore}. Thread safe.
 */
public final class SystemStore implements Extension {
    private static final PerSystemExtensionId<SystemStore> ID = new PerSystemExtensionId<>(StoreSetup::select);

    private final Store store;
    private final boolean hasFences;
    private final StoreLimits limits;
    private final Platform platform;
    private final RecoveryLimiter entityLimiter;
    private final RecoveryLimiter bookkeepingLimiter;
    private final WritePacer pacer;
    private final ReplayMemory replayMemory = new ReplayMemory();

    /** The end of all saves of snapshots that are in flight, by the persistence id of their journal. */
    private final Map<String, CompletableFuture<?>> savesInFlight = new ConcurrentHashMap<>();

    /**
     * Creates the access to a store.
     *
     * @param executor starts the recoveries that had to wait
     */
    public SystemStore(Store store, StoreLimits limits, Platform platform, Executor executor) {
        this(store, limits, platform, executor, !(store instanceof PluginStore));
    }

    private SystemStore(Store store, StoreLimits limits, Platform platform, Executor executor, boolean hasFences) {
        this.hasFences = hasFences;
        this.store = store;
        this.limits = limits;
        this.platform = platform;
        this.entityLimiter = new RecoveryLimiter(limits.maxRecoveries(), executor);
        this.bookkeepingLimiter = new RecoveryLimiter(limits.maxRecoveries(), executor);
        this.pacer = new WritePacer(limits.maxWrites(), platform::nanoTime, executor);
    }

    public SystemStore(Store store, StoreLimits limits, ActorSystem system) {
        this(store, limits, Platform.of(system), system.dispatcher());
    }

    /** Returns the store that an actor system uses, and opens it on first use. */
    public static SystemStore of(ClassicActorSystemProvider system) {
        return ID.get(system);
    }

    /** Creates the access to the system's Pekko Persistence plugins, which have timeouts of their own. */
    public static SystemStore onPlugins(ExtendedActorSystem system) {
        return new SystemStore(
                new PluginStore(system), StoreLimits.ofPlugins(system.settings().config()), system);
    }

    /** Like {@link #onPlugins}, for Muster's own plugins, which acquire a fence with each recovery. */
    public static SystemStore onFencedPlugins(ExtendedActorSystem system) {
        return new SystemStore(
                new PluginStore(system),
                StoreLimits.ofPlugins(system.settings().config()),
                Platform.of(system),
                system.dispatcher(),
                true);
    }

    /** Returns the store itself, whose calls are not limited. */
    public Store store() {
        return store;
    }

    /**
     * Checks that the store has durable states, and returns this object.
     *
     * @throws IllegalArgumentException if it uses plugins and the actor system has none for durable states
     */
    public SystemStore requireStates() {
        if (store instanceof PluginStore plugins) {
            plugins.getOrStartStatePlugin();
        }
        return this;
    }

    /** Opens the journal of a persistence id for one recovery and the writes that follow it. */
    public JournalSession openJournal(String persistenceId) {
        return new JournalSession(this, persistenceId, false);
    }

    /**
     * Opens a journal of Muster's own, such as a shard's list. Many entities may be waiting for its recovery, so it
     * does not queue behind the recoveries of entities.
     */
    public JournalSession openBookkeepingJournal(String persistenceId) {
        return new JournalSession(this, persistenceId, true);
    }

    /** Loads the newest snapshot under an id, without acquiring a fence. */
    public CompletableFuture<Optional<Snapshot>> loadSnapshot(String snapshotId) {
        return loadSnapshot(snapshotId, SnapshotRange.ALL);
    }

    public CompletableFuture<Optional<Snapshot>> loadSnapshot(String snapshotId, SnapshotRange range) {
        return limitSnapshotCall(store.loadSnapshot(snapshotId, range));
    }

    /** Saves a snapshot that belongs to no journal. */
    public CompletableFuture<?> saveSnapshot(Snapshot snapshot) {
        return limitSnapshotCall(store.saveSnapshot(snapshot));
    }

    public CompletableFuture<?> deleteSnapshots(String snapshotId, SnapshotRange range) {
        return limitSnapshotCall(store.deleteSnapshots(snapshotId, range));
    }

    public Platform platform() {
        return platform;
    }

    RecoveryLimiter limiter(boolean isBookkeeping) {
        return isBookkeeping ? bookkeepingLimiter : entityLimiter;
    }

    @SuppressWarnings("FutureReturnValueIgnored") // The saving session handles the outcome.
    void trackSave(String persistenceId, CompletableFuture<?> save) {
        CompletableFuture<?> all =
                savesInFlight.merge(persistenceId, save.handle((saved, failure) -> true), CompletableFuture::allOf);
        all.thenRun(() -> savesInFlight.remove(persistenceId, all));
    }

    CompletableFuture<?> whenSavesEnded(String persistenceId) {
        CompletableFuture<?> saves = savesInFlight.get(persistenceId);
        return saves == null ? CompletableFuture.completedFuture(true) : limitSnapshotCall(saves);
    }

    ReplayMemory replayMemory() {
        return replayMemory;
    }

    /** Returns whether a recovery is known to lock out the writes that are in flight, which a plugin need not do. */
    public boolean hasFences() {
        return hasFences;
    }

    boolean isSnapshotOptional() {
        return store instanceof PluginStore plugins && plugins.isSnapshotOptional();
    }

    <T> CompletableFuture<T> limitJournalCall(CompletableFuture<T> call) {
        return limit(call, limits.journalTimeout());
    }

    <T> CompletableFuture<T> limitSnapshotCall(CompletableFuture<T> call) {
        return limit(call, limits.snapshotTimeout());
    }

    /** Fails a replay that has not delivered an entry for a whole timeout. */
    <T> CompletableFuture<T> limitSilence(CompletableFuture<T> replay, AtomicBoolean hasProgressed) {
        Duration timeout = limits.replayTimeout();
        return timeout.isZero()
                ? replay
                : platform.orTimeout(replay.copy(), timeout)
                        .exceptionallyCompose(
                                failure -> failure instanceof TimeoutException && hasProgressed.getAndSet(false)
                                        ? limitSilence(replay, hasProgressed)
                                        : failWithReason(failure, timeout, "recovery-event-timeout"));
    }

    private <T> CompletableFuture<T> limit(CompletableFuture<T> call, Duration timeout) {
        return timeout.isZero()
                ? call
                : platform.orTimeout(call.copy(), timeout)
                        .exceptionallyCompose(
                                failure -> failWithReason(failure, timeout, "circuit-breaker.call-timeout"));
    }

    /**
     * Adds a message to an expired timeout. The store's own failures arrive wrapped, so they are never taken for one.
     */
    private static <T> CompletableFuture<T> failWithReason(Throwable failure, Duration timeout, String setting) {
        return CompletableFuture.failedFuture(
                failure instanceof TimeoutException
                        ? new TimeoutException(
                                "the store has not responded for " + timeout.toMillis() + " ms (" + setting + ")")
                        : failure);
    }

    /** Starts a write of an entity once the store has room for it, unless the entity has stopped by then. */
    public <T> CompletableFuture<T> pace(Supplier<CompletableFuture<T>> write, BooleanSupplier hasStopped) {
        return pacer.run(write, hasStopped);
    }
}
