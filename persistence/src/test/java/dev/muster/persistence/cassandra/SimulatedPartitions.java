package dev.muster.persistence.cassandra;

import static java.util.concurrent.CompletableFuture.completedFuture;

import dev.muster.persistence.UnknownOutcomeException;
import dev.muster.persistence.store.SerializedEvent;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.random.RandomGenerator;

/**
 * A single-threaded, seeded model of Cassandra partitions with worst-case behavior. Requests are reordered. A
 * conditional update may time out: its writer gets an unknown outcome, and the update is applied immediately, much
 * later or never, provided that its condition still holds. An update that timed out but was applied is visible to only
 * some non-serial reads, until the next conditional request to the partition commits it.
 */
final class SimulatedPartitions implements PartitionStore {
    private final RandomGenerator random;
    private int cutShortPercent;
    private final List<Runnable> pending = new ArrayList<>();
    private final Map<Long, Stored> partitions = new TreeMap<>();

    private int requests;
    private int counterLosses;
    private boolean isErasingFailing;
    private final Map<UUID, Long> takeovers = new HashMap<>();
    private Optional<TakeoverCounter> ownTakeovers = Optional.empty();

    /** An event stored in a partition. */
    record Entry(long sequenceNr, long epoch, Object payload, long writeFirst, long writeLast) {
        StoredRow row() {
            return new StoredRow(sequenceNr, epoch, writeFirst, writeLast);
        }
    }

    private record State(Head head, List<Entry> entries) {}

    /** The applied state of a partition, and the committed state that even a stale read returns. */
    private static final class Stored {
        private State made = new State(Head.NONE, List.of());
        private State shown = made;
        private long erasedTo;
        private long mark;
        private long releasedAt;
    }

    SimulatedPartitions(RandomGenerator random, int cutShortPercent) {
        this.random = random;
        this.cutShortPercent = cutShortPercent;
    }

    /** Runs one randomly chosen pending action. Returns false if there is none. */
    boolean step() {
        if (pending.isEmpty()) {
            return false;
        }
        pending.remove(random.nextInt(pending.size())).run();
        return true;
    }

    /** Returns the number of requests so far, excluding those that timed out. */
    int requests() {
        return requests;
    }

    /** Sets the share of conditional updates that time out from now on. */
    void cutShort(int percent) {
        cutShortPercent = percent;
    }

    /** Lets the following recoveries write provisional rows. {@link ReplicatedPartitions} models their faults. */
    void upgrade() {
        UUID writer = new UUID(0, 1);
        ownTakeovers = Optional.of(new TakeoverCounter(writer, () -> readTakeovers(writer), () -> counterLosses++));
    }

    /** Adds an event without touching the head, as earlier releases could. */
    void addUnfenced(long partitionNr, long epoch, SerializedEvent event) {
        Stored stored = at(new PartitionKey("", partitionNr));
        stored.made = new State(stored.made.head(), with(stored.made.entries(), epoch, List.of(event), false));
        completed(stored);
    }

    void lose(long partitionNr) {
        partitions.remove(partitionNr);
    }

    /** Resets the takeover counters, as if the store had lost their rows. */
    void loseTakeovers() {
        takeovers.clear();
    }

    /** Returns how often a counter was reported to have gone backward. */
    int counterLosses() {
        return counterLosses;
    }

    void failErasing(boolean isFailing) {
        isErasingFailing = isFailing;
    }

    /** Returns the sequence numbers of all rows that no tombstone covers. */
    List<Long> liveRows() {
        return partitions.values().stream()
                .flatMap(stored -> stored.made.entries().stream()
                        .map(Entry::sequenceNr)
                        .filter(number -> number > stored.erasedTo))
                .toList();
    }

    /** Schedules an action for one of the following steps. */
    void later(Runnable something) {
        pending.add(something);
    }

    /**
     * Returns the events in a range of partitions as a non-serial read sees them. Erased events are included, so that
     * complete histories can be compared.
     */
    List<Entry> events(long firstNumber, long lastNumber) {
        List<Entry> events = new ArrayList<>();
        partitions.forEach((number, stored) -> {
            if (number >= firstNumber && number <= lastNumber) {
                events.addAll(plain(stored).entries());
            }
        });
        return events;
    }

    @Override
    public CompletableFuture<Head> readHead(PartitionKey partition) {
        return eventually(() -> withMark(partition, plain(at(partition)).head()));
    }

    @Override
    public CompletableFuture<Head> readHeadSerially(PartitionKey partition) {
        return eventually(() -> withMark(partition, completed(at(partition)).head()));
    }

    @Override
    public CompletableFuture<UpdateResult> compareAndSet(HeadUpdate update) {
        if (random.nextInt(100) >= cutShortPercent) {
            return eventually(() -> {
                boolean isMade = make(update);
                Head now = completed(at(update.partition())).head();
                return isMade ? UpdateResult.applied(update) : UpdateResult.rejected(now);
            });
        }
        if (random.nextInt(3) > 0) {
            later(() -> delay(() -> make(update)));
        }
        CompletableFuture<UpdateResult> unheard = new CompletableFuture<>();
        later(() -> delay(() -> unheard.complete(UpdateResult.unknownOutcome(
                new UnknownOutcomeException("a change", new IllegalStateException("cut short"))))));
        return unheard;
    }

    @Override
    public CompletableFuture<Optional<TakeoverCounter>> ownTakeovers() {
        return completedFuture(ownTakeovers);
    }

    @Override
    public CompletableFuture<Boolean> insertProvisionalOrFail(
            PartitionKey partition, long epoch, List<SerializedEvent> events) {
        return eventually(() -> {
            Stored stored = at(partition);
            stored.made = new State(stored.made.head(), with(stored.made.entries(), epoch, events, true));
            completed(stored);
            return true;
        });
    }

    @Override
    public CompletableFuture<?> markClosed(PartitionKey partition, long epoch) {
        return eventually(
                () -> at(partition).mark = Math.max(at(partition).mark, CassandraEventTable.closedMark(epoch)));
    }

    @Override
    public CompletableFuture<?> markReleased(PartitionKey partition, long epoch, long lastSequenceNr) {
        return eventually(() -> {
            Stored stored = at(partition);
            if (stored.mark < CassandraEventTable.releasedMark(epoch)) {
                stored.mark = CassandraEventTable.releasedMark(epoch);
                stored.releasedAt = lastSequenceNr;
            }
            return true;
        });
    }

    @Override
    public CompletableFuture<Long> readTakeovers(UUID writer) {
        return eventually(() -> takeovers.getOrDefault(writer, 0L));
    }

    @Override
    public CompletableFuture<?> raiseTakeovers(UUID writer, long count) {
        return eventually(() -> takeovers.merge(writer, count, Math::max));
    }

    private Head withMark(PartitionKey partition, Head head) {
        return head.equals(Head.NONE)
                ? head
                : CassandraEventTable.withMark(head, at(partition).mark, at(partition).releasedAt);
    }

    @Override
    public CompletableFuture<Boolean> containsEvent(PartitionKey partition, long sequenceNr, long epoch) {
        return eventually(() -> completed(at(partition)).entries().stream()
                .anyMatch(entry -> entry.sequenceNr() == sequenceNr && entry.epoch() == epoch));
    }

    @Override
    public CompletableFuture<?> readRowsDescending(PartitionKey partition, long above, Predicate<StoredRow> needsMore) {
        return eventually(() -> plain(at(partition)).entries().stream()
                .filter(entry -> entry.sequenceNr() > Math.max(above, at(partition).erasedTo))
                .sorted(Comparator.comparingLong(Entry::sequenceNr).reversed())
                .map(Entry::row)
                .allMatch(needsMore));
    }

    @Override
    public CompletableFuture<Tail> readFirstPresent(String persistenceId, List<Long> partitionNrs) {
        return eventually(() -> partitionNrs.stream()
                .map(number -> Tail.of(
                        number,
                        plain(at(new PartitionKey(persistenceId, number))).head()))
                .filter(found -> !found.head().equals(Head.NONE))
                .findFirst()
                .orElse(Tail.NEW));
    }

    @Override
    public CompletableFuture<Boolean> deleteRowsOrFail(PartitionKey partition, long toSequenceNr) {
        if (isErasingFailing) {
            return CompletableFuture.failedFuture(new IllegalStateException("unavailable"));
        }
        return eventually(() -> {
            Stored stored = at(partition);
            stored.erasedTo = Math.max(stored.erasedTo, toSequenceNr);
            return true;
        });
    }

    private void delay(Runnable something) {
        if (random.nextInt(4) == 0) {
            something.run();
        } else {
            later(() -> delay(something));
        }
    }

    /** Runs a request in one of the following steps, and delivers its result in a later one. */
    <T> CompletableFuture<T> eventually(Supplier<T> request) {
        requests++;
        CompletableFuture<T> answer = new CompletableFuture<>();
        later(() -> {
            T result = request.get();
            later(() -> answer.complete(result));
        });
        return answer;
    }

    private boolean make(HeadUpdate update) {
        Stored stored = at(update.partition());
        completed(stored);
        if (!stored.made.head().matches(update.before())) {
            return false;
        }
        stored.made = new State(
                update.after(), with(stored.made.entries(), update.after().epoch(), update.events(), false));
        return true;
    }

    private State plain(Stored stored) {
        return random.nextBoolean() ? stored.made : stored.shown;
    }

    private static State completed(Stored stored) {
        stored.shown = stored.made;
        return stored.made;
    }

    private Stored at(PartitionKey partition) {
        return partitions.computeIfAbsent(partition.partitionNr(), number -> new Stored());
    }

    private static List<Entry> with(
            List<Entry> entries, long epoch, List<SerializedEvent> events, boolean isProvisional) {
        long first = isProvisional ? events.get(0).sequenceNr() : 0;
        long last = isProvisional ? events.get(events.size() - 1).sequenceNr() : 0;
        List<Entry> all = new ArrayList<>(entries);
        events.forEach(event ->
                all.add(new Entry(event.sequenceNr(), epoch, event.event().payload(), first, last)));
        return List.copyOf(all);
    }
}
