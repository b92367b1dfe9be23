package dev.muster.persistence;

import static dev.muster.persistence.EnvelopeStubSerializer.Entry.BOOKKEEPING;
import static dev.muster.persistence.EnvelopeStubSerializer.Entry.EVENT;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;

import com.typesafe.config.Config;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Predicate;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import org.apache.pekko.actor.ActorSystem;
import org.apache.pekko.stream.javadsl.Sink;
import org.apache.pekko.stream.javadsl.SinkQueueWithCancel;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;

/** Tests the guarantees of {@link EventLog} that every Muster journal must provide. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
public abstract class EventLogContract {
    private static final Duration PATIENCE = Duration.ofMinutes(2);

    private final List<SinkQueueWithCancel<EntityEvent<Object>>> open = new ArrayList<>();
    private ActorSystem here;
    private ActorSystem there;
    private String type;

    /** Returns the configuration that selects the journal under test. Systems that use it share one store. */
    protected abstract Config journal();

    @BeforeAll
    void start() {
        here = PluginFixture.start(journal());
        there = PluginFixture.start(journal());
    }

    @AfterAll
    void stop() {
        PluginFixture.stop(here);
        PluginFixture.stop(there);
    }

    @BeforeEach
    void choose_a_type() {
        type = "Type" + UUID.randomUUID();
    }

    @AfterEach
    void close_the_readers() {
        open.forEach(SinkQueueWithCancel::cancel);
        open.clear();
    }

    @Test
    void delivers_the_events_of_an_entity_in_order_with_their_metadata() {
        Instant before = Instant.now().minusMillis(1);
        Writer a = writer(here, "a");
        Writer b = writer(here, "b");
        a.write(2);
        b.write(1);
        a.write(1);

        List<EntityEvent<Object>> events = take(read(EventOffset.START), 4);

        assertThat(numbers(events, a.id())).containsExactly(1L, 2L, 3L);
        assertThat(numbers(events, b.id())).containsExactly(1L);
        assertThat(events).allSatisfy(event -> {
            assertThat(event.event()).isEqualTo(event.entityId() + "-" + event.sequenceNr());
            assertThat(event.isGap()).isFalse();
            assertThat(event.storedAt()).isBetween(before, Instant.now());
        });
    }

    @Test
    void delivers_events_stored_after_the_stream_started() {
        Writer a = writer(here, "a");
        SinkQueueWithCancel<EntityEvent<Object>> reader = read(EventOffset.START);
        a.write(1);
        assertThat(numbers(take(reader, 1), a.id())).containsExactly(1L);

        a.write(2);

        assertThat(numbers(take(reader, 2), a.id())).containsExactly(2L, 3L);
    }

    @Test
    void a_reader_resumes_from_any_offset_without_missing_events() {
        Writer a = writer(here, "a");
        Writer b = writer(there, "b");
        for (int i = 0; i < 5; i++) {
            a.write(1);
            b.write(2);
        }
        List<EntityEvent<Object>> all = take(read(EventOffset.START), 15);

        for (int read = 1; read < all.size(); read++) {
            String kept = all.get(read - 1).offset().text();
            Set<String> seen = new HashSet<>(names(all.subList(0, read)));
            seen.addAll(names(take(read(new EventOffset(kept)), 15 - read)));
            assertThat(seen).as("after %d events", read).hasSize(15);
        }
    }

    @Test
    void duplicates_after_an_entity_has_moved_are_recognizable_by_sequence_number() {
        Writer a = writer(here, "a");
        a.write(3);
        EntityEvent<Object> last = take(read(EventOffset.START), 3).get(2);
        a.moveTo(there);
        a.write(2);

        SinkQueueWithCancel<EntityEvent<Object>> reader = read(last.offset());

        List<Long> counted = new ArrayList<>(List.of(last.sequenceNr()));
        while (counted.size() < 3) {
            long number = next(reader).sequenceNr();
            if (number > counted.get(counted.size() - 1)) {
                counted.add(number);
            }
        }
        assertThat(counted).containsExactly(3L, 4L, 5L);
    }

    @Test
    void does_not_deliver_events_of_other_types() {
        Writer mine = writer(here, "a");
        Writer other = new Writer(here, type + "Other|a");
        Writer shorter = new Writer(here, type.substring(0, type.length() - 1) + "|a");
        other.write(3);
        shorter.write(3);
        mine.write(1);
        other.write(3);
        mine.write(1);

        assertThat(take(read(EventOffset.START), 2))
                .allSatisfy(event -> assertThat(event.persistenceId()).isEqualTo(mine.id()));
    }

    @Test
    void readers_that_share_the_slices_get_every_entity_once() {
        List<Writer> writers =
                IntStream.range(0, 40).mapToObj(i -> writer(here, "e" + i)).toList();
        writers.forEach(writer -> writer.write(2));
        Set<String> seen = new HashSet<>();
        for (int reader = 0; reader < 3; reader++) {
            Slices share = Slices.share(reader, 3);
            Predicate<String> isShared = id -> Slices.of(id) >= share.first() && Slices.of(id) <= share.last();
            long expected = writers.stream().map(Writer::id).filter(isShared).count() * 2;

            List<EntityEvent<Object>> events = take(read(EventOffset.START, share), (int) expected);

            assertThat(events).extracting(EntityEvent::persistenceId).allMatch(isShared);
            seen.addAll(names(events));
        }
        assertThat(seen).hasSize(80);
    }

    @Test
    void misses_no_event_with_many_concurrent_writers() throws InterruptedException {
        SinkQueueWithCancel<EntityEvent<Object>> reader = read(EventOffset.START);
        List<Thread> threads = new ArrayList<>();
        for (int i = 0; i < 6; i++) {
            Writer writer = writer(i % 2 == 0 ? here : there, "w" + i);
            threads.add(new Thread(() -> IntStream.range(0, 100).forEach(write -> writer.write(1 + write % 3))));
        }
        threads.forEach(Thread::start);

        Map<String, Long> last = new HashMap<>();
        for (EntityEvent<Object> event : take(reader, 6 * 199)) {
            Long before = last.put(event.entityId(), event.sequenceNr());
            assertThat(event.sequenceNr()).as(event.entityId()).isEqualTo(before == null ? 1 : before + 1);
        }

        for (Thread thread : threads) {
            thread.join();
        }
        assertThat(last.values()).hasSize(6).containsOnly(199L);
    }

    @Test
    void events_deleted_before_they_were_read_appear_as_a_gap() {
        Writer a = writer(here, "a");
        a.write(5);
        a.deleteTo(3);

        List<EntityEvent<Object>> events = take(read(EventOffset.START), 3);

        assertThat(numbers(events, a.id())).containsExactly(3L, 4L, 5L);
        assertThat(events).extracting(EntityEvent::isGap).containsExactly(true, false, false);
        assertThatIllegalStateException()
                .isThrownBy(() -> events.get(0).event())
                .withMessageContaining("up to sequence number 3 were deleted");
    }

    @Test
    void events_deleted_after_they_were_read_cause_no_gap() {
        Writer a = writer(here, "a");
        a.write(5);
        EventOffset afterThree = take(read(EventOffset.START), 3).get(2).offset();
        a.deleteTo(3);

        List<EntityEvent<Object>> rest = take(read(afterThree), 2);

        assertThat(numbers(rest, a.id())).containsExactly(4L, 5L);
        assertThat(rest).noneMatch(EntityEvent::isGap);
    }

    @Test
    void erasure_causes_a_gap_only_for_a_reader_with_unread_events() {
        Writer a = writer(here, "a");
        a.write(3);
        SinkQueueWithCancel<EntityEvent<Object>> reader = read(EventOffset.START);
        EventOffset afterAll = take(reader, 3).get(2).offset();

        a.endAt(10);
        a.moveTo(there);
        a.write(1);

        assertThat(numbers(take(reader, 1), a.id())).containsExactly(11L);
        assertThat(numbers(take(read(afterAll), 1), a.id())).containsExactly(11L);
        List<EntityEvent<Object>> late = take(read(EventOffset.START), 2);
        assertThat(late).extracting(EntityEvent::isGap).containsExactly(true, false);
        assertThat(late.get(1).sequenceNr()).isEqualTo(11L);
    }

    @Test
    void erasing_trailing_bookkeeping_causes_no_gap_for_an_up_to_date_reader() {
        Writer a = writer(here, "a");
        a.append(EVENT, BOOKKEEPING);
        EventOffset afterEvent = next(read(EventOffset.START)).offset();
        a.append(BOOKKEEPING);

        a.endAt(10);

        assertThat(nextLife(a, afterEvent)).containsExactly("11");
        assertThat(nextLife(a, EventOffset.START)).containsExactly("gap 1", "11");
    }

    @Test
    void deleting_only_bookkeeping_causes_no_gap() {
        Writer a = writer(here, "a");
        a.append(BOOKKEEPING);
        a.append(BOOKKEEPING);
        a.deleteTo(1);

        a.endAt(10);

        assertThat(nextLife(a, EventOffset.START)).containsExactly("11");
    }

    @Test
    void a_gap_survives_later_deletions_of_bookkeeping() {
        Writer a = writer(here, "a");
        a.append(EVENT, BOOKKEEPING);
        EventOffset afterEvent = next(read(EventOffset.START)).offset();
        a.append(BOOKKEEPING);
        a.append(BOOKKEEPING);

        a.deleteTo(2);
        a.deleteTo(3);
        a.endAt(10);

        assertThat(nextLife(a, afterEvent)).containsExactly("11");
        assertThat(nextLife(a, EventOffset.START)).containsExactly("gap 1", "11");
    }

    @Test
    void activating_an_entity_only_to_erase_it_causes_no_gap_for_an_up_to_date_reader() {
        Writer a = writer(here, "a");
        a.append(EVENT, BOOKKEEPING);
        writer(here, "b").write(1);
        EventOffset afterBoth = readUntil(
                        EventOffset.START, event -> event.entityId().equals("b"))
                .offset();

        a.moveTo(there);
        a.endAt(10);

        assertThat(nextLife(a, afterBoth)).containsExactly("11");
    }

    @Test
    void stripes_divide_the_entities_among_readers() {
        List<Writer> writers =
                IntStream.range(0, 9).mapToObj(i -> writer(here, "e" + i)).toList();
        writers.forEach(writer -> writer.write(1));

        for (int stripe = 0; stripe < 3; stripe++) {
            int wanted = stripe;
            List<String> expected = writers.stream()
                    .map(Writer::id)
                    .filter(id -> Slices.of(id) % 3 == wanted)
                    .toList();
            SinkQueueWithCancel<EntityEvent<Object>> reader = EventLog.of(there)
                    .stripe(type, stripe, 3, EventOffset.START)
                    .runWith(Sink.queue(1), there);
            open.add(reader);

            assertThat(take(reader, expected.size()))
                    .extracting(EntityEvent::persistenceId)
                    .containsExactlyInAnyOrderElementsOf(expected);
        }
    }

    @Test
    void a_malformed_offset_fails_the_stream() {
        SinkQueueWithCancel<EntityEvent<Object>> reader = read(new EventOffset("yesterday"));

        assertThat(reader.pull().toCompletableFuture())
                .failsWithin(PATIENCE)
                .withThrowableOfType(ExecutionException.class)
                .withCauseInstanceOf(IllegalArgumentException.class)
                .withMessageContaining("yesterday");
    }

    /** Writes the first event after an erasure at 10, unless it exists, and describes what a reader gets up to it. */
    private List<String> nextLife(Writer erased, EventOffset after) {
        if (erased.last == 10) {
            erased.moveTo(there);
            erased.append(EVENT);
        }
        List<String> seen = new ArrayList<>();
        readUntil(after, event -> {
            seen.add((event.isGap() ? "gap " : "") + event.sequenceNr());
            return event.sequenceNr() == 11;
        });
        return seen;
    }

    /** Reads up to the first event that matches. */
    private EntityEvent<Object> readUntil(EventOffset after, Predicate<EntityEvent<Object>> isLast) {
        SinkQueueWithCancel<EntityEvent<Object>> reader = read(after);
        EntityEvent<Object> event = next(reader);
        while (!isLast.test(event)) {
            event = next(reader);
        }
        return event;
    }

    private Writer writer(ActorSystem system, String entityId) {
        return new Writer(system, type + "|" + entityId);
    }

    private SinkQueueWithCancel<EntityEvent<Object>> read(EventOffset after) {
        return read(after, Slices.ALL);
    }

    private SinkQueueWithCancel<EntityEvent<Object>> read(EventOffset after, Slices slices) {
        SinkQueueWithCancel<EntityEvent<Object>> reader =
                EventLog.of(there).events(type, slices, after).runWith(Sink.queue(1), there);
        open.add(reader);
        return reader;
    }

    private static List<EntityEvent<Object>> take(SinkQueueWithCancel<EntityEvent<Object>> reader, int count) {
        return IntStream.range(0, count).mapToObj(index -> next(reader)).toList();
    }

    private static EntityEvent<Object> next(SinkQueueWithCancel<EntityEvent<Object>> reader) {
        try {
            return reader.pull()
                    .toCompletableFuture()
                    .get(PATIENCE.toSeconds(), TimeUnit.SECONDS)
                    .orElseThrow();
        } catch (InterruptedException | ExecutionException | TimeoutException failed) {
            throw new IllegalStateException("an event did not come", failed);
        }
    }

    private static List<Long> numbers(List<EntityEvent<Object>> events, String persistenceId) {
        return events.stream()
                .filter(event -> event.persistenceId().equals(persistenceId))
                .map(EntityEvent::sequenceNr)
                .toList();
    }

    private static List<String> names(List<EntityEvent<Object>> events) {
        return events.stream()
                .map(event -> event.persistenceId() + " " + event.sequenceNr())
                .toList();
    }

    /** Simulates a persistent actor that writes the events {@code id-1}, {@code id-2} and so on. */
    private static final class Writer {
        private final String entityId;
        private JournalClient journal;
        private long last;

        Writer(ActorSystem system, String persistenceId) {
            this.journal = JournalClient.recovered(system, persistenceId);
            this.entityId = persistenceId.substring(persistenceId.indexOf('|') + 1);
        }

        String id() {
            return journal.persistenceId();
        }

        /** Writes {@code count} events atomically. */
        void write(int count) {
            journal.write(
                    last + 1,
                    LongStream.rangeClosed(last + 1, last + count)
                            .mapToObj(number -> entityId + "-" + number)
                            .toList());
            last += count;
        }

        void append(EnvelopeStubSerializer.Entry... entries) {
            journal.write(last + 1, List.of(entries));
            last += entries.length;
        }

        /** Moves the entity to another node, which recovers it from a snapshot of its last event. */
        void moveTo(ActorSystem system) {
            journal = JournalClient.recovered(system, id(), last);
        }

        void deleteTo(long sequenceNr) {
            journal.deleteTo(sequenceNr);
        }

        /** Erases all events and continues numbering after {@code sequenceNr}. */
        void endAt(long sequenceNr) {
            journal.deleteTo(sequenceNr);
            last = sequenceNr;
        }
    }
}
