package dev.muster.workflows.limit;

import dev.muster.membership.threads.PerSystemExtensionId;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.ToLongFunction;
import org.apache.pekko.actor.ClassicActorSystemProvider;
import org.apache.pekko.actor.Extension;

/** The metrics of one node's rate limits, by the name of the limit. Thread safe. */
public final class RateLimitStats implements Extension {
    private static final PerSystemExtensionId<RateLimitStats> ID =
            new PerSystemExtensionId<>(system -> new RateLimitStats());

    /** Further names are not reported. */
    private static final int MAX_LIMITS = 1000;

    /** An owner that has failed cannot reset its gauge, so the value lapses if it is not renewed when expected. */
    private static final long GAUGE_GRACE_NANOS = TimeUnit.SECONDS.toNanos(30);

    private final Map<String, Counters> byLimit = new ConcurrentHashMap<>();
    private final Counters unreported = new Counters();

    static final class Counters {
        final LongAdder calls = new LongAdder();
        final LongAdder expiredPermits = new LongAdder();
        final LongAdder failedRequests = new LongAdder();
        final LongAdder pauses = new LongAdder();
        final AtomicBoolean isFailing = new AtomicBoolean();
        private volatile int waiting;
        private volatile long nextUpdateNanos;

        void setWaiting(int count, long nextNanos) {
            nextUpdateNanos = nextNanos;
            waiting = count;
        }
    }

    public static RateLimitStats of(ClassicActorSystemProvider system) {
        return ID.get(system);
    }

    Counters countersOf(String limitName) {
        return byLimit.size() < MAX_LIMITS
                ? byLimit.computeIfAbsent(limitName, name -> new Counters())
                : byLimit.getOrDefault(limitName, unreported);
    }

    /** Returns the lengths of the queues that this node owns. */
    public SortedMap<String, Long> waiting() {
        long nowNanos = System.nanoTime();
        return read(counters -> nowNanos - counters.nextUpdateNanos < GAUGE_GRACE_NANOS ? counters.waiting : 0);
    }

    public SortedMap<String, Long> calls() {
        return read(counters -> counters.calls.sum());
    }

    public SortedMap<String, Long> expiredPermits() {
        return read(counters -> counters.expiredPermits.sum());
    }

    public SortedMap<String, Long> failedRequests() {
        return read(counters -> counters.failedRequests.sum());
    }

    public SortedMap<String, Long> pauses() {
        return read(counters -> counters.pauses.sum());
    }

    private SortedMap<String, Long> read(ToLongFunction<Counters> value) {
        SortedMap<String, Long> values = new TreeMap<>();
        byLimit.forEach((name, counters) -> values.put(name, value.applyAsLong(counters)));
        return values;
    }
}
