package dev.muster.persistence.memory;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import dev.muster.membership.store.AcquiredState;
import dev.muster.membership.store.InMemoryStore;
import dev.muster.membership.store.Journal;
import dev.muster.membership.store.JournalEntry;
import dev.muster.membership.store.RejectedWriteException;
import dev.muster.membership.store.Snapshot;
import dev.muster.membership.store.SnapshotRange;
import dev.muster.membership.store.StateFence;
import dev.muster.membership.store.Store;
import dev.muster.persistence.FencedException;
import dev.muster.persistence.RevisionConflictException;
import dev.muster.persistence.health.JournalMetrics;
import dev.muster.persistence.plugin.JournalPlugin;
import dev.muster.persistence.plugin.SnapshotPlugin;
import dev.muster.persistence.plugin.StateStorePlugin;
import java.time.InstantSource;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import org.apache.pekko.actor.ActorSystem;
import org.apache.pekko.actor.ExtendedActorSystem;
import org.apache.pekko.serialization.Serialization;
import org.apache.pekko.serialization.SerializationExtension;
import scala.jdk.javaapi.OptionConverters;

/**
 * One actor system's access to an {@link InMemoryStore} that all systems share, so that the contract tests can run on
 * it through the real plugins. It adds only what the contracts expect of a connection and a simulation does in its own
 * way: metrics, the check that a value can be serialized, and closing. The store decides about every conflict.
 */
final class InMemoryConnection implements Store {
    static final Config PLUGINS = ConfigFactory.parseString(
            """
            pekko.actor.provider = local
            pekko.persistence.journal.plugin = in-memory.journal
            pekko.persistence.snapshot-store.plugin = in-memory.snapshot
            pekko.persistence.state.plugin = in-memory.state
            in-memory.journal.class = "%s"
            in-memory.snapshot.class = "%s"
            in-memory.state.class = "%s"
            """.formatted(Events.class.getName(), Snapshots.class.getName(), States.class.getName()));

    static final InMemoryStore.Conflicts CONFLICTS = new InMemoryStore.Conflicts() {
        @Override
        public RuntimeException fenced(String persistenceId, long heldEpoch, long storedEpoch) {
            return new FencedException(persistenceId, heldEpoch, storedEpoch);
        }

        @Override
        public RuntimeException wrongRevision(String persistenceId, long revision, long storedRevision) {
            return new RevisionConflictException(persistenceId, revision, storedRevision);
        }
    };

    private static final InMemoryStore STORE = new InMemoryStore(InstantSource.system(), CONFLICTS);

    private final ActorSystem system;
    private final Serialization serialization;
    private final JournalMetrics metrics;

    public static final class Events extends JournalPlugin {
        public Events() {
            super(InMemoryConnection::new);
        }
    }

    public static final class Snapshots extends SnapshotPlugin {
        public Snapshots() {
            super(InMemoryConnection::new);
        }
    }

    public static final class States extends StateStorePlugin {
        public States(ExtendedActorSystem system) {
            super(system, new InMemoryConnection(system));
        }
    }

    private InMemoryConnection(ActorSystem system) {
        this.system = system;
        this.serialization = SerializationExtension.get(system);
        this.metrics = JournalMetrics.of(system);
    }

    @Override
    public Journal openJournal(String persistenceId) {
        metrics.countWriters(1);
        return new CountingJournal(STORE.openJournal(persistenceId));
    }

    @Override
    public CompletableFuture<Optional<Snapshot>> loadSnapshot(String snapshotId, SnapshotRange range) {
        return STORE.loadSnapshot(snapshotId, range);
    }

    @Override
    public CompletableFuture<?> saveSnapshot(Snapshot snapshot) {
        return STORE.saveSnapshot(snapshot);
    }

    @Override
    public CompletableFuture<?> deleteSnapshots(String snapshotId, SnapshotRange range) {
        return STORE.deleteSnapshots(snapshotId, range);
    }

    @Override
    public CompletableFuture<AcquiredState> acquireState(String persistenceId) {
        return STORE.acquireState(persistenceId);
    }

    @Override
    public CompletableFuture<?> writeState(String persistenceId, StateFence held, long revision, Object state) {
        if (system.whenTerminated().isCompleted()) {
            return CompletableFuture.failedFuture(new IllegalStateException("the connection is closed"));
        }
        return Optional.ofNullable(state)
                .flatMap(this::whyUnserializable)
                .<CompletableFuture<?>>map(CompletableFuture::failedFuture)
                .orElseGet(() ->
                        count(STORE.writeState(persistenceId, held, revision, state), metrics::countWrittenState));
    }

    @Override
    public CompletableFuture<Long> readStateRevision(String persistenceId) {
        return STORE.readStateRevision(persistenceId);
    }

    private Optional<Throwable> whyUnserializable(Object value) {
        return OptionConverters.toJava(serialization.serialize(value).failed().toOption());
    }

    private CompletableFuture<?> count(CompletableFuture<?> write, Runnable countSuccess) {
        return write.whenComplete((done, failure) -> {
            if (failure == null) {
                countSuccess.run();
            } else {
                metrics.countFailure(failure);
            }
        });
    }

    private final class CountingJournal implements Journal {
        private final Journal handle;

        CountingJournal(Journal handle) {
            this.handle = handle;
        }

        @Override
        public CompletableFuture<Long> acquireFence(long fromSequenceNr) {
            return handle.acquireFence(fromSequenceNr);
        }

        @Override
        public CompletableFuture<Optional<Contents>> beginRecovery(String otherSnapshotId) {
            return handle.beginRecovery(otherSnapshotId);
        }

        @Override
        public CompletableFuture<?> replay(long from, long to, long maxEntries, Consumer<JournalEntry> consumer) {
            return handle.replay(from, to, maxEntries, consumer);
        }

        @Override
        public CompletableFuture<?> append(List<JournalEntry> entries) {
            for (JournalEntry entry : entries) {
                Optional<Throwable> cause = whyUnserializable(entry.payload());
                if (cause.isPresent()) {
                    return CompletableFuture.failedFuture(new RejectedWriteException(entry.sequenceNr(), cause.get()));
                }
            }
            return count(handle.append(entries), () -> metrics.countWritten(entries.size()));
        }

        @Override
        public CompletableFuture<?> deleteTo(long sequenceNr) {
            return count(handle.deleteTo(sequenceNr), () -> {});
        }

        @Override
        public void close() {
            handle.close();
            metrics.countWriters(-1);
        }
    }
}
