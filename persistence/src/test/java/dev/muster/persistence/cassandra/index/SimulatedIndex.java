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

/**
 * A single-threaded, seeded model of one entity type's event index in virtual time. Requests and responses have random
 * delays.
 */
final class SimulatedIndex implements EventIndex {
    /** The second at which the tables were created. It precedes every node's clock, even with skew. */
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

    /**
     * Creates an empty index.
     *
     * @param slowest the maximum one-way delay of a request or response
     */
    SimulatedIndex(RandomGenerator random, Duration slowest) {
        this.random = random;
        this.slowest = slowest;
    }

    /** Runs the next scheduled action, unless it is due after {@code end}. Returns whether one ran. */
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

    /** Schedules an action after a random delay of at most {@code most}. */
    void later(Duration most, Runnable something) {
        at(nowNanos + random.nextLong(most.toNanos() + 1), something);
    }

    /** Executes a request after a random delay, and delivers its result after another. */
    <T> CompletableFuture<T> request(Supplier<T> request) {
        requests++;
        CompletableFuture<T> answer = new CompletableFuture<>();
        later(slowest, () -> {
            T result = request.get();
            later(slowest, () -> answer.complete(result));
        });
        return answer;
    }

    /** Returns a node's clock with the given skew, which may be negative. */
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
    public CompletableFuture<Boolean> addOrFail(IndexEntry entry) {
        return request(() -> seconds.computeIfAbsent(entry.second(), second -> new ArrayList<>())
                .add(entry));
    }

    @Override
    public CompletableFuture<Long> readLastClosedSecond(String type) {
        return request(() -> closed);
    }

    @Override
    public CompletableFuture<Boolean> closeSecondsUpToOrFail(String type, long second) {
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
