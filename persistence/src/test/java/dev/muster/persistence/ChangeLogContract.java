package dev.muster.persistence;

import static dev.muster.persistence.StoreWriter.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.typesafe.config.Config;
import dev.muster.membership.store.AcquiredState;
import dev.muster.persistence.reading.JournalGenerations;
import dev.muster.persistence.reading.StoreReader;
import dev.muster.persistence.reading.StoreReader.IdSource;
import dev.muster.persistence.store.DatabaseStore;
import dev.muster.persistence.view.ChangeLog;
import dev.muster.persistence.view.ChangeLog.Batch;
import dev.muster.persistence.view.ChangeLog.Change;
import dev.muster.persistence.view.ChangeLog.InvalidOffsetException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import org.apache.pekko.actor.ActorSystem;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * The behavior of {@link ChangeLog} that every store must have. One node writes and another one follows, and each test
 * uses an entity type of its own.
 */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
public abstract class ChangeLogContract {
    private final List<ChangeLog.Feed> feeds = new ArrayList<>();
    private ActorSystem writingSystem;
    protected ActorSystem followingSystem;
    protected DatabaseStore store;
    protected ChangeLog log;
    protected String type;

    protected abstract Config config();

    /** Returns the configuration of a second store of the same kind. */
    protected abstract Config configOfAnotherStore();

    protected abstract DatabaseStore storeOf(ActorSystem system);

    @BeforeAll
    protected void start() {
        Config config = config();
        writingSystem = PluginFixture.start(config);
        followingSystem = PluginFixture.start(config);
        store = storeOf(writingSystem);
        log = storeOf(followingSystem).changeLog();
    }

    @BeforeEach
    protected void chooseType() {
        type = "T" + UUID.randomUUID().toString().substring(0, 8);
    }

    @AfterEach
    protected void cancelFeeds() {
        feeds.forEach(ChangeLog.Feed::cancel);
        feeds.clear();
    }

    @AfterAll
    protected void stop() {
        PluginFixture.stop(writingSystem);
        PluginFixture.stop(followingSystem);
    }

    @ParameterizedTest
    @EnumSource(IdSource.class)
    protected void reports_the_writes_of_one_type_with_their_versions(IdSource source) {
        Instant start = Instant.now();
        Follower follower = follow(source, begin(source));

        write(source, type + "x|other");
        write(source == IdSource.STATES ? IdSource.JOURNALS : IdSource.STATES, id("other"));
        write(source, id("a"));
        Map<String, Long> written = new HashMap<>();
        for (String name : List.of("a", "a|b", "a\0b", "\uD83D\uDE00")) {
            written.put(name, write(source, id(name)));
        }
        follower.awaitVersions(written);

        assertThat(follower.versions()).isEqualTo(written).containsEntry("a", 2L);
        assertThat(follower.changes).allSatisfy(change -> {
            assertThat(change.isErasure()).isFalse();
            assertThat(change.storedAt())
                    .isBetween(start.minusSeconds(1), Instant.now().plusSeconds(1));
        });
    }

    @ParameterizedTest
    @EnumSource(IdSource.class)
    protected void reports_an_erasure_and_the_next_life(IdSource source) {
        Follower follower = follow(source, begin(source));
        follower.awaitVersions(Map.of("a", write(source, id("a"))));

        long erased = erase(source, id("a"));
        follower.awaitVersions(Map.of("a", erased));
        follower.awaitVersions(Map.of("a", write(source, id("a"))));

        assertThat(follower.changes)
                .allSatisfy(change -> assertThat(change.isErasure()).isEqualTo(change.version() == erased))
                .anyMatch(Change::isErasure);
    }

    @Test
    protected void does_not_take_deleted_events_for_an_erasure() {
        String offset = begin(IdSource.JOURNALS);
        StoreWriter writer = new StoreWriter(store, id("a"));
        writer.write(3);
        writer.deleteTo(3);

        Follower follower = follow(IdSource.JOURNALS, offset);
        follower.awaitVersions(Map.of("a", 3L));

        assertThat(follower.changes).noneMatch(Change::isErasure);
    }

    @ParameterizedTest
    @EnumSource(IdSource.class)
    protected void resumes_from_an_offset_after_pruning_and_beginning_again(IdSource source) {
        Follower first = follow(source, begin(source));
        first.awaitVersions(Map.of("a", write(source, id("a"))));
        first.feed.cancel();
        Map<String, Long> missed = Map.of("a", write(source, id("a")), "b", write(source, id("b")));

        await(log.prune(Set.of(type)));
        begin(source);
        Follower second = follow(source, first.offset);
        second.awaitVersions(missed);

        assertThat(second.versions()).isEqualTo(missed);
    }

    @ParameterizedTest
    @EnumSource(IdSource.class)
    protected void a_write_that_races_with_begin_is_visible_or_reported(IdSource source) {
        Map<String, Long> written = new ConcurrentHashMap<>();
        AtomicInteger count = new AtomicInteger();
        AtomicBoolean isOver = new AtomicBoolean();
        Runnable writing = () -> {
            while (!isOver.get()) {
                String name = "e" + count.incrementAndGet();
                written.put(name, write(source, id(name)));
            }
        };
        List<CompletableFuture<Void>> writers = IntStream.range(0, 3)
                .mapToObj(any -> CompletableFuture.runAsync(writing, task -> new Thread(task).start()))
                .toList();
        String offset;
        Set<String> visible;
        try {
            awaitCount(count, 10);
            offset = begin(source);
            int started = count.get();
            visible = new HashSet<>(written.keySet());
            IntStream.rangeClosed(1, started)
                    .mapToObj(nr -> "e" + nr)
                    .filter(name -> !visible.contains(name) && readVersion(source, name) > 0)
                    .forEach(visible::add);
            awaitCount(count, count.get() + 10);
        } finally {
            isOver.set(true);
        }
        writers.forEach(StoreWriter::await);
        written.keySet().removeAll(visible);
        Follower follower = follow(source, offset);
        follower.awaitVersions(written);

        assertThat(written).isNotEmpty();
        assertThat(follower.versions()).containsAllEntriesOf(written);
    }

    @ParameterizedTest
    @EnumSource(IdSource.class)
    protected void a_backlog_comes_in_large_batches_with_offsets_that_skip_nothing(IdSource source) {
        String offset = begin(source);
        Map<String, Long> written = writeMany(source, ChangeLog.MAX_BATCH_SIZE + 200);

        Follower first = follow(source, offset);
        while (first.changes.isEmpty()) {
            first.readBatch();
        }
        first.feed.cancel();
        Follower rest = follow(source, first.offset);
        rest.changes.addAll(first.changes);
        rest.awaitVersions(written);

        assertThat(rest.batchCount).isLessThan(ChangeLog.MAX_BATCH_SIZE / 4);
    }

    @ParameterizedTest
    @EnumSource(IdSource.class)
    protected void rejects_a_malformed_offset_and_one_of_another_store(IdSource source) {
        ActorSystem other = PluginFixture.start(configOfAnotherStore());
        try {
            CompletableFuture<String> foreign = storeOf(other).changeLog().begin(type, source);
            begin(source);
            write(source, id("a"));

            assertRejected(source, await(foreign));
            assertRejected(source, "nonsense");
        } finally {
            PluginFixture.stop(other);
        }
    }

    @Test
    protected void rejects_the_offsets_of_states_that_were_not_recorded_for_a_while() {
        Follower running = follow(IdSource.STATES, begin(IdSource.STATES));
        running.awaitVersions(Map.of("a", write(IdSource.STATES, id("a"))));

        await(log.prune(Set.of()));
        write(IdSource.STATES, id("unrecorded"));
        assertRejected(IdSource.STATES, running.offset);
        Follower next = follow(IdSource.STATES, begin(IdSource.STATES));
        next.awaitVersions(Map.of("b", write(IdSource.STATES, id("b"))));

        assertRejected(IdSource.STATES, running.offset);
        assertThatThrownBy(() -> running.awaitVersions(Map.of("b", 1L)))
                .hasCauseInstanceOf(InvalidOffsetException.class);
    }

    @ParameterizedTest
    @EnumSource(IdSource.class)
    protected void canceling_ends_a_wait(IdSource source) {
        Follower follower = follow(source, begin(source));
        CompletableFuture<Batch> waiting = follower.feed.next();

        follower.feed.cancel();

        assertThat(waiting).isDone();
        assertThat(follower.feed.next()).isCancelled();
    }

    protected String id(String name) {
        return type + "|" + name;
    }

    protected String begin(IdSource source) {
        return await(log.begin(type, source));
    }

    protected Follower follow(IdSource source, String offset) {
        Follower follower = new Follower(source, offset);
        feeds.add(follower.feed);
        return follower;
    }

    protected void assertRejected(IdSource source, String offset) {
        assertThatThrownBy(follow(source, offset)::readBatch).hasCauseInstanceOf(InvalidOffsetException.class);
    }

    /** Stores one event or state in a new activation, and returns its version. */
    protected long write(IdSource source, String persistenceId) {
        if (source == IdSource.STATES) {
            return await(writeState(persistenceId, "state"));
        }
        StoreWriter writer = new StoreWriter(store, persistenceId);
        writer.write(1);
        return writer.lastSequenceNr();
    }

    protected long erase(IdSource source, String persistenceId) {
        if (source == IdSource.STATES) {
            return await(writeState(persistenceId, null));
        }
        StoreWriter writer = new StoreWriter(store, persistenceId);
        writer.erase();
        assertThat(writer.lastSequenceNr()).isEqualTo(JournalGenerations.SPAN);
        return writer.lastSequenceNr();
    }

    private CompletableFuture<Long> writeState(String persistenceId, Object value) {
        return store.acquireState(persistenceId)
                .thenCompose((AcquiredState held) -> store.writeState(
                                persistenceId, held.fence(), held.revision() + 1, value)
                        .thenApply(stored -> held.revision() + 1));
    }

    private Map<String, Long> writeMany(IdSource source, int changes) {
        if (source == IdSource.JOURNALS) {
            StoreWriter busy = new StoreWriter(store, id("busy"));
            for (int written = 0; written < changes; written += 100) {
                busy.write(100);
            }
            return Map.of("busy", busy.lastSequenceNr(), "last", write(source, id("last")));
        }
        Map<String, Long> written = new HashMap<>();
        for (int from = 0; from < changes; from += 50) {
            Map<String, CompletableFuture<Long>> writes = new HashMap<>();
            IntStream.range(from, from + 50).forEach(nr -> writes.put("e" + nr, writeState(id("e" + nr), "state")));
            writes.forEach((name, write) -> written.put(name, await(write)));
        }
        return written;
    }

    private static void awaitCount(AtomicInteger count, int target) {
        Awaitility.await()
                .atMost(Duration.ofMinutes(1))
                .pollInterval(Duration.ofMillis(5))
                .until(() -> count.get() >= target);
    }

    /** Collects the changes of a feed, and checks that a read returns at least the version of each. */
    protected final class Follower {
        public final ChangeLog.Feed feed;
        public final List<Change> changes = new ArrayList<>();
        public String offset;
        private final IdSource source;
        private int batchCount;

        private Follower(IdSource source, String offset) {
            this.source = source;
            this.offset = offset;
            this.feed = log.follow(type, source, offset);
        }

        public void readBatch() {
            Batch batch = await(feed.next());
            assertThat(batch.changes()).hasSizeLessThanOrEqualTo(ChangeLog.MAX_BATCH_SIZE);
            if (!batch.changes().isEmpty()) {
                Change last = batch.changes().get(batch.changes().size() - 1);
                assertThat(readVersion(source, last.entityId())).isGreaterThanOrEqualTo(last.version());
            }
            changes.addAll(batch.changes());
            offset = batch.offset();
            batchCount++;
        }

        public Map<String, Long> versions() {
            Map<String, Long> versions = new HashMap<>();
            changes.forEach(change -> versions.merge(change.entityId(), change.version(), Math::max));
            return versions;
        }

        public void awaitVersions(Map<String, Long> expected) {
            long deadlineNanos = System.nanoTime() + Duration.ofMinutes(2).toNanos();
            while (!hasReached(expected)) {
                assertThat(System.nanoTime() - deadlineNanos)
                        .as("waiting for %s", expected)
                        .isNegative();
                readBatch();
            }
        }

        private boolean hasReached(Map<String, Long> expected) {
            Map<String, Long> seen = versions();
            return expected.keySet().stream().allMatch(name -> seen.getOrDefault(name, 0L) >= expected.get(name));
        }
    }

    private long readVersion(IdSource source, String name) {
        try (StoreReader reader = storeOf(followingSystem).openReader()) {
            return source == IdSource.STATES
                    ? reader.readStateVersion(id(name)).revision()
                    : reader.readHighestSequenceNr(id(name));
        }
    }
}
