package dev.muster.entities.pekko;

import com.typesafe.config.ConfigFactory;
import dev.muster.membership.marker.GuardedBy;
import dev.muster.membership.store.AcquiredState;
import dev.muster.membership.store.Journal;
import dev.muster.membership.store.JournalEntry;
import dev.muster.membership.store.Snapshot;
import dev.muster.membership.store.SnapshotRange;
import dev.muster.membership.store.StateFence;
import dev.muster.membership.store.Store;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import org.apache.pekko.actor.ActorRef;
import org.apache.pekko.actor.ExtendedActorSystem;
import org.apache.pekko.actor.PoisonPill;
import org.apache.pekko.pattern.Patterns;
import org.apache.pekko.persistence.DeleteMessagesFailure;
import org.apache.pekko.persistence.DeleteSnapshotFailure;
import org.apache.pekko.persistence.DeleteSnapshotsFailure;
import org.apache.pekko.persistence.JournalProtocol;
import org.apache.pekko.persistence.Persistence;
import org.apache.pekko.persistence.PersistentRepr;
import org.apache.pekko.persistence.SaveSnapshotFailure;
import org.apache.pekko.persistence.SnapshotMetadata;
import org.apache.pekko.persistence.SnapshotProtocol;
import org.apache.pekko.persistence.state.DurableStateStoreRegistry;
import org.apache.pekko.persistence.state.javadsl.DurableStateUpdateStore;
import org.jspecify.annotations.Nullable;
import scala.jdk.javaapi.OptionConverters;

/**
 * The {@link Store} on an actor system's default Pekko Persistence plugins, whoever wrote them. It costs one actor for
 * each open journal. Each plugin starts on first use, so an application needs only those that its entities use.
 */
public final class PluginStore implements Store {
    /** Ends a wait only if a plugin never answers. Its circuit breaker normally fails the call much earlier. */
    private static final Duration REPLY_TIMEOUT = Duration.ofMinutes(5);

    private final ExtendedActorSystem system;
    private final AtomicLong openedCount = new AtomicLong();
    private volatile @Nullable JournalPlugin journalPlugin;
    private volatile @Nullable DurableStateUpdateStore<Object> statePlugin;

    private record JournalPlugin(ActorRef actor, Duration replayTimeout) {}

    public PluginStore(ExtendedActorSystem system) {
        this.system = system;
    }

    @Override
    public Journal openJournal(String persistenceId) {
        JournalPlugin plugin = getOrStartJournalPlugin();
        ActorRef client = system.systemActorOf(
                JournalClientActor.props(plugin.actor(), plugin.replayTimeout()),
                "muster-journal-" + openedCount.incrementAndGet());
        return new PluginJournal(persistenceId, client);
    }

    @Override
    public CompletableFuture<Optional<Snapshot>> loadSnapshot(String snapshotId, SnapshotRange range) {
        return askSnapshotPlugin(
                        new SnapshotProtocol.LoadSnapshot(snapshotId, PluginValues.toCriteria(range), Long.MAX_VALUE))
                .thenApply(reply -> OptionConverters.toJava(((SnapshotProtocol.LoadSnapshotResult) reply).snapshot())
                        .map(found -> PluginValues.toSnapshot(
                                found.metadata(), found.metadata().timestamp(), found.snapshot())));
    }

    @Override
    public CompletableFuture<?> saveSnapshot(Snapshot snapshot) {
        return askSnapshotPlugin(new SnapshotProtocol.SaveSnapshot(
                PluginValues.toSelected(snapshot).metadata(), snapshot.state()));
    }

    @Override
    public CompletableFuture<?> deleteSnapshots(String snapshotId, SnapshotRange range) {
        // Some plugins, such as pekko-persistence-jdbc, ignore the lower bounds of a range.
        return askSnapshotPlugin(
                range.minSequenceNr() == range.maxSequenceNr()
                        ? new SnapshotProtocol.DeleteSnapshot(
                                new SnapshotMetadata(snapshotId, range.maxSequenceNr(), 0))
                        : new SnapshotProtocol.DeleteSnapshots(snapshotId, PluginValues.toCriteria(range)));
    }

    /** The fence carries only the revision. A plugin that has fences holds them itself. */
    @Override
    public CompletableFuture<AcquiredState> acquireState(String persistenceId) {
        return getOrStartStatePlugin()
                .getObject(persistenceId)
                .toCompletableFuture()
                .thenApply(found ->
                        new AcquiredState(StateFence.NONE.withConfirmedRevision(found.revision()), found.value()));
    }

    @Override
    public CompletableFuture<?> writeState(
            String persistenceId, StateFence held, long revision, @Nullable Object state) {
        return (state == null
                        ? getOrStartStatePlugin().deleteObject(persistenceId, revision)
                        : getOrStartStatePlugin().upsertObject(persistenceId, revision, state, ""))
                .toCompletableFuture();
    }

    @Override
    public CompletableFuture<Long> readStateRevision(String persistenceId) {
        return acquireState(persistenceId).thenApply(AcquiredState::revision);
    }

    /** Pekko implements {@code snapshot-is-optional} in its persistent actor, so a plugin still reports the failure. */
    public boolean isSnapshotOptional() {
        return Persistence.get(system).configFor(snapshotPlugin()).getBoolean("snapshot-is-optional");
    }

    private JournalPlugin getOrStartJournalPlugin() {
        JournalPlugin plugin = journalPlugin;
        if (plugin == null) {
            Persistence persistence = Persistence.get(system);
            plugin = new JournalPlugin(
                    persistence.journalFor("", ConfigFactory.empty()),
                    persistence.journalConfigFor("", ConfigFactory.empty()).getDuration("recovery-event-timeout"));
            journalPlugin = plugin;
        }
        return plugin;
    }

    private ActorRef snapshotPlugin() {
        return Persistence.get(system).snapshotStoreFor("", ConfigFactory.empty());
    }

    /** Throws {@link IllegalArgumentException} if the actor system has no durable state store. */
    @SuppressWarnings("unchecked") // A class literal cannot carry the store's type argument.
    public DurableStateUpdateStore<Object> getOrStartStatePlugin() {
        DurableStateUpdateStore<Object> plugin = statePlugin;
        if (plugin == null) {
            plugin = DurableStateStoreRegistry.get(system).getDurableStateStoreFor(DurableStateUpdateStore.class, "");
            statePlugin = plugin;
        }
        return plugin;
    }

    private CompletableFuture<Object> askSnapshotPlugin(Object request) {
        return Patterns.ask(snapshotPlugin(), request, REPLY_TIMEOUT)
                .toCompletableFuture()
                .thenCompose(PluginStore::failIfFailure);
    }

    private static CompletableFuture<Object> failIfFailure(Object reply) {
        if (reply instanceof SnapshotProtocol.LoadSnapshotFailed failed) {
            return CompletableFuture.failedFuture(failed.cause());
        } else if (reply instanceof SaveSnapshotFailure failed) {
            return CompletableFuture.failedFuture(failed.cause());
        } else if (reply instanceof DeleteSnapshotsFailure failed) {
            return CompletableFuture.failedFuture(failed.cause());
        } else if (reply instanceof DeleteSnapshotFailure failed) {
            return CompletableFuture.failedFuture(failed.cause());
        } else if (reply instanceof DeleteMessagesFailure failed) {
            return CompletableFuture.failedFuture(failed.cause());
        }
        return CompletableFuture.completedFuture(reply);
    }

    /** Pekko's protocol has one request for acquiring the fence and replaying, so every replay does both. */
    private final class PluginJournal implements Journal {
        private final String persistenceId;
        private final ActorRef client;

        @GuardedBy("this")
        private boolean isClosed;

        PluginJournal(String persistenceId, ActorRef client) {
            this.persistenceId = persistenceId;
            this.client = client;
        }

        @Override
        public CompletableFuture<Long> acquireFence(long fromSequenceNr) {
            return replay(fromSequenceNr, 0, 0, entry -> {});
        }

        @Override
        public CompletableFuture<Optional<Contents>> beginRecovery(String otherSnapshotId) {
            return CompletableFuture.completedFuture(Optional.empty());
        }

        @Override
        public CompletableFuture<Long> replay(
                long fromSequenceNr, long toSequenceNr, long maxEntries, Consumer<JournalEntry> consumer) {
            return send(new JournalClientActor.Replay(
                    new JournalProtocol.ReplayMessages(fromSequenceNr, toSequenceNr, maxEntries, persistenceId, client),
                    event -> consumer.accept(PluginValues.toEntry(event)),
                    new CompletableFuture<>()));
        }

        @Override
        public CompletableFuture<Long> acquireFenceAndReplay(
                long fromSequenceNr, long maxEntries, Consumer<JournalEntry> consumer) {
            return replay(fromSequenceNr, Long.MAX_VALUE, maxEntries, consumer);
        }

        @Override
        public CompletableFuture<?> append(List<JournalEntry> entries) {
            return append(entries, true);
        }

        private CompletableFuture<?> append(List<JournalEntry> entries, boolean isAtomic) {
            List<PersistentRepr> events = new ArrayList<>(entries.size());
            entries.forEach(entry -> events.add(PluginValues.toEvent(persistenceId, entry)));
            return send(new JournalClientActor.Append(events, isAtomic, new CompletableFuture<>()));
        }

        @Override
        public CompletableFuture<?> appendEach(List<JournalEntry> entries) {
            return append(entries, false);
        }

        @Override
        public CompletableFuture<?> deleteTo(long sequenceNr) {
            return Patterns.askWithReplyTo(
                            getOrStartJournalPlugin().actor(),
                            replyTo -> new JournalProtocol.DeleteMessagesTo(persistenceId, sequenceNr, replyTo),
                            REPLY_TIMEOUT)
                    .toCompletableFuture()
                    .thenCompose(PluginStore::failIfFailure);
        }

        @Override
        public synchronized void close() {
            isClosed = true;
            client.tell(PoisonPill.getInstance(), ActorRef.noSender());
        }

        /**
         * A command either precedes the actor's stop, which then fails it, or is not sent. Otherwise it would never
         * complete.
         */
        private synchronized CompletableFuture<Long> send(JournalClientActor.Command command) {
            if (isClosed) {
                return CompletableFuture.failedFuture(new CancellationException("the journal session is closed"));
            }
            client.tell(command, ActorRef.noSender());
            return command.result();
        }
    }
}
