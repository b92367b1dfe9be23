package dev.muster.persistence.cassandra.index;

import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.PriorityQueue;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import java.util.random.RandomGenerator;

/** The event index of one type in virtual time, in one thread and by a seed: each request takes a while on its way and back. */
final class SimulatedIndex implements EventIndex {
    /** When the tables were made: before any clock began. */
    static final long FIRST_SECOND = 1_800_000_000L;

    private static final long BEGIN_MILLIS = (FIRST_SECOND + Duration.ofHours(3).toSeconds()) * 1000;

    private final RandomGenerator random;
    private final Duration slowest;
    private final PriorityQueue<Planned> planned =
            new PriorityQueue<>(Comparator.comparing(Planned::atNanos).thenComparing(Planned::number));
    private final TreeMap<Long, List<IndexEntry>> seconds = new TreeMap<>();
    private long closed = FIRST_SECOND - 1;
    private long nowNanos;
    private long number;
    private int requests;

    private record Planned(long atNanos, long number, Runnable something) {}

    /** @param slowest how long a request takes at most, and its answer again */
    SimulatedIndex(RandomGenerator random, Duration slowest) {
        this.random = random;
        this.slowest = slowest;
    }

    /** Does what comes next, if that is before the end. */
    boolean step(Duration end) {
        Planned next = planned.peek();
        if (next == null || next.atNanos() > end.toNanos()) {
            return false;
        }
        planned.remove();
        nowNanos = next.atNanos();
        next.something().run();
        return true;
    }

    Duration now() {
        return Duration.ofNanos(nowNanos);
    }

    /** Lets something happen after a while. */
    void later(Duration most, Runnable something) {
        at(nowNanos + random.nextLong(most.toNanos() + 1), something);
    }

    /** Does something there, and gives its result back. */
    <T> CompletableFuture<T> request(Supplier<T> request) {
        requests++;
        CompletableFuture<T> answer = new CompletableFuture<>();
        later(slowest, () -> {
            T result = request.get();
            later(slowest, () -> answer.complete(result));
        });
        return answer;
    }

    /** The clock of a node that is ahead of the right time, or behind it. */
    AsyncClock clock(Duration ahead) {
        return new AsyncClock() {
            @Override
            public long millis() {
                return BEGIN_MILLIS + now().plus(ahead).toMillis();
            }

            @Override
            public long nanos() {
                return nowNanos + ahead.toNanos() * 7;
            }

            @Override
            public CompletableFuture<Boolean> completeAfter(Duration delay) {
                CompletableFuture<Boolean> done = new CompletableFuture<>();
                at(nowNanos + delay.toNanos(), () -> done.complete(true));
                return done;
            }
        };
    }

    @Override
    public CompletableFuture<Boolean> add(IndexEntry entry) {
        return request(() -> seconds.computeIfAbsent(entry.second(), second -> new ArrayList<>())
                .add(entry));
    }

    @Override
    public CompletableFuture<Long> readLastClosedSecond(String type) {
        return request(() -> closed);
    }

    @Override
    public CompletableFuture<Boolean> closeUpTo(String type, long second) {
        return request(() -> {
            closed = Math.max(closed, second);
            return true;
        });
    }

    @Override
    public CompletableFuture<SecondsPage> findNonEmptySeconds(String type, long from, long to) {
        long last = Math.min(to, (from / 86_400 + 1) * 86_400 - 1);
        return request(() ->
                new SecondsPage(List.copyOf(seconds.subMap(from, last + 1).keySet()), last + 1));
    }

    int requests() {
        return requests;
    }

    long lastClosed() {
        return closed;
    }

    CompletableFuture<List<IndexEntry>> entries(long second) {
        return request(() -> seconds.getOrDefault(second, List.of()).stream()
                .sorted(IndexEntry.ORDER)
                .toList());
    }

    private void at(long atNanos, Runnable something) {
        planned.add(new Planned(atNanos, number++, something));
    }
}
