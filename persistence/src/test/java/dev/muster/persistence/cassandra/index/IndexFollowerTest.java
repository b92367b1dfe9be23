package dev.muster.persistence.cassandra.index;

import static java.util.concurrent.CompletableFuture.completedFuture;
import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.random.RandomGenerator;
import org.junit.jupiter.api.Test;

class IndexFollowerTest {
    private static final Duration WRITING = Duration.ofSeconds(12);
    private static final Duration END = Duration.ofSeconds(50);
    private static final Duration SLOW = Duration.ofMillis(400);
    private static final Duration QUICK = Duration.ofMillis(10);

    @Test
    void no_entry_is_missed_despite_clock_skew_and_changes_of_owner() {
        for (int seed = 0; seed < 200; seed++) {
            Run run = new Run(seed, seed % 2 == 0 ? SLOW : QUICK, Duration.ofHours(2));

            run.toItsEnd();

            assertThat(run.entity.acknowledged).as("seed %d", seed).isPositive();
            for (Reader reader : run.readers) {
                assertThat(reader.lastGiven)
                        .as("seed %d, last event of %d acknowledged", seed, run.entity.acknowledged)
                        .isGreaterThanOrEqualTo(run.entity.acknowledged);
                assertThat(reader.missed).as("seed %d", seed).isEmpty();
            }
        }
    }

    @Test
    void an_acknowledged_write_is_read_within_two_seconds() {
        for (int seed = 0; seed < 100; seed++) {
            Run run = new Run(seed, QUICK, Duration.ZERO);

            run.toItsEnd();

            assertThat(run.readers.get(0).longest).as("seed %d", seed).isLessThan(Duration.ofSeconds(2));
        }
    }

    @Test
    void sixteen_idle_readers_send_fewer_than_two_requests_a_second() {
        SimulatedIndex index = new SimulatedIndex(new Random(1), QUICK);
        IndexFollower follower = new IndexFollower(index, index.clock(Duration.ZERO), "Type", Duration.ofMinutes(1));
        for (int reader = 0; reader < 16; reader++) {
            follow(follower, SimulatedIndex.FIRST_SECOND, new ArrayList<>());
        }

        runUntil(index, Duration.ofMinutes(10));

        assertThat(index.requests()).isBetween(600, 2 * 600);
    }

    @Test
    void entries_arrive_after_seconds_two_days_ahead_were_closed_and_real_time_catches_up() {
        SimulatedIndex index = new SimulatedIndex(new Random(1), QUICK);
        AsyncClock clock = index.clock(Duration.ZERO);
        IndexWriter writer = new IndexWriter(index, clock);
        List<Long> seen = new ArrayList<>();
        follow(new IndexFollower(index, clock, "Type", Duration.ofMinutes(1)), SimulatedIndex.FIRST_SECOND, seen);
        runUntil(index, Duration.ofSeconds(5));
        long farAhead = clock.millis() / 1000 + Duration.ofDays(2).toSeconds();
        var unused = index.closeSecondsUpToOrFail("Type", farAhead);

        List<Long> listed = new ArrayList<>();
        for (int second = 6; second < 106; second++) {
            runUntil(index, Duration.ofSeconds(second));
            CompletableFuture<IndexEntry> entry = writer.indexBeforeWrite(new WriteClock("Type|" + second), 1, 1, 1);
            runUntil(index, Duration.ofSeconds(second).plusMillis(900));
            listed.add(entry.join().second());
        }
        runUntil(index, Duration.ofSeconds(110));

        assertThat(listed).allMatch(second -> second > farAhead);
        assertThat(seen).containsAll(listed);
        assertThat(index.lastClosed() - farAhead).isLessThan(60);
    }

    @Test
    void real_time_catches_up_with_future_seconds_however_many_nodes_read() {
        SimulatedIndex index = new SimulatedIndex(new Random(1), QUICK);
        AsyncClock clock = index.clock(Duration.ZERO);
        IndexWriter writer = new IndexWriter(index, clock);
        long ahead = clock.millis() / 1000 + Duration.ofHours(1).toSeconds();
        var unused = index.closeSecondsUpToOrFail("Type", ahead);
        List<List<Long>> seenByNode = new ArrayList<>();
        for (int node = 0; node < 6; node++) {
            runUntil(index, Duration.ofSeconds(node + 1));
            List<Long> seen = new ArrayList<>();
            seenByNode.add(seen);
            AsyncClock nodeClock = index.clock(Duration.ofMillis(node * 80L));
            follow(
                    new IndexFollower(index, nodeClock, "Type", Duration.ofMinutes(1)),
                    SimulatedIndex.FIRST_SECOND,
                    seen);
        }

        List<CompletableFuture<IndexEntry>> entries = new ArrayList<>();
        for (long millis = 10_000; millis < 110_000; millis += 100) {
            runUntil(index, Duration.ofMillis(millis));
            entries.add(writer.indexBeforeWrite(new WriteClock("Type|" + millis), 1, 1, 1));
        }
        runUntil(index, Duration.ofMinutes(2));

        List<Long> listed = entries.stream().map(entry -> entry.join().second()).toList();
        assertThat(seenByNode).allSatisfy(seen -> assertThat(seen).containsAll(listed));
        assertThat(index.lastClosed() - ahead).isLessThan(70);
    }

    private static void follow(IndexFollower follower, long from, List<Long> seen) {
        var unused = follower.nextReadableSeconds(from).thenAccept(found -> {
            seen.addAll(found.nonEmpty());
            follow(follower, found.next(), seen);
        });
    }

    private static void runUntil(SimulatedIndex index, Duration end) {
        while (index.step(end)) {
            // Each step runs one scheduled action.
        }
    }

    /** One simulation in which nodes take over an entity from each other while readers follow its type. */
    private static final class Run {
        private final SimulatedIndex index;
        private final RandomGenerator random;
        private final Entity entity = new Entity();
        private final List<Owner> owners = new ArrayList<>();
        private final List<Reader> readers = new ArrayList<>();

        Run(int seed, Duration slowest, Duration wrong) {
            random = new Random(seed);
            index = new SimulatedIndex(random, slowest);
            for (int node = 0; node < 3; node++) {
                owners.add(new Owner(this, clock(wrong)));
            }
            for (int reader = 0; reader < 2; reader++) {
                Reader next = new Reader(this, clock(wrong));
                readers.add(next);
                index.later(reader == 0 ? Duration.ZERO : WRITING, next::start);
            }
            takeOver();
        }

        void toItsEnd() {
            while (index.step(END)) {
                // Each step runs one scheduled action.
            }
        }

        private AsyncClock clock(Duration wrong) {
            return index.clock(Duration.ofMillis(random.nextLong(-wrong.toMillis(), wrong.toMillis() + 1)));
        }

        private void takeOver() {
            if (index.now().compareTo(WRITING) < 0) {
                owners.get(random.nextInt(owners.size())).recover();
                index.later(Duration.ofSeconds(5), this::takeOver);
            }
        }
    }

    /** The stored state of an entity, with the epoch that fences its writes. */
    private static final class Entity {
        private final List<Long> storedMillis = new ArrayList<>();
        private final Map<Long, Duration> acknowledgedAt = new HashMap<>();
        private long epoch;
        private long acknowledged;
    }

    /** One node that owns the entity from time to time. */
    private static final class Owner {
        private final Run run;
        private final AsyncClock clock;
        private final IndexWriter indexWriter;

        Owner(Run run, AsyncClock clock) {
            this.run = run;
            this.clock = clock;
            this.indexWriter = new IndexWriter(run.index, clock);
        }

        void recover() {
            Entity entity = run.entity;
            entity.epoch++;
            long epoch = entity.epoch;
            WriteClock writeClock = new WriteClock("Type|a");
            int last = entity.storedMillis.size();
            if (last == 0) {
                write(writeClock, epoch);
            } else {
                writeClock.advanceTo(entity.storedMillis.get(last - 1));
                var unused = indexWriter
                        .reindex(writeClock, last, last, entity.storedMillis.get(last - 1))
                        .thenAccept(told -> write(writeClock, epoch));
            }
        }

        private void write(WriteClock writeClock, long epoch) {
            Entity entity = run.entity;
            if (entity.epoch != epoch || run.index.now().compareTo(WRITING) > 0) {
                return;
            }
            long next = entity.storedMillis.size() + 1L;
            long millis = writeClock.nextMillis(clock.millis());
            CompletableFuture<IndexEntry> written = indexWriter
                    .indexBeforeWrite(writeClock, next, next, epoch)
                    .thenCompose(entry -> run.index
                            .request(() -> entity.epoch == epoch && entity.storedMillis.add(millis))
                            .thenCompose(stored -> stored
                                    ? indexWriter.reindexIfClosedDuringWrite(writeClock, entry)
                                    : CompletableFuture.failedFuture(new IllegalStateException("refused"))));
            var unused = written.thenAccept(stored -> {
                entity.acknowledged = Math.max(entity.acknowledged, next);
                entity.acknowledgedAt.put(next, run.index.now());
                run.index.later(Duration.ofMillis(run.random.nextInt(2) * 300L), () -> write(writeClock, epoch));
            });
        }
    }

    /** Does not wait for announced writes, like a view that starts after the announcement, so it depends on the confirmation. */
    private static final class Reader {
        private final Run run;
        private final IndexFollower follower;
        private final List<Long> missed = new ArrayList<>();
        private Duration longest = Duration.ZERO;
        private long lastGiven;

        Reader(Run run, AsyncClock clock) {
            this.run = run;
            this.follower = new IndexFollower(run.index, clock, "Type", Duration.ofMinutes(1));
        }

        void start() {
            next(SimulatedIndex.FIRST_SECOND);
        }

        private void next(long from) {
            var unused = follower.nextReadableSeconds(from).thenAccept(found -> {
                CompletableFuture<List<IndexEntry>> all = completedFuture(new ArrayList<>());
                for (long second : found.nonEmpty()) {
                    all = all.thenCombine(run.index.entries(second), (into, entries) -> {
                        into.addAll(entries);
                        return into;
                    });
                }
                var unusedToo = all.thenAccept(entries -> read(entries, 0, found.next()));
            });
        }

        private void read(List<IndexEntry> told, int index, long then) {
            if (index == told.size()) {
                next(then);
                return;
            }
            IndexEntry events = told.get(index);
            var unused = run.index.request(() -> run.entity.storedMillis.size()).thenAccept(stored -> {
                for (long event = events.firstSequenceNr();
                        event <= Math.min(events.lastSequenceNr(), stored);
                        event++) {
                    give(event);
                }
                read(told, index + 1, then);
            });
        }

        private void give(long event) {
            if (event <= lastGiven) {
                return;
            }
            for (long between = lastGiven + 1; between < event; between++) {
                missed.add(between);
            }
            lastGiven = event;
            Duration now = run.index.now();
            Duration late = now.minus(run.entity.acknowledgedAt.getOrDefault(event, now));
            longest = late.compareTo(longest) > 0 ? late : longest;
        }
    }
}
