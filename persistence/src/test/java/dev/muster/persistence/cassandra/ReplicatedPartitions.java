package dev.muster.persistence.cassandra;

import static java.util.concurrent.CompletableFuture.completedFuture;
import static java.util.concurrent.CompletableFuture.failedFuture;

import dev.muster.persistence.UnknownOutcomeException;
import dev.muster.persistence.cassandra.PartitionStore.HeadUpdate;
import dev.muster.persistence.cassandra.PartitionStore.PartitionKey;
import dev.muster.persistence.cassandra.PartitionStore.StoredRow;
import dev.muster.persistence.cassandra.PartitionStore.UpdateResult;
import dev.muster.persistence.store.SerializedEvent;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.PriorityQueue;
import java.util.Random;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.LongPredicate;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * A seeded model of three Cassandra replicas, in virtual time.
 *
 * <p>A plain write reaches each replica separately: soon, much later or never. A quorum read asks two replicas at
 * different times, and repairs what it has selected before it returns. Rows are read a few at a time. A conditional update
 * is decided atomically, even after its caller has timed out, and its commit is a plain write. Tombstones are purged once
 * all replicas have them. Any response can be lost, and a frozen process gets its responses when it wakes up.
 */
final class ReplicatedPartitions {
    private static final double TIMEOUT = 25;

    /** A fault in the protocol or in what it assumes, which a test must detect. */
    enum Bug {
        NONE,
        NO_MARK,
        NO_COUNTER,
        COUNTER_RAISED_BEFORE_MARK,
        ROWS_READ_BEFORE_COUNTER_IS_RAISED,
        COUNTER_READ_TOO_EARLY,
        MARK_NOT_READ,
        PARTIAL_WRITE_ADOPTED,
        ONLY_KEYS_READ,
        NO_READ_REPAIR,
        NO_SEALS,
        CONTINUES_AFTER_TIMEOUT,
        CLOSED_TAKEN_FOR_RELEASED
    }

    /** A row whose payload is null exists on a replica only because a read has repaired its key. */
    record Event(StoredRow row, Object payload) {}

    private record RowKey(long sequenceNr, long epoch) {
        static final Comparator<RowKey> ORDER =
                Comparator.comparingLong(RowKey::sequenceNr).thenComparingLong(RowKey::epoch);
    }

    /** The cells of a partition on one replica, or those that a request carries. Each of them only grows. */
    private static final class Cells {
        private int headVersion;
        private Head head = Head.NONE;
        private long mark;
        private long releasedAt;
        private long counter;
        private long tombstone;
        private final NavigableMap<RowKey, Event> rows = new TreeMap<>(RowKey.ORDER);

        void merge(Cells other) {
            if (other.headVersion > headVersion) {
                headVersion = other.headVersion;
                head = other.head;
            }
            if (other.mark > mark) {
                mark = other.mark;
                releasedAt = other.releasedAt;
            }
            counter = Math.max(counter, other.counter);
            tombstone = Math.max(tombstone, other.tombstone);
            other.rows.forEach((key, event) -> rows.merge(key, event, (a, b) -> a.payload() == null ? b : a));
        }

        boolean hasSameContent(Cells other) {
            return headVersion == other.headVersion
                    && mark == other.mark
                    && counter == other.counter
                    && tombstone == other.tombstone
                    && rows.equals(other.rows);
        }
    }

    private record Task(double time, long order, Runnable action) {}

    private final Random random;
    private final Bug bug;
    private final double lossRate;
    private final double slowRate;
    private final PriorityQueue<Task> tasks =
            new PriorityQueue<>(Comparator.comparingDouble(Task::time).thenComparingLong(Task::order));
    private final List<Map<Object, Cells>> replicas = List.of(new HashMap<>(), new HashMap<>(), new HashMap<>());
    private final Map<PartitionKey, Cells> lastCommits = new HashMap<>();
    private double now;
    private long taskCount;
    private boolean isCalm;
    private boolean isUpgraded = true;

    ReplicatedPartitions(Random random, Bug bug) {
        this.random = random;
        this.bug = bug;
        this.lossRate = 0.02 + 0.3 * random.nextDouble() * random.nextDouble();
        this.slowRate = 0.03 + 0.2 * random.nextDouble();
    }

    void schedule(double delay, Runnable action) {
        tasks.add(new Task(now + delay, taskCount++, action));
    }

    void runUntilIdle() {
        for (Task task = tasks.poll(); task != null; task = tasks.poll()) {
            now = task.time();
            task.action().run();
        }
    }

    /** Ends all faults. */
    void calmDown() {
        isCalm = true;
    }

    /** Starts with conditional writes only, and allows provisional ones after a time. */
    void upgradeAfter(double delay) {
        isUpgraded = false;
        schedule(delay, () -> isUpgraded = true);
    }

    private double latency() {
        double scale = isCalm || random.nextDouble() > slowRate ? 1 : random.nextInt(10) > 0 ? 12 : 120;
        return scale * random.nextDouble();
    }

    private Cells at(int replica, Object key) {
        return replicas.get(replica).computeIfAbsent(key, absent -> new Cells());
    }

    private void replicate(Object key, Cells cells, Runnable onQuorum) {
        AtomicInteger acknowledgments = new AtomicInteger();
        for (int index = 0; index < 3; index++) {
            int replica = index;
            boolean isLost = !isCalm && random.nextDouble() < lossRate;
            if (!isLost || random.nextBoolean()) {
                schedule(isLost ? 300 * random.nextDouble() : latency(), () -> {
                    at(replica, key).merge(cells);
                    if (!isLost && acknowledgments.incrementAndGet() == 2) {
                        onQuorum.run();
                    }
                });
            }
        }
    }

    private void readAtQuorum(Object key, Function<Cells, Cells> select, Consumer<Cells> reply) {
        int skipped = random.nextInt(3);
        Map<Integer, Cells> responses = new TreeMap<>();
        for (int replica : List.of((skipped + 1) % 3, (skipped + 2) % 3)) {
            schedule(latency(), () -> {
                responses.put(replica, select.apply(at(replica, key)));
                if (responses.size() == 2) {
                    repair(key, responses, reply);
                }
            });
        }
    }

    private void repair(Object key, Map<Integer, Cells> responses, Consumer<Cells> reply) {
        Cells merged = new Cells();
        responses.values().forEach(merged::merge);
        responses.values().removeIf(cells -> bug == Bug.NO_READ_REPAIR || cells.hasSameContent(merged));
        if (responses.isEmpty()) {
            reply.accept(merged);
        }
        for (int replica : List.copyOf(responses.keySet())) {
            schedule(latency(), () -> {
                at(replica, key).merge(merged);
                responses.remove(replica);
                if (responses.isEmpty()) {
                    reply.accept(merged);
                }
            });
        }
    }

    /** Every Paxos round first leaves the previous commit on a quorum. */
    private Cells completeLastCommit(PartitionKey partition) {
        Cells commit = lastCommits.getOrDefault(partition, new Cells());
        int skipped = random.nextInt(3);
        at((skipped + 1) % 3, partition).merge(commit);
        at((skipped + 2) % 3, partition).merge(commit);
        return commit;
    }

    private void purgeTombstones(PartitionKey partition) {
        long tombstone = at(0, partition).tombstone;
        if (at(1, partition).tombstone == tombstone && at(2, partition).tombstone == tombstone) {
            for (int replica = 0; replica < 3; replica++) {
                at(replica, partition).rows.keySet().removeIf(key -> key.sequenceNr() <= tombstone);
                at(replica, partition).tombstone = 0;
            }
        }
    }

    private static Cells cellsOf(Consumer<Cells> content) {
        Cells cells = new Cells();
        content.accept(cells);
        return cells;
    }

    private Cells rowsOf(List<SerializedEvent> events, long epoch, boolean isProvisional) {
        Cells cells = new Cells();
        for (SerializedEvent event : events) {
            long number = event.sequenceNr();
            boolean isAlone = bug == Bug.PARTIAL_WRITE_ADOPTED;
            long first = isAlone ? number : events.get(0).sequenceNr();
            long last = isAlone ? number : events.get(events.size() - 1).sequenceNr();
            StoredRow row = new StoredRow(number, epoch, isProvisional ? first : 0, isProvisional ? last : 0);
            cells.rows.put(
                    new RowKey(number, epoch), new Event(row, event.event().payload()));
        }
        return cells;
    }

    /** The access of one process to the store. */
    final class Client implements PartitionStore {
        private final TakeoverCounter takeovers;
        private double frozenUntil;
        private long previousCount;

        Client(int number) {
            UUID writer = new UUID(0, number);
            this.takeovers = new TakeoverCounter(
                    writer,
                    () -> readTakeovers(writer).thenApply(count -> {
                        long reported = bug == Bug.COUNTER_READ_TOO_EARLY ? previousCount : count;
                        previousCount = count;
                        return reported;
                    }),
                    () -> {});
        }

        UUID writer() {
            return takeovers.writer();
        }

        void freeze(double duration) {
            frozenUntil = now + duration;
        }

        CompletableFuture<Boolean> pause(double maxDuration) {
            CompletableFuture<Boolean> ended = new CompletableFuture<>();
            schedule(maxDuration * random.nextDouble(), () -> whenAwake(() -> ended.complete(true)));
            return ended;
        }

        private void whenAwake(Runnable action) {
            if (now < frozenUntil) {
                schedule(frozenUntil - now + random.nextDouble(), () -> whenAwake(action));
            } else {
                action.run();
            }
        }

        private <T> CompletableFuture<T> request(Consumer<Consumer<T>> serve) {
            CompletableFuture<T> result = new CompletableFuture<>();
            if (!isCalm) {
                schedule(TIMEOUT, () -> whenAwake(() -> result.completeExceptionally(timeout())));
            }
            double responseDelay = random.nextDouble() * (!isCalm && random.nextInt(20) == 0 ? 20 : 0.3);
            schedule(
                    latency() / 3,
                    () -> whenAwake(() -> serve.accept(
                            value -> schedule(responseDelay, () -> whenAwake(() -> result.complete(value))))));
            return result;
        }

        private static UnknownOutcomeException timeout() {
            return Timeouts.ANY;
        }

        private CompletableFuture<Boolean> write(Object key, Cells cells) {
            return request(reply -> replicate(key, cells, () -> reply.accept(true)));
        }

        private CompletableFuture<Cells> read(Object key, Function<Cells, Cells> select) {
            return request(reply -> readAtQuorum(key, select, reply));
        }

        @Override
        public CompletableFuture<Head> readHead(PartitionKey partition) {
            return read(
                            partition,
                            stored -> cellsOf(statics -> {
                                statics.headVersion = stored.headVersion;
                                statics.head = stored.head;
                                statics.mark = stored.mark;
                                statics.releasedAt = stored.releasedAt;
                            }))
                    .thenApply(this::headOf);
        }

        private Head headOf(Cells cells) {
            if (cells.head.equals(Head.NONE) || bug == Bug.MARK_NOT_READ) {
                return cells.head;
            }
            Head head = CassandraEventTable.withMark(cells.head, cells.mark, cells.releasedAt);
            return bug == Bug.CLOSED_TAKEN_FOR_RELEASED && head.state() == Head.EpochState.CLOSED
                    ? head.withState(Head.EpochState.RELEASED, 0)
                    : head;
        }

        @Override
        public CompletableFuture<Head> readHeadSerially(PartitionKey partition) {
            return this.<Cells>request(reply -> schedule(latency(), () -> reply.accept(completeLastCommit(partition))))
                    .thenCompose(completed -> readHead(partition));
        }

        @Override
        public CompletableFuture<Tail> readFirstPresent(String persistenceId, List<Long> partitionNrs) {
            if (partitionNrs.isEmpty()) {
                return completedFuture(Tail.NEW);
            }
            return readHead(new PartitionKey(persistenceId, partitionNrs.get(0)))
                    .thenCompose(head -> head.equals(Head.NONE)
                            ? readFirstPresent(persistenceId, partitionNrs.subList(1, partitionNrs.size()))
                            : completedFuture(Tail.of(partitionNrs.get(0), head)));
        }

        @Override
        public CompletableFuture<UpdateResult> compareAndSet(HeadUpdate update) {
            return this.<UpdateResult>request(reply -> schedule(latency(), () -> decide(update, reply)))
                    .exceptionally(failure -> UpdateResult.unknownOutcome(timeout()));
        }

        private void decide(HeadUpdate update, Consumer<UpdateResult> reply) {
            Cells previous = completeLastCommit(update.partition());
            if (!previous.head.matches(update.before())) {
                reply.accept(UpdateResult.rejected(previous.head));
                return;
            }
            Head after = update.after();
            Cells commit = rowsOf(update.events(), after.epoch(), false);
            commit.headVersion = previous.headVersion + 1;
            commit.head = new Head(
                    after.epoch(),
                    after.highestSequenceNr(),
                    after.openedAt(),
                    after.deletedTo(),
                    after.writer(),
                    after.seals(),
                    Head.EpochState.OPEN,
                    0);
            lastCommits.put(update.partition(), commit);
            replicate(update.partition(), commit, () -> reply.accept(UpdateResult.applied(update)));
        }

        @Override
        public CompletableFuture<Optional<TakeoverCounter>> ownTakeovers() {
            return completedFuture(isUpgraded ? Optional.of(takeovers) : Optional.empty());
        }

        @Override
        public CompletableFuture<Boolean> insertProvisionalOrFail(
                PartitionKey partition, long epoch, List<SerializedEvent> events) {
            return write(partition, rowsOf(events, epoch, true))
                    .exceptionallyCompose(failure -> failedFuture(
                            bug == Bug.CONTINUES_AFTER_TIMEOUT ? new IllegalStateException("not sent") : failure));
        }

        @Override
        public CompletableFuture<?> markClosed(PartitionKey partition, long epoch) {
            Cells mark = cellsOf(cells -> cells.mark = bug == Bug.NO_MARK ? 0 : CassandraEventTable.closedMark(epoch));
            if (bug == Bug.COUNTER_RAISED_BEFORE_MARK) {
                schedule(10, () -> replicate(partition, mark, () -> {}));
                return completedFuture(true);
            }
            return write(partition, mark);
        }

        @Override
        public CompletableFuture<?> markReleased(PartitionKey partition, long epoch, long lastSequenceNr) {
            return write(partition, cellsOf(cells -> {
                cells.mark = CassandraEventTable.releasedMark(epoch);
                cells.releasedAt = lastSequenceNr;
            }));
        }

        @Override
        public CompletableFuture<Long> readTakeovers(UUID writer) {
            return read(writer, stored -> cellsOf(cells -> cells.counter = stored.counter))
                    .thenApply(cells -> cells.counter);
        }

        @Override
        public CompletableFuture<?> raiseTakeovers(UUID writer, long count) {
            Cells counter = cellsOf(cells -> cells.counter = bug == Bug.NO_COUNTER ? 0 : count);
            if (bug == Bug.ROWS_READ_BEFORE_COUNTER_IS_RAISED) {
                schedule(10, () -> replicate(writer, counter, () -> {}));
                return completedFuture(true);
            }
            return write(writer, counter);
        }

        @Override
        public CompletableFuture<Boolean> containsEvent(PartitionKey partition, long sequenceNr, long epoch) {
            return readHeadSerially(partition)
                    .thenCompose(head -> readPage(partition, number -> number == sequenceNr, false))
                    .thenApply(events ->
                            events.stream().anyMatch(event -> event.row().epoch() == epoch));
        }

        @Override
        public CompletableFuture<?> readRowsDescending(
                PartitionKey partition, long above, Predicate<StoredRow> needsMore) {
            long top = above;
            for (int replica = 0; replica < 3; replica++) {
                NavigableMap<RowKey, Event> rows = at(replica, partition).rows;
                top = Math.max(top, rows.isEmpty() ? 0 : rows.lastKey().sequenceNr());
            }
            return readDescending(partition, above, Long.MAX_VALUE, top - random.nextInt(3), needsMore);
        }

        private CompletableFuture<Boolean> readDescending(
                PartitionKey partition, long above, long upTo, long pageStart, Predicate<StoredRow> needsMore) {
            long from = Math.max(above + 1, pageStart);
            return readPage(partition, number -> number >= from && number <= upTo, bug != Bug.ONLY_KEYS_READ)
                    .thenCompose(events -> {
                        for (int index = events.size() - 1; index >= 0; index--) {
                            if (!needsMore.test(events.get(index).row())) {
                                return completedFuture(true);
                            }
                        }
                        return from == above + 1
                                ? completedFuture(true)
                                : readDescending(partition, above, from - 1, from - 1 - random.nextInt(4), needsMore);
                    });
        }

        /** Returns the events of an inclusive range that are final, as a replay selects them. */
        CompletableFuture<List<Event>> readFinalEvents(String persistenceId, Tail partition, long from, long to) {
            PartitionKey key = new PartitionKey(persistenceId, partition.partitionNr());
            long split = Math.min(to, from + random.nextInt(4));
            return readPage(key, number -> number >= from && number <= split, true)
                    .thenCompose(first -> readPage(key, number -> number > split && number <= to, true)
                            .thenApply(second -> Stream.concat(first.stream(), second.stream())
                                    .filter(event -> bug == Bug.NO_SEALS
                                            ? event.row().sequenceNr() <= partition.highestSequenceNr()
                                            : partition.isFinal(event.row()))
                                    .toList()));
        }

        private CompletableFuture<List<Event>> readPage(
                PartitionKey partition, LongPredicate range, boolean hasPayloads) {
            return read(
                            partition,
                            stored -> cellsOf(page -> {
                                page.tombstone = stored.tombstone;
                                stored.rows.forEach((key, event) -> {
                                    if (range.test(key.sequenceNr())) {
                                        page.rows.put(key, hasPayloads ? event : new Event(event.row(), null));
                                    }
                                });
                            }))
                    .thenApply(page -> page.rows.values().stream()
                            .filter(event -> event.row().sequenceNr() > page.tombstone
                                    && (!hasPayloads || event.payload() != null))
                            .toList());
        }

        @Override
        public CompletableFuture<Boolean> deleteRowsOrFail(PartitionKey partition, long toSequenceNr) {
            // The grace period outlasts every request of a process that is not frozen.
            schedule(150 + 100 * random.nextDouble(), () -> purgeTombstones(partition));
            return write(partition, cellsOf(cells -> cells.tombstone = toSequenceNr));
        }
    }

    /** Saves a stack trace for each of the many timeouts. */
    private static final class Timeouts {
        @SuppressWarnings("StaticAssignmentOfThrowable")
        static final UnknownOutcomeException ANY =
                new UnknownOutcomeException("a request", new IllegalStateException());
    }
}
