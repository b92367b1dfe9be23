package dev.muster.sharding;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import com.typesafe.config.ConfigFactory;
import dev.muster.entities.foundation.threads.Platform;
import dev.muster.entities.journal.StoreLimits;
import dev.muster.entities.journal.StoreSetup;
import dev.muster.entities.journal.SystemStore;
import dev.muster.entities.journal.UnloadableSnapshot;
import dev.muster.entities.pekko.PluginValues;
import dev.muster.membership.store.Journal;
import dev.muster.membership.store.JournalEntry;
import dev.muster.membership.store.Snapshot;
import dev.muster.membership.store.SnapshotRange;
import dev.muster.sharding.SnapshotSchemaChangeTest.Purse;
import dev.muster.simulation.store.StubStore;
import java.util.List;
import java.util.Optional;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.stream.LongStream;
import org.apache.pekko.actor.BootstrapSetup;
import org.apache.pekko.actor.testkit.typed.javadsl.ActorTestKit;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.apache.pekko.persistence.SelectedSnapshot;
import org.apache.pekko.persistence.SnapshotMetadata;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Runs recoveries against scripted journals, to control the order in which their results arrive. */
@Tag("real-time")
class RecoveryStepsTest {
    private static final EntitySettings FORGETFUL =
            TestNode.PATIENT.withSnapshotEvery(1000).withKeptEvents(0);
    private static final Queue<Supplier<ScriptedSession>> SESSIONS = new ConcurrentLinkedQueue<>();

    private static ActorTestKit kit;
    private static Object storedEvent;

    private final ReleaseHost<Purse> host = newHost();

    @BeforeAll
    static void start() {
        kit = ActorTestKit.create(ActorSystem.create(
                Behaviors.empty(),
                "muster",
                BootstrapSetup.create(ConfigFactory.load("sharding-test"))
                        .and(new StoreSetup(system -> new SystemStore(
                                new ScriptedStore(), StoreLimits.NONE, Platform.of(system), Runnable::run)))));
        ScriptedSession writer = new ScriptedSession(LongStream.empty());
        SESSIONS.add(() -> writer);
        newHost().ask("p", new Purse.Add(1));
        storedEvent = writer.appended.get(0);
    }

    @AfterAll
    static void stop() {
        kit.shutdownTestKit();
    }

    @Test
    void a_session_that_cannot_be_opened_fails_the_request() {
        SESSIONS.add(() -> {
            throw new IllegalStateException("no session");
        });

        assertThatThrownBy(() -> host.ask("p", new Purse.Get()))
                .hasMessageContaining("could not start: IllegalStateException: no session");
    }

    @Test
    void the_events_before_an_intermediate_snapshot_are_deleted_after_the_recovery() {
        ScriptedSession session = new ScriptedSession(LongStream.rangeClosed(1, 10_900));
        session.saved.complete(true);
        SESSIONS.add(() -> session);

        assertThat(host.ask("p", new Purse.Get()).total()).isEqualTo(10_900);

        assertThat(session.deletedTo).containsExactly(10_000L);
    }

    @Test
    void a_snapshot_of_an_abandoned_attempt_deletes_no_events() {
        ScriptedSession first =
                new ScriptedSession(LongStream.concat(LongStream.rangeClosed(1, 10_000), LongStream.of(20_001)));
        ScriptedSession second = new ScriptedSession(LongStream.of(20_001));
        SESSIONS.add(() -> first);
        SESSIONS.add(() -> {
            second.snapshots.add(SelectedSnapshot.create(
                    new SnapshotMetadata("Purse|p", 20_000, 0),
                    first.snapshots.get(0).snapshot()));
            return second;
        });
        host.ask("p", new Purse.Get());

        first.saved.complete(true);
        host.ask("p", new Purse.Get());

        assertThat(second.deletedTo).isEmpty();
    }

    @Test
    void an_unloadable_second_slot_fails_the_recovery_if_events_after_the_first_are_missing() {
        ScriptedSession writer = new ScriptedSession(LongStream.rangeClosed(1, 1000));
        SESSIONS.add(() -> writer);
        newHost().ask("p", new Purse.Get());
        List<SelectedSnapshot> found = UnloadableSnapshot.combine(
                        CompletableFuture.completedFuture(Optional.of(writer.snapshots.get(0))),
                        CompletableFuture.failedFuture(new IllegalStateException("damaged")),
                        "Purse#2|p")
                .join();
        for (int attempt = 0; attempt < 2; attempt++) {
            ScriptedSession session = new ScriptedSession(LongStream.of(2001));
            session.snapshots.addAll(found);
            SESSIONS.add(() -> session);
        }

        assertThatThrownBy(() -> host.ask("p", new Purse.Get()))
                .hasMessageContaining("could not start: IllegalStateException: damaged");
        assertThat(SESSIONS).as("both attempts ran").isEmpty();
    }

    @Test
    void an_entity_holds_no_session_while_it_waits_for_its_turn_to_rebuild() {
        ScriptedSession waiting = new ScriptedSession(LongStream.rangeClosed(1, 3));
        waiting.snapshots.add(SelectedSnapshot.create(new SnapshotMetadata("Purse|p", 10_000, 0), "unusable"));
        SESSIONS.add(() -> waiting);
        SESSIONS.add(() -> new ScriptedSession(LongStream.rangeClosed(1, 3)));
        Runnable other = () -> {};
        host.rebuildLimiter.tryAcquire(other);

        CompletableFuture<Purse.Content> answer = host.send("p", new Purse.Get());

        await().until(() -> waiting.isClosed);
        host.rebuildLimiter.release(other);
        assertThat(answer).succeedsWithin(1, TimeUnit.MINUTES).isEqualTo(new Purse.Content(3));
    }

    private static ReleaseHost<Purse> newHost() {
        return new ReleaseHost<>(kit, new EntityType<>(Purse.class, Purse::new, FORGETFUL));
    }

    /** Takes the snapshots from the journal that was opened last. */
    private static final class ScriptedStore extends StubStore {
        private volatile ScriptedSession latest;

        @Override
        public Journal openJournal(String persistenceId) {
            latest = SESSIONS.remove().get();
            return latest;
        }

        @Override
        public CompletableFuture<Optional<Snapshot>> loadSnapshot(String snapshotId, SnapshotRange range) {
            return CompletableFuture.completedFuture(latest.snapshots.stream()
                    .filter(found -> found.metadata().persistenceId().equals(snapshotId))
                    .findFirst()
                    .map(found -> PluginValues.toSnapshot(found.metadata(), 0, found.snapshot())));
        }

        @Override
        public CompletableFuture<?> saveSnapshot(Snapshot snapshot) {
            latest.snapshots.add(PluginValues.toSelected(snapshot));
            return latest.saved;
        }

        @Override
        public CompletableFuture<?> deleteSnapshots(String snapshotId, SnapshotRange range) {
            return CompletableFuture.completedFuture(true);
        }
    }

    /** Replays one event under each of the given numbers, and records what it is asked to change. */
    private static final class ScriptedSession implements Journal {
        final List<SelectedSnapshot> snapshots = new CopyOnWriteArrayList<>();
        final List<Object> appended = new CopyOnWriteArrayList<>();
        final List<Long> deletedTo = new CopyOnWriteArrayList<>();
        final CompletableFuture<Boolean> saved = new CompletableFuture<>();
        volatile boolean isClosed;
        private final long[] sequenceNrs;

        ScriptedSession(LongStream sequenceNrs) {
            this.sequenceNrs = sequenceNrs.toArray();
        }

        @Override
        public CompletableFuture<Long> acquireFence(long fromSequenceNr) {
            throw new AssertionError("the fence is acquired with the replay");
        }

        @Override
        public CompletableFuture<Optional<Contents>> beginRecovery(String otherSnapshotId) {
            return CompletableFuture.completedFuture(Optional.empty());
        }

        @Override
        public CompletableFuture<?> replay(long from, long to, long maxEntries, Consumer<JournalEntry> consumer) {
            throw new AssertionError("the fence has not been acquired");
        }

        @Override
        public CompletableFuture<Long> acquireFenceAndReplay(
                long fromSequenceNr, long maxEntries, Consumer<JournalEntry> consumer) {
            LongStream.of(sequenceNrs)
                    .filter(sequenceNr -> sequenceNr >= fromSequenceNr)
                    .limit(maxEntries)
                    .forEach(sequenceNr -> consumer.accept(new JournalEntry(sequenceNr, storedEvent, 0, "writer")));
            return CompletableFuture.completedFuture(
                    LongStream.of(sequenceNrs).max().orElse(0));
        }

        @Override
        public CompletableFuture<?> append(List<JournalEntry> entries) {
            return CompletableFuture.completedFuture(
                    appended.addAll(entries.stream().map(JournalEntry::payload).toList()));
        }

        @Override
        public CompletableFuture<?> deleteTo(long sequenceNr) {
            return CompletableFuture.completedFuture(deletedTo.add(sequenceNr));
        }

        @Override
        public void close() {
            isClosed = true;
        }
    }
}
