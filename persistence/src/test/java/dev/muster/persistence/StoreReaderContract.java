package dev.muster.persistence;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;
import static org.awaitility.Awaitility.await;

import com.typesafe.config.Config;
import dev.muster.membership.store.StateFence;
import dev.muster.persistence.reading.JournalGenerations;
import dev.muster.persistence.reading.StoreReader;
import dev.muster.persistence.reading.StoreReader.EventPage;
import dev.muster.persistence.reading.StoreReader.IdPage;
import dev.muster.persistence.reading.StoreReader.IdSource;
import dev.muster.persistence.store.DatabaseStore;
import dev.muster.persistence.store.EntityJournal;
import dev.muster.persistence.store.SerializedEvent;
import dev.muster.persistence.store.SerializedValue;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.apache.pekko.actor.ActorRef;
import org.apache.pekko.actor.ActorSystem;
import org.apache.pekko.persistence.PersistentRepr;
import org.apache.pekko.persistence.SelectedSnapshot;
import org.apache.pekko.persistence.SnapshotMetadata;
import org.apache.pekko.serialization.SerializationExtension;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;

/** The behavior of {@link StoreReader} that every store must have. Each test uses an entity type of its own. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
public abstract class StoreReaderContract {
    private static final long SPAN = JournalGenerations.SPAN;
    private static final List<String> ODD_IDS = List.of(
            "\0",
            "a",
            "a\0",
            "a\0b",
            "|",
            "a|b",
            "}",
            "\n\033[2J",
            " ",
            "%",
            "\uFFFD",
            "\uD83D\uDE00",
            "é".repeat(512));

    private ActorSystem system;
    private DatabaseStore store;
    private String type;

    protected abstract Config config();

    protected abstract DatabaseStore storeOf(ActorSystem system);

    /** Returns whether the store lists ids in the order of their UTF-8 bytes. */
    protected boolean isSorted() {
        return true;
    }

    @BeforeAll
    protected void start() {
        system = PluginFixture.start(config());
        store = storeOf(system);
    }

    @BeforeEach
    protected void chooseType() {
        type = "T" + UUID.randomUUID().toString().substring(0, 8);
    }

    @AfterAll
    protected void stop() {
        PluginFixture.stop(system);
    }

    @Test
    void reads_a_state_with_its_revision_and_time() {
        Instant before = Instant.now().minusMillis(1);
        save(id("a"), "first");
        save(id("a"), "second");

        StoreReader.StoredState state =
                read(reader -> reader.readState(id("a"))).orElseThrow();

        assertThat(state.value()).isEqualTo("second");
        assertThat(state.revision()).isEqualTo(2);
        assertThat(state.storedAt()).isBetween(before, Instant.now());
    }

    @Test
    void finds_no_state_that_was_erased_or_never_written() {
        save(id("erased"), "state");
        write(id("erased"), SerializedValue.ABSENT);
        store.states().acquireFence(id("read")).join();

        for (String name : List.of("erased", "read", "unknown")) {
            Optional<StoreReader.StoredState> state = read(reader -> reader.readState(id(name)));
            assertThat(state).as(name).isEmpty();
        }
    }

    @Test
    void reads_the_revision_of_a_state_and_of_its_erasure() {
        save(id("kept"), "state");
        save(id("erased"), "state");
        write(id("erased"), SerializedValue.ABSENT);
        store.states().acquireFence(id("read")).join();

        List<StoreReader.StateVersion> versions = read(reader -> Stream.of("kept", "erased", "read", "unknown")
                .map(name -> reader.readStateVersion(id(name)))
                .toList());

        assertThat(versions)
                .containsExactly(
                        new StoreReader.StateVersion(1, "state"),
                        new StoreReader.StateVersion(2, null),
                        new StoreReader.StateVersion(0, null),
                        new StoreReader.StateVersion(0, null));
    }

    @Test
    void reads_the_newest_snapshot() {
        saveSnapshot(id("a"), 2);
        saveSnapshot(id("a"), 10);

        Optional<SelectedSnapshot> found = read(reader -> reader.readNewestSnapshot(id("a")));
        Optional<SelectedSnapshot> unknown = read(reader -> reader.readNewestSnapshot(id("b")));

        assertThat(found.orElseThrow().snapshot()).isEqualTo("snapshot 10");
        assertThat(found.orElseThrow().metadata().sequenceNr()).isEqualTo(10);
        assertThat(unknown).isEmpty();
    }

    @Test
    void the_highest_sequence_number_includes_deleted_events_and_erasures() {
        append(id("deleted"), 3).deleteTo(3).join();
        append(id("erased"), 3).deleteTo(SPAN).join();

        assertThat(List.of("deleted", "erased", "unknown"))
                .map(name -> this.<Long>read(reader -> reader.readHighestSequenceNr(id(name))))
                .containsExactly(3L, SPAN, 0L);
    }

    @Test
    void replays_an_inclusive_range_in_order() {
        append(id("a"), 3);
        append(id("a"), 4);

        assertThat(replay(id("a"), 2, 6)).containsExactly("e2", "e3", "e4", "e5", "e6");
        assertThat(replay(id("a"), 8, 7)).isEmpty();
        assertThat(replay(id("unknown"), 1, 0)).isEmpty();
    }

    @Test
    void a_replay_skips_the_events_that_a_snapshot_has_replaced() {
        EntityJournal journal = append(id("a"), 5);
        saveSnapshot(id("a"), 4);
        journal.deleteTo(3).join();

        assertThat(replay(id("a"), 1, 5)).containsExactly("e4", "e5");
    }

    @Test
    void a_replay_to_the_end_returns_the_highest_number_even_if_no_event_has_it() {
        append(id("a"), 3);
        append(id("deleted"), 3).deleteTo(3).join();
        append(id("erased"), 3).deleteTo(SPAN).join();

        assertThat(replayToEnd(id("a"), 2)).containsExactly("e2", "e3", 3L);
        assertThat(replayToEnd(id("a"), 4)).containsExactly(3L);
        assertThat(replayToEnd(id("deleted"), 1)).containsExactly(3L);
        assertThat(replayToEnd(id("erased"), 4)).containsExactly(SPAN);
        assertThat(replayToEnd(id("unknown"), 1)).containsExactly(0L);
    }

    @Test
    void a_replay_to_the_end_leaves_out_what_is_stored_while_it_runs() {
        EntityJournal journal = fence(id("a"));
        for (int first = 1; first <= 1200; first += 100) {
            journal.append(events(id("a"), first, 100)).join();
        }
        List<Long> replayed = new ArrayList<>();

        long highest = read(reader -> reader.replayToEnd(id("a"), 1, event -> {
            replayed.add(event.sequenceNr());
            if (event.sequenceNr() == 1) {
                journal.append(events(id("a"), 1201, 1)).join();
            }
        }));

        assertThat(highest).isEqualTo(1200);
        assertThat(replayed).isEqualTo(LongStream.rangeClosed(1, 1200).boxed().toList());
    }

    @Test
    void concurrent_replays_to_the_end_get_their_own_numbers() {
        List<Long> counts = LongStream.rangeClosed(1, 16).boxed().toList();
        counts.forEach(count -> append(id("e" + count), count.intValue()));

        List<CompletableFuture<List<Object>>> replays = counts.stream()
                .map(count -> CompletableFuture.supplyAsync(
                        () -> replayToEnd(id("e" + count), count), task -> new Thread(task).start()))
                .toList();

        assertThat(replays)
                .map(CompletableFuture::join)
                .isEqualTo(counts.stream()
                        .map(count -> List.<Object>of("e" + count, count))
                        .toList());
    }

    @Test
    void reading_takes_no_fence() {
        EntityJournal journal = append(id("a"), 1);
        StateFence fence = store.states().acquireFence(id("a")).join().fence();

        replay(id("a"), 1, 1);
        read(reader -> List.of(reader.readState(id("a")), reader.readHighestSequenceNr(id("a"))));
        listAll(IdSource.JOURNALS, 10);
        listAll(IdSource.STATES, 10);

        assertThat(journal.append(events(id("a"), 2, 1))).succeedsWithin(Duration.ofMinutes(1));
        assertThat(store.states().write(id("a"), fence, 1, serialize("state"))).succeedsWithin(Duration.ofMinutes(1));
    }

    @Test
    void reads_the_events_of_a_type_in_pages_until_the_end() {
        EventOffset start = offsetAt(Instant.now().minusSeconds(2));
        EntityJournal journal = fence(id("a"));
        for (int first = 1; first <= 1200; first += 100) {
            journal.append(events(id("a"), first, 100)).join();
        }
        append(type + "x|a", 1);

        List<EventPage> pages = readPagesAfter(start);

        assertThat(pages).hasSizeGreaterThan(1);
        assertThat(pages)
                .flatMap(EventPage::events)
                .map(EntityEvent::sequenceNr)
                .isEqualTo(LongStream.rangeClosed(1, 1200).boxed().toList());
    }

    @Test
    void the_offset_of_the_last_page_leads_to_later_events() {
        EventOffset start = offsetAt(Instant.now().minusSeconds(2));
        EntityJournal journal = append(id("a"), 1);
        List<EventPage> pages = readPagesAfter(start);

        journal.append(events(id("a"), 2, 1)).join();

        assertThat(eventsAfter(pages.get(pages.size() - 1).next())).containsExactly("e2");
    }

    @Test
    void an_offset_at_a_time_excludes_earlier_events() {
        EntityJournal journal = append(id("a"), 1);
        Instant boundary = nextOffsetBoundary();
        await().pollInterval(Duration.ofMillis(5)).until(() -> Instant.now().isAfter(boundary));
        journal.append(events(id("a"), 2, 1)).join();

        assertThat(eventsAfter(offsetAt(boundary))).containsExactly("e2");
        assertThat(eventsAfter(offsetAt(Instant.now().plusSeconds(3600)))).isEmpty();
    }

    @Test
    void the_current_offset_precedes_an_event_that_is_stored_right_after_it() {
        EntityJournal journal = append(id("a"), 1);

        EventOffset now = read(StoreReader::currentOffset);
        journal.append(events(id("a"), 2, 1)).join();

        assertThat(eventsAfter(now)).endsWith("e2");
    }

    /** Returns a time that the store can tell apart from the time of all events stored so far. */
    protected Instant nextOffsetBoundary() {
        return Instant.now().plusMillis(2);
    }

    @Test
    void rejects_an_offset_of_another_store() {
        assertThatIllegalArgumentException()
                .isThrownBy(() -> read(reader -> reader.readEvents(type, new EventOffset("elsewhere:1"))));
    }

    @Test
    void lists_journals_that_have_stored_anything_since_their_last_erasure() {
        assertListsOnlyJournalsWithData(type);
    }

    protected final void assertListsOnlyJournalsWithData(String unusedType) {
        type = unusedType;
        append(id("written"), 1);
        append(id("long"), 3);
        append(id("long"), 3);
        append(id("replaced"), 4).deleteTo(4).join();
        append(id("erased"), 1).deleteTo(SPAN).join();
        append(id("rewritten"), 3).deleteTo(SPAN).join();
        append(id("rewritten"), 1);
        append(id("erased twice"), 3).deleteTo(SPAN).join();
        append(id("erased twice"), 3).deleteTo(2 * SPAN).join();
        append(id("erased and read"), 1).deleteTo(SPAN).join();
        fence(id("erased and read"));
        fence(id("read"));
        fence(id("erased while empty")).deleteTo(SPAN).join();
        save(id("durable"), "state");

        assertThat(listAll(IdSource.JOURNALS, 2)).containsExactlyInAnyOrder("written", "long", "replaced", "rewritten");
    }

    @Test
    void lists_a_journal_whose_last_event_has_the_number_of_an_erasure() {
        append(id("a"), 1).deleteTo(SPAN - 1).join();
        append(id("a"), 1);

        assertThat(listAll(IdSource.JOURNALS, 10)).containsExactly("a");
    }

    @Test
    void lists_states_that_were_written_and_not_erased() {
        save(id("written"), "state");
        save(id("empty"), "");
        save(id("erased"), "state");
        write(id("erased"), SerializedValue.ABSENT);
        write(id("rewritten"), SerializedValue.ABSENT);
        save(id("rewritten"), "state");
        store.states().acquireFence(id("read")).join();
        append(id("event sourced"), 1);

        assertThat(listAll(IdSource.STATES, 2)).containsExactlyInAnyOrder("written", "empty", "rewritten");
    }

    @Test
    void unusual_ids_survive_as_results_and_as_cursors() {
        ODD_IDS.forEach(name -> storeBoth(id(name)));

        for (IdSource source : IdSource.values()) {
            List<String> listed = listAll(source, 1);
            assertThat(listed).containsExactlyInAnyOrderElementsOf(ODD_IDS);
            if (isSorted()) {
                assertThat(listed)
                        .isSortedAccordingTo(Comparator.comparing(id -> id.getBytes(UTF_8), Arrays::compareUnsigned));
            }
        }
    }

    @Test
    void does_not_list_types_with_similar_names() {
        List.of(id("mine"), type + "s|a", type + "}|a", type + "é|a", type.substring(0, 8) + "|a", type)
                .forEach(this::storeBoth);

        assertThat(listAll(IdSource.JOURNALS, 10)).containsExactly("mine");
        assertThat(listAll(IdSource.STATES, 10)).containsExactly("mine");
    }

    @Test
    void a_cursor_stays_valid_when_its_entity_is_erased() {
        List.of("a", "b", "c").forEach(name -> save(id(name), "state"));
        IdPage first = firstPageWithAnId();

        write(id(first.ids().get(0)), SerializedValue.ABSENT);

        List<String> ids = new ArrayList<>(first.ids());
        listPages(IdSource.STATES, first.next(), 10).forEach(page -> ids.addAll(page.ids()));
        assertThat(ids).containsExactlyInAnyOrder("a", "b", "c");
    }

    @Test
    void rejects_a_cursor_that_is_damaged_or_belongs_to_another_listing() {
        List.of("a", "b").forEach(name -> save(id(name), "state"));
        String cursor = firstPageWithAnId().next().orElseThrow();

        for (String damaged : List.of("", "a", "no cursor!", cursor.substring(0, cursor.length() - 1), cursor + "AA")) {
            assertRejected(type, IdSource.STATES, damaged);
        }
        assertRejected(type + "s", IdSource.STATES, cursor);
        assertRejected(type, IdSource.JOURNALS, cursor);
    }

    @Test
    void rejects_a_limit_that_is_out_of_range() {
        for (int limit : List.of(-1, 0, 1001)) {
            assertThatIllegalArgumentException()
                    .isThrownBy(() -> listAll(IdSource.STATES, limit))
                    .withMessage("limit must be between 1 and 1000, was " + limit);
        }
    }

    @Test
    @Tag("slow")
    void a_page_ends_early_if_most_rows_do_not_match() {
        for (int from = 0; from <= StoreReader.MAX_ROWS_PER_ID_PAGE; from += 50) {
            CompletableFuture.allOf(IntStream.range(from, from + 50)
                            .mapToObj(i -> store.states().acquireFence(id("read " + i)))
                            .toArray(CompletableFuture<?>[]::new))
                    .join();
        }
        save(id("written"), "state");

        List<IdPage> pages = listPages(IdSource.STATES, Optional.empty(), 1000);

        assertThat(pages).hasSizeGreaterThan(1).flatMap(IdPage::ids).containsExactly("written");
    }

    private void assertRejected(String entityType, IdSource source, String cursor) {
        assertThatIllegalArgumentException()
                .isThrownBy(() -> read(reader -> reader.listIds(entityType, source, Optional.of(cursor), 1)))
                .withMessageContaining("the cursor is not valid")
                .withMessageContaining(entityType);
    }

    private IdPage firstPageWithAnId() {
        return listPages(IdSource.STATES, Optional.empty(), 1).stream()
                .filter(page -> !page.ids().isEmpty())
                .findFirst()
                .orElseThrow();
    }

    private List<String> listAll(IdSource source, int limit) {
        return listPages(source, Optional.empty(), limit).stream()
                .flatMap(page -> page.ids().stream())
                .toList();
    }

    private List<IdPage> listPages(IdSource source, Optional<String> start, int limit) {
        List<IdPage> pages = new ArrayList<>();
        Optional<String> cursor = start;
        do {
            Optional<String> after = cursor;
            IdPage page = read(reader -> reader.listIds(type, source, after, limit));
            assertThat(page.ids()).hasSizeLessThanOrEqualTo(limit);
            pages.add(page);
            cursor = page.next();
        } while (cursor.isPresent());
        return pages;
    }

    private EventOffset offsetAt(Instant time) {
        return read(reader -> reader.offsetAt(time));
    }

    private List<Object> eventsAfter(EventOffset start) {
        return readPagesAfter(start).stream()
                .flatMap(page -> page.events().stream())
                .map(EntityEvent::event)
                .toList();
    }

    private List<EventPage> readPagesAfter(EventOffset start) {
        List<EventPage> pages = new ArrayList<>();
        EventPage page = new EventPage(List.of(), start, true);
        while (page.hasMore()) {
            assertThat(pages).as("pages before the end").hasSizeLessThan(100);
            EventOffset after = page.next();
            page = read(reader -> reader.readEvents(type, after));
            pages.add(page);
        }
        return pages;
    }

    private List<Object> replay(String persistenceId, long from, long to) {
        return read(reader -> {
            List<Object> payloads = new ArrayList<>();
            reader.replay(persistenceId, from, to, event -> payloads.add(event.payload()));
            return payloads;
        });
    }

    /** Returns the payloads, followed by the highest sequence number. */
    private List<Object> replayToEnd(String persistenceId, long from) {
        return read(reader -> {
            List<Object> results = new ArrayList<>();
            results.add(reader.replayToEnd(persistenceId, from, event -> results.add(event.payload())));
            return results;
        });
    }

    private <T> T read(Function<StoreReader, T> task) {
        try (StoreReader reader = store.openReader()) {
            return task.apply(reader);
        }
    }

    private String id(String entityId) {
        return type + "|" + entityId;
    }

    private void storeBoth(String persistenceId) {
        append(persistenceId, 1);
        save(persistenceId, "state");
    }

    private EntityJournal fence(String persistenceId) {
        EntityJournal journal = store.journalOf(persistenceId);
        journal.acquireFence(1).join();
        return journal;
    }

    /** Takes over a journal, which may make the event log repeat its last write, and appends events to it. */
    private EntityJournal append(String persistenceId, int count) {
        EntityJournal journal = store.journalOf(persistenceId);
        long highest = journal.acquireFence(1).join();
        journal.append(events(persistenceId, highest + 1, count)).join();
        return journal;
    }

    private List<SerializedEvent> events(String persistenceId, long first, int count) {
        return LongStream.range(first, first + count)
                .mapToObj(nr -> PersistentRepr.apply("e" + nr, nr, persistenceId, "", false, ActorRef.noSender(), "w")
                        .withTimestamp(System.currentTimeMillis()))
                .map(event -> new SerializedEvent(event, serialize(event.payload()), SerializedValue.ABSENT))
                .toList();
    }

    private void saveSnapshot(String persistenceId, long sequenceNr) {
        store.snapshots()
                .save(
                        new SnapshotMetadata(persistenceId, sequenceNr, System.currentTimeMillis()),
                        serialize("snapshot " + sequenceNr),
                        SerializedValue.ABSENT)
                .join();
    }

    private void save(String persistenceId, String state) {
        write(persistenceId, serialize(state));
    }

    private void write(String persistenceId, SerializedValue state) {
        StateFence fence = store.states().acquireFence(persistenceId).join().fence();
        store.states().write(persistenceId, fence, fence.revision() + 1, state).join();
    }

    private SerializedValue serialize(Object value) {
        return SerializedValue.serialize(SerializationExtension.get(system), value);
    }
}
