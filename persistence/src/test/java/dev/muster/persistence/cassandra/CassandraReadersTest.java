package dev.muster.persistence.cassandra;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.datastax.oss.driver.api.core.config.DriverExecutionProfile;
import com.datastax.oss.driver.api.core.context.DriverContext;
import com.datastax.oss.driver.api.core.metadata.Node;
import com.datastax.oss.driver.api.core.session.Request;
import com.datastax.oss.driver.api.core.tracker.RequestTracker;
import com.typesafe.config.ConfigFactory;
import dev.muster.membership.threads.NodeThreads;
import dev.muster.persistence.EntityEvent;
import dev.muster.persistence.EventLog;
import dev.muster.persistence.EventOffset;
import dev.muster.persistence.FencedException;
import dev.muster.persistence.Ledger;
import dev.muster.persistence.Slices;
import dev.muster.persistence.cassandra.index.AsyncClock;
import dev.muster.persistence.cassandra.index.IndexEntry;
import dev.muster.persistence.health.JournalMetrics;
import dev.muster.persistence.store.SerializedEvent;
import dev.muster.persistence.store.SerializedValue;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import org.apache.pekko.actor.ActorRef;
import org.apache.pekko.actor.ActorSystem;
import org.apache.pekko.actor.ExtendedActorSystem;
import org.apache.pekko.persistence.PersistentRepr;
import org.apache.pekko.serialization.SerializationExtension;
import org.apache.pekko.stream.javadsl.Source;
import org.apache.pekko.testkit.javadsl.TestKit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Tests what readers of an entity type see when writers crash or clocks are skewed, and how many requests they send.
 */
@Tag("slow")
@Tag("real-time")
class CassandraReadersTest {
    private static final Duration PATIENCE = Duration.ofMinutes(2);
    private static final AtomicInteger REQUESTS = new AtomicInteger();

    private final String type = "Type" + UUID.randomUUID();
    private final Queue<EntityEvent<Object>> received = new ConcurrentLinkedQueue<>();
    private ActorSystem system;
    private CassandraSession session;
    private EventIndexTables index;

    public static final class Counting implements RequestTracker {
        public Counting(DriverContext context) {}

        @Override
        public void onSuccess(Request request, long nanos, DriverExecutionProfile profile, Node node, String prefix) {
            REQUESTS.incrementAndGet();
        }

        @Override
        public void close() {}
    }

    @BeforeEach
    void start() {
        Map<String, ?> tracking =
                Map.of("datastax-java-driver.advanced.request-tracker.classes", List.of(Counting.class.getName()));
        system = ActorSystem.create(
                "muster",
                ConfigFactory.parseMap(tracking)
                        .withFallback(TestCassandra.keyspace("readers"))
                        .withFallback(ConfigFactory.load()));
        session = CassandraSession.of(system);
        index = new EventIndexTables(session);
    }

    @AfterEach
    void stop() {
        TestKit.shutdownActorSystem(system);
    }

    @Test
    void an_event_arrives_if_it_is_stored_after_its_second_was_read_and_its_node_dies() {
        FencedLog owner = recovered("a");
        long second = now();
        announce(second, "a", owner);
        follow(EventLog.of(system).events(type, Slices.ALL, EventOffset.START));
        await().atMost(PATIENCE).until(() -> index.readLastClosedSecond(type).join() >= second);
        int requestsBefore = REQUESTS.get();
        await().atMost(PATIENCE).until(() -> REQUESTS.get() > requestsBefore + 20); // The reader polls the head.

        owner.writeOrFail(List.of(event("a", "late"))).join();

        awaitEvents("late");
    }

    @Test
    void a_reader_passes_an_abandoned_write_only_after_making_it_impossible() {
        FencedLog paused = recovered("a");
        announce(now() - 60, "a", paused);
        store("b", "other");

        follow(EventLog.of(system).events(type, Slices.ALL, EventOffset.START));

        awaitEvents("other");
        assertThat(paused.writeOrFail(List.of(event("a", "too late"))))
                .failsWithin(PATIENCE)
                .withThrowableThat()
                .withCauseInstanceOf(FencedException.class);
    }

    @Test
    void an_abandoned_write_does_not_cost_the_next_owner_its_fence() {
        announce(now() - 60, "a", recovered("a"));
        FencedLog successor = recovered("a");
        store("b", "other");

        follow(EventLog.of(system).events(type, Slices.ALL, EventOffset.START));

        awaitEvents("other");
        assertThat(successor.writeOrFail(List.of(event("a", "accepted")))).succeedsWithin(PATIENCE);
    }

    @Test
    void an_event_whose_index_entry_fails_is_not_stored() {
        String id = "x".repeat(65_516) + "|a"; // Only its partition key in the index exceeds 64 KiB.
        TestKit probe = new TestKit(system);
        ActorRef ledger = system.actorOf(Ledger.props(id, probe.getRef()));
        probe.expectMsgEquals(new Ledger.Recovered(List.of()));

        ledger.tell("hidden", ActorRef.noSender());

        probe.expectMsgClass(Ledger.Failed.class);
        assertThat(log(id).acquireFence(1).join()).isZero();
    }

    @Test
    void a_stale_owner_does_not_overwrite_the_entry_of_its_successor() {
        long second = now();
        index.addOrFail(IndexEntry.ofAnnouncedWrite(second, type + "|a", 1, 3, 2))
                .join();

        index.addOrFail(IndexEntry.ofAnnouncedWrite(second, type + "|a", 1, 1, 1))
                .join();

        assertThat(index.readEntries(type, second, Slices.ALL, false).join())
                .extracting(IndexEntry::lastSequenceNr)
                .containsExactly(3L);
    }

    @Test
    void a_node_whose_clock_is_two_days_ahead_is_detected_and_closes_no_future_second() {
        StoreClock clock = new StoreClock(session, ahead(Duration.ofDays(2)), JournalMetrics.of(system));
        clock.whenMeasured().join();
        assertThat(JournalMetrics.of(system).clockSkew()).isCloseTo(Duration.ofDays(2), Duration.ofMinutes(1));
        follow(new CassandraEventLog((ExtendedActorSystem) system, clock).events(type, Slices.ALL, EventOffset.START));

        store("a", "one", "two", "three");

        awaitEvents("one", "two", "three");
        assertThat(index.readLastClosedSecond(type).join()).isLessThan(now() + 60);
        assertThat(received)
                .allMatch(event -> event.storedAt().isBefore(Instant.now().plusSeconds(60)));
    }

    @Test
    void events_arrive_after_an_earlier_release_has_closed_seconds_two_days_ahead() {
        follow(EventLog.of(system).events(type, Slices.ALL, EventOffset.START));
        store("a", "before");
        awaitEvents("before");

        index.closeSecondsUpToOrFail(type, now() + Duration.ofDays(2).toSeconds())
                .join();
        store("b", "one", "two", "three");

        awaitEvents("before", "one", "two", "three");
    }

    /** Each event has a second and an entity of its own. An open epoch needs its last write and a second head. */
    @ParameterizedTest
    @CsvSource({"true, 3", "false, 5"})
    void sixteen_stripes_catch_up_with_a_few_requests_for_each_event(boolean isReleased, int requests) {
        int seconds = 200;
        long first = now() - seconds - 10;
        for (int i = 0; i < seconds; i++) {
            FencedLog owner = recovered("e" + i);
            announce(first + i, "e" + i, owner);
            owner.writeOrFail(List.of(event("e" + i, "event " + i))).join();
            if (isReleased) {
                owner.release().join();
            }
        }
        int requestsBefore = REQUESTS.get();

        followStripes();

        await().atMost(PATIENCE).until(() -> received.size() == seconds);
        assertThat(REQUESTS.get() - requestsBefore).isBetween(requests * seconds, (requests + 1) * seconds);
    }

    @Test
    void sixteen_idle_stripes_send_fewer_than_three_requests_a_second() {
        followStripes();
        store("a", "one");
        awaitEvents("one");
        int requestsBefore = REQUESTS.get();
        long startNanos = System.nanoTime();

        await().atMost(PATIENCE).until(() -> REQUESTS.get() >= requestsBefore + 30);

        assertThat(Duration.ofNanos(System.nanoTime() - startNanos)).isGreaterThan(Duration.ofSeconds(10));
    }

    @Test
    void a_second_with_more_entries_than_one_page_is_read_completely() {
        long second = now();
        for (int batch = 0; batch < 15; batch++) {
            IntStream.range(batch * 100, batch * 100 + 100)
                    .mapToObj(i -> index.addOrFail(new IndexEntry(second, type + "|" + i, 1, 1, second * 1_000_000)))
                    .toList()
                    .forEach(CompletableFuture::join);
        }

        assertThat(index.readEntries(type, second, Slices.ALL, false).join())
                .hasSize(1500)
                .isSortedAccordingTo(IndexEntry.ORDER);
    }

    @Test
    void the_wakeup_schedule_and_the_list_of_remembered_entities_are_not_indexed() {
        long first = now();

        for (String internal : List.of("$agenda", "$roster")) {
            storeUnder(internal + "|" + type + "|1", "entry");

            assertThat(index.findNonEmptySeconds(internal, first, now()).join().nonEmpty())
                    .isEmpty();
        }
    }

    private void followStripes() {
        IntStream.range(0, 16)
                .forEach(stripe -> follow(EventLog.of(system).stripe(type, stripe, 16, EventOffset.START)));
    }

    private void follow(Source<EntityEvent<Object>, ?> events) {
        var unused = events.runForeach(received::add, system);
    }

    private void awaitEvents(Object... events) {
        await().atMost(PATIENCE)
                .untilAsserted(() ->
                        assertThat(received).extracting(EntityEvent::event).containsExactly(events));
    }

    private void store(String id, String... events) {
        storeUnder(type + "|" + id, events);
    }

    private void storeUnder(String persistenceId, String... events) {
        TestKit probe = new TestKit(system);
        ActorRef ledger = system.actorOf(Ledger.props(persistenceId, probe.getRef()));
        probe.expectMsgClass(Ledger.Recovered.class);
        for (String event : events) {
            ledger.tell(event, ActorRef.noSender());
            probe.expectMsgEquals(new Ledger.Stored(event));
        }
    }

    private FencedLog recovered(String id) {
        FencedLog log = log(type + "|" + id);
        log.acquireFence(1).join();
        return log;
    }

    private FencedLog log(String persistenceId) {
        long partitionEvents = session.storeIdentity().join().eventsPerPartition();
        return new FencedLog(persistenceId, session.partitions(), partitionEvents);
    }

    private void announce(long second, String id, FencedLog owner) {
        long epoch = owner.cachedLastPartition().head().epoch();
        index.addOrFail(IndexEntry.ofAnnouncedWrite(second, type + "|" + id, 1, 1, epoch))
                .join();
    }

    private SerializedEvent event(String id, String payload) {
        PersistentRepr event =
                PersistentRepr.apply(payload, 1, type + "|" + id, "", false, ActorRef.noSender(), "writer");
        return new SerializedEvent(
                event, SerializedValue.serialize(SerializationExtension.get(system), payload), SerializedValue.ABSENT);
    }

    private static long now() {
        return Instant.now().getEpochSecond();
    }

    private static AsyncClock ahead(Duration skew) {
        AsyncClock machine = AsyncClock.system(NodeThreads.standalone("test"));
        return new AsyncClock() {
            @Override
            public long millis() {
                return machine.millis() + skew.toMillis();
            }

            @Override
            public long nanos() {
                return machine.nanos();
            }

            @Override
            public CompletableFuture<Boolean> completeAfter(Duration delay) {
                return machine.completeAfter(delay);
            }
        };
    }
}
