package dev.muster.persistence.cassandra;

import static dev.muster.persistence.StoreWriter.await;
import static dev.muster.persistence.reading.JournalGenerations.SPAN;
import static org.assertj.core.api.Assertions.assertThat;

import com.datastax.oss.driver.api.core.cql.Row;
import com.typesafe.config.ConfigFactory;
import dev.muster.membership.store.Snapshot;
import dev.muster.persistence.EntityEvent;
import dev.muster.persistence.EventLog;
import dev.muster.persistence.EventOffset;
import dev.muster.persistence.Slices;
import dev.muster.persistence.StoreWriter;
import dev.muster.persistence.cassandra.PartitionStore.HeadUpdate;
import dev.muster.persistence.cassandra.PartitionStore.PartitionKey;
import dev.muster.persistence.cassandra.index.IndexEntry;
import dev.muster.persistence.plugin.SliceStripe;
import dev.muster.persistence.reading.ConsumerLog;
import dev.muster.persistence.reading.JournalGenerations;
import dev.muster.persistence.reading.StoreReader;
import dev.muster.persistence.store.Erasures.SweepStep;
import dev.muster.persistence.store.Erasures.Unfinished;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import org.apache.pekko.actor.ActorSystem;
import org.apache.pekko.stream.javadsl.Sink;
import org.apache.pekko.stream.javadsl.Source;
import org.apache.pekko.testkit.javadsl.TestKit;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests what a dead owner or an earlier release leaves of an erasure. The partitions hold two events each. */
@Tag("slow")
@Tag("real-time")
class CassandraUnfinishedErasureTest {
    private static ActorSystem system;
    private static CassandraKeyspaceStore store;
    private static CassandraSession session;
    private static EventIndexTables index;

    private final String type = "Type" + UUID.randomUUID();
    private final String id = type + "|a/1/2";

    @BeforeAll
    static void start() {
        system = ActorSystem.create(
                "muster", TestCassandra.keyspaceOfSmallPartitions("unfinished").withFallback(ConfigFactory.load()));
        store = CassandraKeyspaceStore.of(system);
        session = CassandraSession.of(system);
        index = new EventIndexTables(session);
    }

    @AfterAll
    static void stop() {
        TestKit.shutdownActorSystem(system);
    }

    @Test
    void another_node_finishes_an_erasure_whose_owner_died_after_marking_it() {
        writeFiveEventsAndSnapshots();
        listAndAnnounce(now());
        mark();
        new StoreWriter(store, id).write(1);
        assertThat(listed()).extracting(Unfinished::endSequenceNr).containsExactly(SPAN);

        listed().forEach(erasure -> await(store.erasures().finish(erasure)));

        assertThat(listed()).isEmpty();
        assertThat(storedRows()).isEmpty();
        assertThat(readThrough(SPAN + 1, EventOffset.START)).containsExactly("erased", "event-" + (SPAN + 1));
    }

    @Test
    void an_unfinished_erasure_hides_the_snapshots_from_an_operator() {
        writeFiveEventsAndSnapshots();
        listAndAnnounce(now());
        mark();

        try (StoreReader reader = store.openReader()) {
            assertThat(reader.readNewestSnapshot(id)).isEmpty();
        }
        listed().forEach(erasure -> await(store.erasures().finish(erasure)));
    }

    @Test
    void an_erasure_that_was_never_marked_is_dropped_and_reaches_no_reader() {
        writeFiveEventsAndSnapshots();
        listAndAnnounce(now());
        new StoreWriter(store, id).write(1);

        listed().forEach(erasure -> await(store.erasures().finish(erasure)));

        assertThat(listed()).isEmpty();
        assertThat(storedRows()).containsExactly(1L, 2L, 3L, 4L, 5L, 6L, 5L, 5L);
        new StoreWriter(store, type + "|z").skipTo(99);
        assertThat(await(follow(EventOffset.START)
                        .takeWhile(item -> item.persistenceId().equals(id))
                        .runWith(Sink.seq(), system)
                        .toCompletableFuture()))
                .extracting(EntityEvent::sequenceNr)
                .containsExactly(1L, 2L, 3L, 4L, 5L, 6L);
    }

    @Test
    void the_sweep_removes_what_an_earlier_release_has_left_and_then_finds_nothing() {
        for (int other = 0; other < 120; other++) {
            await(store.journalOf(type + "|" + other).acquireFence(1));
        }
        sweep();
        writeFiveEventsAndSnapshots();
        mark();
        new StoreWriter(store, id).write(1);

        int cleaned = sweep();

        assertThat(cleaned).isEqualTo(1);
        assertThat(storedRows()).isEmpty();
        assertThat(sweep()).isZero();
    }

    @Test
    void a_lagging_reader_gets_an_erasure_by_an_earlier_release_in_place_of_the_gap() {
        writeFiveEventsAndSnapshots();
        mark();
        sweep();

        new StoreWriter(store, id).write(1);

        assertThat(readThrough(SPAN + 1, EventOffset.START)).containsExactly("erased", "event-" + (SPAN + 1));
    }

    @Test
    void a_late_announcement_of_a_stale_owner_does_not_repeat_the_erasure_after_newer_events() {
        StoreWriter entity = writeFiveEventsAndSnapshots();
        entity.erase();
        entity.write(1);
        long later = now() + 2;
        await(index.addOrFail(IndexEntry.ofAnnouncedWrite(later, id, 5, 5, 1)));
        await(index.closeSecondsUpToOrFail(type, later));
        new StoreWriter(store, type + "|z").write(1);
        await(index.addOrFail(new IndexEntry(later + 1, type + "|z", 1, 1, (later + 1) * 1_000_000)));

        EventOffset resumed;
        try (StoreReader reader = store.openReader()) {
            resumed = reader.offsetAt(Instant.ofEpochSecond(later));
        }

        assertThat(readThrough(1, resumed)).containsExactly("event-1");
    }

    private StoreWriter writeFiveEventsAndSnapshots() {
        StoreWriter entity = new StoreWriter(store, id);
        for (int event = 0; event < 5; event++) {
            entity.write(1);
        }
        JournalGenerations.snapshotIdsOf(id)
                .forEach(slot -> await(store.saveSnapshot(new Snapshot(slot, 5, 1, "state", null))));
        return entity;
    }

    private void listAndAnnounce(long second) {
        await(new ErasureList(new CassandraErasureStore(session), index, StoreClock.of(system))
                .add(new ErasureAttempt(id, 0, 5, SPAN, 1)));
        await(index.addOrFail(IndexEntry.ofAnnouncedErasure(second, id, 5, SPAN, 1)));
    }

    /** Marks the generation as erased, and deletes nothing. */
    private void mark() {
        PartitionStore partitions = session.partitions();
        Tail last = await(new FencedLog(id, partitions, 2).findLastPartition(1));
        await(partitions.compareAndSet(new HeadUpdate(
                new PartitionKey(id, last.partitionNr()),
                last.head(),
                last.head().withHighestSequenceNr(SPAN).withDeletedTo(SPAN),
                List.of())));
    }

    private List<Unfinished> listed() {
        return await(store.erasures().listUnfinished(100)).stream()
                .filter(erasure -> erasure.persistenceId().equals(id))
                .toList();
    }

    private static int sweep() {
        int cleaned = 0;
        Optional<String> next = Optional.empty();
        do {
            SweepStep step = await(store.erasures().sweep(next));
            cleaned += step.cleaned();
            next = step.next();
        } while (next.isPresent());
        return cleaned;
    }

    /** Returns the numbers of the first generation's event rows, followed by those of the snapshots in both slots. */
    private List<Long> storedRows() {
        List<Row> rows = await(session.queryAllRows(
                "SELECT sequence_nr FROM ${keyspace}.event"
                        + " WHERE persistence_id = ? AND part_nr IN (0, 1, 2, 3) AND sequence_nr > 0",
                id));
        rows.addAll(await(session.queryAllRows(
                "SELECT sequence_nr FROM ${keyspace}.snapshot WHERE persistence_id IN ?",
                JournalGenerations.snapshotIdsOf(id))));
        return rows.stream().map(row -> row.getLong(0)).toList();
    }

    private Source<EntityEvent<Object>, ?> follow(EventOffset after) {
        return ((ConsumerLog) EventLog.of(system))
                .follow(new ConsumerLog.Selection(type, Slices.ALL, SliceStripe.ALL, true), after);
    }

    private List<Object> readThrough(long sequenceNr, EventOffset after) {
        return await(follow(after)
                .takeWhile(item -> item.sequenceNr() != sequenceNr, true)
                .map(item -> item.event() == ConsumerLog.Erasure.INSTANCE ? "erased" : item.event())
                .runWith(Sink.seq(), system)
                .toCompletableFuture());
    }

    private static long now() {
        return Instant.now().getEpochSecond();
    }
}
