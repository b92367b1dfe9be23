package dev.muster.persistence.sqlite;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.typesafe.config.ConfigFactory;
import dev.muster.persistence.EntityEvent;
import dev.muster.persistence.EventOffset;
import dev.muster.persistence.Slices;
import dev.muster.persistence.sqlite.EventLogQueries.LogPage;
import dev.muster.persistence.store.SerializedEvent;
import dev.muster.persistence.store.SerializedValue;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.atomic.AtomicInteger;
import org.apache.pekko.actor.ActorRef;
import org.apache.pekko.actor.ActorSystem;
import org.apache.pekko.actor.ExtendedActorSystem;
import org.apache.pekko.persistence.PersistentRepr;
import org.apache.pekko.serialization.SerializationExtension;
import org.apache.pekko.stream.javadsl.Sink;
import org.apache.pekko.testkit.javadsl.TestKit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag("real-time")
class WalSyncTest {
    private final Queue<Runnable> tasks = new ConcurrentLinkedQueue<>();
    private final AtomicInteger forced = new AtomicInteger();

    @Test
    void one_fsync_releases_the_events_of_all_waiting_readers() {
        WalSync sync = new WalSync(tasks::add, forced::incrementAndGet);

        CompletionStage<LogPage> first = sync.whenSynced(page(7));
        CompletionStage<LogPage> second = sync.whenSynced(page(9));
        assertThat(first.toCompletableFuture()).isNotDone();
        tasks.remove().run();
        tasks.remove().run();

        assertThat(first.toCompletableFuture()).isCompletedWithValue(page(7));
        assertThat(second.toCompletableFuture()).isCompletedWithValue(page(9));
        assertThat(sync.whenSynced(page(8)).toCompletableFuture()).isCompletedWithValue(page(8));
        assertThat(forced).hasValue(1);
    }

    @Test
    void an_empty_page_does_not_wait_for_an_fsync() {
        WalSync sync = new WalSync(tasks::add, forced::incrementAndGet);
        LogPage empty = new LogPage(9, List.of());

        assertThat(sync.whenSynced(empty).toCompletableFuture()).isCompletedWithValue(empty);
    }

    @Test
    void events_are_not_delivered_if_the_fsync_fails() {
        WalSync sync = new WalSync(Runnable::run, () -> {
            throw new UncheckedIOException(new IOException("the disk is gone"));
        });

        assertThat(sync.whenSynced(page(7)).toCompletableFuture()).isCompletedExceptionally();
        assertThat(sync.whenSynced(page(7)).toCompletableFuture()).isCompletedExceptionally();
    }

    @Test
    void the_event_log_delivers_only_synced_events(@TempDir Path folder) {
        ActorSystem system = ActorSystem.create(
                "muster", SqliteConfig.on(folder.resolve("journal.db")).withFallback(ConfigFactory.load()));
        try {
            SqliteEventLog log = new SqliteEventLog((ExtendedActorSystem) system, new WalSync(tasks::add, () -> {
                throw new IllegalStateException("the disk is gone");
            }));
            OpenJournalFile store = OpenJournalFile.open(system);
            system.registerOnTermination(store::close);
            store.write(db -> {
                        EventTable.insert(db, "Order|1", EventTable.EventFence.NONE, List.of(event(system)));
                        return 0;
                    })
                    .join();

            CompletionStage<EntityEvent<Object>> first =
                    log.events("Order", Slices.ALL, EventOffset.START).runWith(Sink.head(), system);
            await().until(() -> !tasks.isEmpty());
            assertThat(first.toCompletableFuture()).isNotDone();
            tasks.remove().run();

            assertThat(first.toCompletableFuture())
                    .failsWithin(Duration.ofMinutes(1))
                    .withThrowableOfType(ExecutionException.class)
                    .withMessageContaining("the disk is gone");
        } finally {
            TestKit.shutdownActorSystem(system);
        }
    }

    private static SerializedEvent event(ActorSystem system) {
        PersistentRepr event = PersistentRepr.apply("paid", 1, "Order|1", "", false, ActorRef.noSender(), "a writer");
        return new SerializedEvent(
                event, SerializedValue.serialize(SerializationExtension.get(system), "paid"), SerializedValue.ABSENT);
    }

    private static LogPage page(long to) {
        return new LogPage(to, List.of(new EntityEvent<>("Order|1", to, Instant.EPOCH, EventOffset.START, "event")));
    }
}
