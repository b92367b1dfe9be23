package dev.muster.runtime.store;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import dev.muster.persistence.direct.DirectAccess;
import dev.muster.persistence.provider.StoreProvider;
import dev.muster.persistence.store.EntityJournal;
import dev.muster.persistence.store.SerializedEvent;
import dev.muster.sharding.core.journal.EntityJournals;
import dev.muster.sharding.core.journal.JournalSession;
import dev.muster.sharding.core.journal.PluginJournals;
import dev.muster.sharding.core.journal.RecoveryLimiter;
import dev.muster.sharding.core.journal.RejectedWriteException;
import dev.muster.sharding.core.journal.UnloadableSnapshot;
import dev.muster.sharding.core.journal.WriterIds;
import dev.muster.sharding.foundation.threads.Platform;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.apache.pekko.actor.ActorSystem;
import org.apache.pekko.actor.ExtendedActorSystem;
import org.apache.pekko.persistence.Persistence;
import org.apache.pekko.persistence.PersistentRepr;
import org.apache.pekko.persistence.SelectedSnapshot;
import org.apache.pekko.persistence.SnapshotMetadata;

/**
 * Connects event-sourced entities to the node's store without an actor in between. An entity acquires its fence first,
 * and loads snapshots and events only if that call has found any.
 */
final class StoreJournals implements EntityJournals {
    private final DirectAccess store;
    private final RecoveryLimiter limiter;
    private final Platform platform;
    private final Duration journalTimeout;
    private final Duration snapshotTimeout;
    private final Duration replayTimeout;

    private StoreJournals(ActorSystem system, StoreProvider provider) {
        Config config = system.settings().config();
        Config journal = Persistence.get(system).journalConfigFor("", ConfigFactory.empty());
        this.store = new DirectAccess(system, provider.storeOf(system));
        this.limiter = new RecoveryLimiter(system, provider.maxDirectRecoveries(config));
        this.platform = Platform.of(system);
        this.journalTimeout = journal.getDuration("circuit-breaker.call-timeout");
        this.snapshotTimeout = config.getDuration(settingsOf(provider) + ".snapshot.circuit-breaker.call-timeout");
        this.replayTimeout = journal.getDuration("recovery-event-timeout");
    }

    /** Uses the plugins if the store needs them, or if the application has changed what they do. */
    static EntityJournals select(ExtendedActorSystem system, StoreProvider provider) {
        Config config = system.settings().config();
        Config plugins = config.getConfig(settingsOf(provider));
        boolean isCustomized = plugins.hasPath("journal.event-adapter-bindings")
                || plugins.getConfig("snapshot")
                        .withFallback(config.getConfig("pekko.persistence.snapshot-store-plugin-fallback"))
                        .getBoolean("snapshot-is-optional")
                || Stream.of("journal.class", "snapshot.class")
                        .anyMatch(key -> !plugins.getString(key).startsWith("dev.muster.persistence."));
        return isCustomized || provider.maxDirectRecoveries(config) == 0
                ? new PluginJournals(system)
                : new StoreJournals(system, provider);
    }

    @Override
    public JournalSession open(String persistenceId) {
        return new Session(persistenceId);
    }

    private static String settingsOf(StoreProvider provider) {
        return "muster.persistence." + provider.name();
    }

    /** A zero timeout means that the store limits its calls itself. */
    private <T> CompletableFuture<T> limit(CompletableFuture<T> call, Duration timeout) {
        return timeout.isZero()
                ? call
                : platform.orTimeout(call.copy(), timeout)
                        .exceptionallyCompose(
                                failure -> failWithReason(failure, timeout, "circuit-breaker.call-timeout"));
    }

    /** Fails a replay that has not delivered an entry for a whole timeout. */
    private <T> CompletableFuture<T> limitSilence(CompletableFuture<T> replay, AtomicBoolean hasProgressed) {
        return replayTimeout.isZero()
                ? replay
                : platform.orTimeout(replay.copy(), replayTimeout)
                        .exceptionallyCompose(
                                failure -> failure instanceof TimeoutException && hasProgressed.getAndSet(false)
                                        ? limitSilence(replay, hasProgressed)
                                        : failWithReason(failure, replayTimeout, "recovery-event-timeout"));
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

    private final class Session implements JournalSession {
        private final String persistenceId;
        private final EntityJournal journal;
        private final long writer = WriterIds.next();

        /** The highest sequence number when the fence was acquired. */
        private volatile long fencedAtNr;

        private final CompletableFuture<Boolean> recoveryEnded = new CompletableFuture<>();
        private volatile boolean isClosed;

        Session(String persistenceId) {
            this.persistenceId = persistenceId;
            this.journal = store.open(persistenceId);
        }

        @Override
        public CompletableFuture<List<SelectedSnapshot>> loadSnapshots(String firstId, String secondId) {
            return limiter.start(
                    () -> limit(store.acquireFence(journal, persistenceId, secondId), journalTimeout)
                            .thenCompose(contents -> {
                                fencedAtNr = contents.highestSequenceNr();
                                if (contents.mayHaveSnapshots()) {
                                    return loadBoth(firstId, secondId);
                                }
                                if (contents.highestSequenceNr() == 0) { // A new entity has nothing more to read.
                                    recoveryEnded.complete(true);
                                }
                                return CompletableFuture.completedFuture(List.of());
                            }),
                    recoveryEnded);
        }

        @Override
        public CompletableFuture<Long> replay(
                long fromSequenceNr, Consumer<PersistentRepr> consumer, CompletableFuture<?> applied) {
            long highest = fencedAtNr;
            if (fromSequenceNr > highest) {
                recoveryEnded.complete(true);
                return CompletableFuture.completedFuture(highest);
            }
            AtomicBoolean hasProgressed = new AtomicBoolean();
            CompletableFuture<?> replay = journal.replay(fromSequenceNr, highest, Long.MAX_VALUE, entry -> {
                hasProgressed.lazySet(true);
                consumer.accept(entry);
            });
            return RecoveryLimiter.endAfter(
                    limitSilence(replay, hasProgressed).thenApply(replayed -> highest), applied, recoveryEnded);
        }

        @Override
        @SuppressWarnings("CatchingUnchecked") // Pekko throws checked exceptions that it does not declare.
        public CompletableFuture<?> append(long firstSequenceNr, List<?> payloads) {
            List<SerializedEvent> events = new ArrayList<>(payloads.size());
            long nowMillis = platform.currentTimeMillis();
            try {
                for (Object payload : payloads) {
                    events.add(store.serialize(
                            WriterIds.toEntry(writer, persistenceId, firstSequenceNr + events.size(), payload)
                                    .withTimestamp(nowMillis)));
                }
            } catch (Exception unserializable) {
                return CompletableFuture.failedFuture(new RejectedWriteException(unserializable));
            }
            return limit(store.append(journal, events), journalTimeout);
        }

        @Override
        public CompletableFuture<?> deleteTo(long sequenceNr) {
            return limit(store.deleteTo(journal, sequenceNr), journalTimeout);
        }

        @Override
        public CompletableFuture<?> saveSnapshot(SnapshotMetadata metadata, Object snapshot) {
            return limit(store.saveSnapshot(metadata, snapshot), snapshotTimeout);
        }

        @Override
        public CompletableFuture<?> deleteSnapshots(String snapshotId, long toSequenceNr) {
            return limit(store.deleteSnapshots(snapshotId, toSequenceNr), snapshotTimeout);
        }

        @Override
        public void close() {
            if (!isClosed) {
                isClosed = true;
                store.onClosed();
                recoveryEnded.complete(true);
            }
        }

        private CompletableFuture<List<SelectedSnapshot>> loadBoth(String firstId, String secondId) {
            return UnloadableSnapshot.combine(
                    limit(store.loadSnapshot(firstId), snapshotTimeout),
                    limit(store.loadSnapshot(secondId), snapshotTimeout),
                    secondId);
        }
    }
}
