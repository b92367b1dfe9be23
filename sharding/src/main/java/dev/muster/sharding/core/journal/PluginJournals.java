package dev.muster.sharding.core.journal;

import com.typesafe.config.ConfigFactory;
import dev.muster.membership.log.OneLineLogger;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import org.apache.pekko.actor.ActorRef;
import org.apache.pekko.actor.ExtendedActorSystem;
import org.apache.pekko.actor.PoisonPill;
import org.apache.pekko.pattern.Patterns;
import org.apache.pekko.persistence.DeleteMessagesFailure;
import org.apache.pekko.persistence.DeleteSnapshotsFailure;
import org.apache.pekko.persistence.JournalProtocol;
import org.apache.pekko.persistence.Persistence;
import org.apache.pekko.persistence.PersistentRepr;
import org.apache.pekko.persistence.SaveSnapshotFailure;
import org.apache.pekko.persistence.SelectedSnapshot;
import org.apache.pekko.persistence.SnapshotMetadata;
import org.apache.pekko.persistence.SnapshotProtocol;
import org.apache.pekko.persistence.SnapshotSelectionCriteria;
import org.slf4j.Logger;
import scala.jdk.javaapi.OptionConverters;

/** Reaches the store through the actor system's default journal and snapshot plugins. */
public final class PluginJournals implements EntityJournals {
    private static final Logger LOG = OneLineLogger.of(PluginJournals.class);

    /** Ends a wait only if a plugin never answers. Its circuit breaker normally fails the call much earlier. */
    private static final Duration REPLY_TIMEOUT = Duration.ofMinutes(5);

    private final ExtendedActorSystem system;
    private final ActorRef journal;
    private final ActorRef snapshotStore;
    private final Duration replayTimeout;
    private final boolean isSnapshotOptional;
    private final RecoveryLimiter limiter;

    public PluginJournals(ExtendedActorSystem system) {
        Persistence persistence = Persistence.get(system);
        this.system = system;
        this.journal = persistence.journalFor("", ConfigFactory.empty());
        this.snapshotStore = persistence.snapshotStoreFor("", ConfigFactory.empty());
        this.replayTimeout =
                persistence.journalConfigFor("", ConfigFactory.empty()).getDuration("recovery-event-timeout");
        this.isSnapshotOptional = persistence.configFor(snapshotStore).getBoolean("snapshot-is-optional");
        this.limiter = new RecoveryLimiter(system, Integer.MAX_VALUE);
    }

    @Override
    public JournalSession open(String persistenceId) {
        long writer = WriterIds.next();
        ActorRef actor =
                system.systemActorOf(JournalClientActor.props(journal, replayTimeout), "muster-journal-" + writer);
        return new Session(persistenceId, writer, actor);
    }

    /** Pekko implements {@code snapshot-is-optional} in its persistent actor, so a plugin still reports the failure. */
    private CompletableFuture<Optional<SelectedSnapshot>> loadSnapshot(String snapshotId) {
        return askSnapshotStore(new SnapshotProtocol.LoadSnapshot(
                        snapshotId, SnapshotSelectionCriteria.latest(), Long.MAX_VALUE))
                .thenApply(reply -> OptionConverters.toJava(((SnapshotProtocol.LoadSnapshotResult) reply).snapshot()))
                .exceptionallyCompose(failure -> {
                    if (!isSnapshotOptional) {
                        return CompletableFuture.failedFuture(failure);
                    }
                    LOG.warn(
                            "Failed to load the snapshot of [{}]; recovering without it, because snapshot-is-optional is on: [{}]",
                            snapshotId,
                            String.valueOf(failure.getCause()));
                    return CompletableFuture.completedFuture(Optional.empty());
                });
    }

    private CompletableFuture<Object> askSnapshotStore(Object request) {
        return Patterns.ask(snapshotStore, request, REPLY_TIMEOUT)
                .toCompletableFuture()
                .thenCompose(PluginJournals::failIfFailure);
    }

    private static CompletableFuture<Object> failIfFailure(Object reply) {
        if (reply instanceof SnapshotProtocol.LoadSnapshotFailed failed) {
            return CompletableFuture.failedFuture(failed.cause());
        } else if (reply instanceof SaveSnapshotFailure failed) {
            return CompletableFuture.failedFuture(failed.cause());
        } else if (reply instanceof DeleteSnapshotsFailure failed) {
            return CompletableFuture.failedFuture(failed.cause());
        } else if (reply instanceof DeleteMessagesFailure failed) {
            return CompletableFuture.failedFuture(failed.cause());
        }
        return CompletableFuture.completedFuture(reply);
    }

    private final class Session implements JournalSession {
        private final String persistenceId;
        private final long writer;
        private final ActorRef actor;
        private final CompletableFuture<Boolean> recoveryEnded = new CompletableFuture<>();
        private boolean isClosed;

        Session(String persistenceId, long writer, ActorRef actor) {
            this.persistenceId = persistenceId;
            this.writer = writer;
            this.actor = actor;
        }

        @Override
        public CompletableFuture<List<SelectedSnapshot>> loadSnapshots(String firstId, String secondId) {
            return limiter.start(
                    () -> UnloadableSnapshot.combine(loadSnapshot(firstId), loadSnapshot(secondId), secondId),
                    recoveryEnded);
        }

        @Override
        public CompletableFuture<Long> replay(
                long fromSequenceNr, Consumer<PersistentRepr> consumer, CompletableFuture<?> applied) {
            return RecoveryLimiter.endAfter(
                    send(new JournalClientActor.Replay(
                            persistenceId, fromSequenceNr, consumer, new CompletableFuture<>())),
                    applied,
                    recoveryEnded);
        }

        @Override
        public CompletableFuture<?> append(long firstSequenceNr, List<?> payloads) {
            List<PersistentRepr> entries = new ArrayList<>(payloads.size());
            for (Object payload : payloads) {
                entries.add(WriterIds.toEntry(writer, persistenceId, firstSequenceNr + entries.size(), payload));
            }
            return send(new JournalClientActor.Append(entries, new CompletableFuture<>()));
        }

        @Override
        public CompletableFuture<?> deleteTo(long sequenceNr) {
            return Patterns.askWithReplyTo(
                            journal,
                            replyTo -> new JournalProtocol.DeleteMessagesTo(persistenceId, sequenceNr, replyTo),
                            REPLY_TIMEOUT)
                    .toCompletableFuture()
                    .thenCompose(PluginJournals::failIfFailure);
        }

        @Override
        public CompletableFuture<?> saveSnapshot(SnapshotMetadata metadata, Object snapshot) {
            return askSnapshotStore(new SnapshotProtocol.SaveSnapshot(metadata, snapshot));
        }

        @Override
        public CompletableFuture<?> deleteSnapshots(String snapshotId, long toSequenceNr) {
            return askSnapshotStore(new SnapshotProtocol.DeleteSnapshots(
                    snapshotId, SnapshotSelectionCriteria.create(toSequenceNr, Long.MAX_VALUE)));
        }

        @Override
        public synchronized void close() {
            if (!isClosed) {
                isClosed = true;
                actor.tell(PoisonPill.getInstance(), ActorRef.noSender());
                recoveryEnded.complete(true);
            }
        }

        /**
         * A command either precedes the actor's stop, which then fails it, or is not sent. Otherwise it would never
         * complete.
         */
        private synchronized CompletableFuture<Long> send(JournalClientActor.Command command) {
            if (isClosed) {
                return CompletableFuture.failedFuture(new CancellationException("the journal session is closed"));
            }
            actor.tell(command, ActorRef.noSender());
            return command.result();
        }
    }
}
