package dev.muster.persistence;

import static dev.muster.persistence.EnvelopeStubSerializer.Entry.BOOKKEEPING;
import static dev.muster.persistence.EnvelopeStubSerializer.Entry.EVENT;
import static dev.muster.persistence.StoreWriter.await;
import static dev.muster.persistence.reading.JournalGenerations.SPAN;
import static org.assertj.core.api.Assertions.assertThat;

import com.typesafe.config.Config;
import dev.muster.persistence.plugin.SliceStripe;
import dev.muster.persistence.reading.ConsumerLog;
import dev.muster.persistence.reading.ConsumerLog.Selection;
import dev.muster.persistence.store.DatabaseStore;
import dev.muster.persistence.store.EntityJournal;
import dev.muster.persistence.store.SerializedEvent;
import dev.muster.persistence.store.SerializedValue;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.stream.IntStream;
import org.apache.pekko.NotUsed;
import org.apache.pekko.actor.ActorRef;
import org.apache.pekko.actor.ActorSystem;
import org.apache.pekko.persistence.PersistentRepr;
import org.apache.pekko.stream.javadsl.Sink;
import org.apache.pekko.stream.javadsl.SinkQueueWithCancel;
import org.apache.pekko.stream.javadsl.Source;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;

/**
 * Tests what {@link ConsumerLog} adds to an event log. An item is described by its generation and its number within
 * that generation, both counted from 1: "2.1" is the first event after the first erasure, which is "erased 1".
 */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
public abstract class ConsumerLogContract {
    private static final int UNKNOWN_SERIALIZER_ID = 770_999;

    private final List<Reader> open = new ArrayList<>();
    private ActorSystem writing;
    private ActorSystem reading;
    private DatabaseStore store;
    private String type;
    private StoreWriter entity;

    /** Returns the configuration that selects the store under test. Systems that use it share one store. */
    protected abstract Config config();

    protected abstract DatabaseStore storeOf(ActorSystem system);

    @BeforeAll
    void start() {
        writing = PluginFixture.start(config());
        reading = PluginFixture.start(config());
        store = storeOf(writing);
    }

    @AfterAll
    void stop() {
        PluginFixture.stop(writing);
        PluginFixture.stop(reading);
    }

    @BeforeEach
    void activate_an_entity() {
        type = "Type" + UUID.randomUUID();
        entity = new StoreWriter(store, type + "|a");
    }

    @AfterEach
    void close_the_readers() {
        open.forEach(reader -> reader.queue.cancel());
        open.clear();
    }

    @Test
    void an_up_to_date_reader_gets_an_erasure_that_no_write_follows() {
        entity.write(2);
        Reader reader = withErasures(EventOffset.START);
        reader.readThrough("1.2");
        Instant before = Instant.now().minusSeconds(1);

        entity.deleteTo(SPAN);

        assertThat(reader.readThrough("erased 1")).containsExactly("erased 1");
        assertThat(reader.last.persistenceId()).isEqualTo(entity.id());
        assertThat(reader.last.sequenceNr()).isEqualTo(SPAN);
        assertThat(reader.last.storedAt()).isBetween(before, Instant.now());
    }

    @Test
    void a_lagging_reader_gets_the_erasure_in_place_of_the_events_and_no_gap() {
        entity.write(2);
        entity.append(EVENT, BOOKKEEPING);

        entity.erase();

        assertThat(withErasures(EventOffset.START).readThrough("erased 1")).containsExactly("erased 1");
    }

    @Test
    void a_reader_that_resumes_among_the_erased_events_gets_only_the_erasure() {
        entity.write(1);
        EventOffset paused = offsetOf("1.1");
        entity.write(2);

        entity.erase();

        assertThat(withErasures(paused).readThrough("erased 1")).containsExactly("erased 1");
    }

    @Test
    void a_reader_that_resumes_after_the_last_erased_event_gets_the_erasure() {
        entity.write(2);
        EventOffset paused = offsetOf("1.2");

        entity.erase();
        entity.write(1);

        assertThat(withErasures(paused).readThrough("2.1")).containsExactly("erased 1", "2.1");
    }

    @Test
    void a_reader_resumes_from_the_offset_of_an_erasure() {
        entity.write(2);
        entity.erase();
        EventOffset paused = offsetOf("erased 1");

        entity.write(2);

        assertThat(withErasures(paused).readThrough("2.2"))
                .endsWith("2.1", "2.2")
                .isSubsetOf("erased 1", "2.1", "2.2");
        assertThat(withoutErasures(paused).readThrough("2.2")).containsExactly("2.1", "2.2");
    }

    @Test
    void an_erasure_precedes_the_next_generation_that_another_node_writes() {
        entity.write(2);
        Reader live = withErasures(EventOffset.START);
        live.readThrough("1.2");

        entity.deleteTo(SPAN);
        new StoreWriter(storeOf(reading), entity.id()).write(2);

        assertThat(live.readThrough("2.2")).containsExactly("erased 1", "2.1", "2.2");
        assertThat(withErasures(EventOffset.START).readThrough("2.2")).containsExactly("erased 1", "2.1", "2.2");
    }

    @Test
    void an_up_to_date_reader_gets_repeated_erasures_in_order_with_the_events() {
        Reader reader = withErasures(EventOffset.START);

        for (int generation = 1; generation <= 3; generation++) {
            entity.write(1);
            assertThat(reader.readThrough(generation + ".1")).containsExactly(generation + ".1");
            entity.erase();
            assertThat(reader.readThrough("erased " + generation)).containsExactly("erased " + generation);
        }
    }

    @Test
    void a_lagging_reader_gets_each_of_repeated_erasures() {
        entity.write(2);
        EventOffset paused = offsetOf("1.2");

        entity.erase();
        entity.write(2);
        entity.erase();
        entity.write(1);

        assertThat(withErasures(paused).readThrough("3.1")).containsExactly("erased 1", "erased 2", "3.1");
        assertThat(withErasures(EventOffset.START).readThrough("3.1")).containsExactly("erased 1", "erased 2", "3.1");
    }

    @Test
    void an_erasure_survives_retention_in_the_next_generation() {
        entity.write(2);
        EventOffset paused = offsetOf("1.2");
        entity.erase();
        entity.write(3);

        entity.deleteTo(SPAN + 2);

        assertThat(withErasures(paused).readThrough("2.3")).containsExactly("erased 1", "gap 2.2", "2.3");
        assertThat(withErasures(EventOffset.START).readThrough("2.3")).containsExactly("erased 1", "gap 2.2", "2.3");
    }

    @Test
    void an_up_to_date_reader_gets_the_erasure_of_events_that_retention_had_deleted() {
        entity.append(EVENT, BOOKKEEPING);
        Reader reader = withErasures(EventOffset.START);
        reader.readThrough("1.1");
        entity.deleteTo(2);

        entity.erase();

        assertThat(reader.readThrough("erased 1")).containsExactly("erased 1");
    }

    @Test
    void retention_alone_is_a_gap_and_no_erasure() {
        entity.write(3);

        entity.deleteTo(2);

        assertThat(withErasures(EventOffset.START).readThrough("1.3")).containsExactly("gap 1.2", "1.3");
    }

    @Test
    void a_deletion_up_to_a_stored_event_at_a_generation_end_is_no_erasure() {
        entity.skipTo(SPAN - 1);
        entity.write(1);
        Reader reader = withErasures(EventOffset.START);
        reader.readThrough("1." + SPAN);

        entity.deleteTo(SPAN);
        entity.write(1);

        assertThat(reader.readThrough("2.1")).containsExactly("2.1");
    }

    /** No projection has anything to remove, so a store may leave the erasure out. */
    @Test
    void erasing_an_entity_with_only_bookkeeping_causes_no_gap() {
        entity.append(BOOKKEEPING);
        entity.append(BOOKKEEPING);

        entity.erase();
        entity.write(1);

        assertThat(withErasures(EventOffset.START).readThrough("2.1")).isSubsetOf("erased 1", "2.1");
        assertThat(withoutErasures(EventOffset.START).readThrough("2.1")).containsExactly("2.1");
    }

    @Test
    void up_to_date_readers_that_do_not_ask_for_erasures_get_no_new_item() {
        entity.write(2);
        List<Reader> readers = List.of(withoutErasures(EventOffset.START), plain(EventOffset.START));
        readers.forEach(reader -> reader.readThrough("1.2"));
        EventOffset paused = readers.get(0).last.offset();

        entity.erase();
        entity.write(1);

        assertThat(readers)
                .allSatisfy(reader -> assertThat(reader.readThrough("2.1")).containsExactly("2.1"));
        assertThat(plain(paused).readThrough("2.1")).containsExactly("2.1");
    }

    @Test
    void lagging_readers_that_do_not_ask_for_erasures_get_one_gap() {
        entity.write(2);

        entity.erase();
        entity.write(1);

        assertThat(List.of(withoutErasures(EventOffset.START), plain(EventOffset.START)))
                .allSatisfy(reader -> assertThat(reader.readThrough("2.1"))
                        .satisfiesExactly(
                                gap -> assertThat(gap).startsWith("gap 1."),
                                event -> assertThat(event).isEqualTo("2.1")));
    }

    @Test
    void an_erasure_reaches_only_the_readers_of_its_type_slices_and_stripe() {
        int slice = Slices.of(entity.id());
        StoreWriter other = IntStream.range(0, 1000)
                .mapToObj(index -> type + "|" + index)
                .filter(id -> Slices.of(id) % 2 != slice % 2)
                .findFirst()
                .map(id -> new StoreWriter(store, id))
                .orElseThrow();
        int otherSlice = Slices.of(other.id());
        StoreWriter otherType = new StoreWriter(store, type + "Other|a");
        otherType.write(1);
        otherType.erase();
        entity.write(1);
        entity.erase();
        other.write(1);

        Reader sameStripe = follow(Slices.ALL, new SliceStripe(slice % 2, 2));
        Reader otherStripe = follow(Slices.ALL, new SliceStripe(otherSlice % 2, 2));
        Reader otherSlices = follow(new Slices(otherSlice, otherSlice), SliceStripe.ALL);

        assertThat(sameStripe.readThrough("erased 1")).containsExactly("erased 1");
        assertThat(sameStripe.last.persistenceId()).isEqualTo(entity.id());
        assertThat(otherStripe.readThrough("1.1")).containsExactly("1.1");
        assertThat(otherSlices.readThrough("1.1")).containsExactly("1.1");
    }

    @Test
    void an_undecodable_event_is_named_and_does_not_hold_up_its_neighbors() {
        entity.write(1);
        EntityJournal journal = store.journalOf(entity.id());
        await(journal.acquireFence(1));
        await(journal.append(List.of(new SerializedEvent(
                PersistentRepr.apply(
                                "damaged",
                                2,
                                entity.id(),
                                "",
                                false,
                                ActorRef.noSender(),
                                UUID.randomUUID().toString())
                        .withTimestamp(System.currentTimeMillis()),
                new SerializedValue(UNKNOWN_SERIALIZER_ID, "", new byte[] {1}),
                SerializedValue.ABSENT))));
        entity.recover();
        entity.write(1);

        assertThat(withoutErasures(EventOffset.START).readThrough("1.3"))
                .containsExactly("1.1", "undecodable 1.2", "1.3");
        assertThat(withErasures(offsetOf("undecodable 1.2")).readThrough("1.3")).containsExactly("1.3");
    }

    private ConsumerLog log() {
        return (ConsumerLog) EventLog.of(reading);
    }

    private Reader withErasures(EventOffset after) {
        return new Reader(log().follow(new Selection(type, Slices.ALL, SliceStripe.ALL, true), after));
    }

    private Reader withoutErasures(EventOffset after) {
        return new Reader(log().follow(new Selection(type, Slices.ALL, SliceStripe.ALL, false), after));
    }

    private Reader plain(EventOffset after) {
        return new Reader(log().events(type, Slices.ALL, after));
    }

    private Reader follow(Slices slices, SliceStripe stripe) {
        return new Reader(log().follow(new Selection(type, slices, stripe, true), EventOffset.START));
    }

    private EventOffset offsetOf(String item) {
        Reader reader = withErasures(EventOffset.START);
        reader.readThrough(item);
        return reader.last.offset();
    }

    private static String describe(EntityEvent<Object> item) {
        long generation = (item.sequenceNr() - 1) / SPAN + 1;
        String number = generation + "." + ((item.sequenceNr() - 1) % SPAN + 1);
        if (item.isGap()) {
            return "gap " + number;
        }
        if (item.event() == ConsumerLog.Erasure.INSTANCE) {
            return item.sequenceNr() % SPAN == 0 ? "erased " + generation : "erased at " + number;
        }
        return item.event() instanceof ConsumerLog.Undecodable ? "undecodable " + number : number;
    }

    private final class Reader {
        private final SinkQueueWithCancel<EntityEvent<Object>> queue;
        private final List<String> seen = new ArrayList<>();
        private EntityEvent<Object> last;

        Reader(Source<EntityEvent<Object>, NotUsed> items) {
            queue = items.runWith(Sink.queue(1), reading);
            open.add(this);
        }

        /** Reads until an item has arrived, and returns what has arrived for the first time since the last call. */
        List<String> readThrough(String wanted) {
            int start = seen.size();
            while (!seen.contains(wanted)) {
                try {
                    last = await(queue.pull().toCompletableFuture()).orElseThrow();
                } catch (RuntimeException failed) {
                    throw new AssertionError("[" + wanted + "] did not arrive after " + seen, failed);
                }
                // Some stores deliver bookkeeping entries, which consumers skip.
                boolean isBookkeeping = !last.isGap() && last.event() == BOOKKEEPING;
                if (!isBookkeeping && !seen.contains(describe(last))) {
                    seen.add(describe(last));
                }
            }
            return List.copyOf(seen.subList(start, seen.size()));
        }
    }
}
