package dev.muster.runtime.console;

import dev.muster.runtime.console.ConsoleSnapshotCache.JsonVariants;
import dev.muster.runtime.feature.ConsoleSection;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Caches a report that queries the cluster, so that its cost does not grow with the number of clients. A result is
 * valid only for the members with which its query began, and is sent with its age in the field {@code ageMillis}.
 *
 * <p>A query takes seconds while a member is unreachable. Other clients get the previous result in the meantime if it
 * has only just expired, and otherwise wait. Thread safe.
 */
final class SharedReport {
    static final long MAX_AGE_NANOS = TimeUnit.SECONDS.toNanos(5);
    static final long MAX_AGE_DURING_QUERY_NANOS = 2 * MAX_AGE_NANOS;

    private final Supplier<ConsoleSection> query;
    private final Supplier<List<String>> members;
    private final LongSupplier nanoTime;
    private final ReentrantLock refreshLock = new ReentrantLock();
    private volatile @Nullable Result cached;

    private record Result(JsonVariants json, List<String> members, long atNanos) {}

    /** @param members describes the members and their reachability */
    SharedReport(Supplier<ConsoleSection> query, Supplier<List<String>> members, LongSupplier nanoTime) {
        this.query = query;
        this.members = members;
        this.nanoTime = nanoTime;
    }

    JsonVariants current() {
        List<String> membersOnArrival = members.get();
        if (!refreshLock.tryLock()) {
            Result previous = findCached(membersOnArrival, MAX_AGE_DURING_QUERY_NANOS);
            if (previous != null) {
                return withAge(previous);
            }
            refreshLock.lock();
        }
        try {
            Result result = findCached(membersOnArrival, MAX_AGE_NANOS);
            if (result == null) {
                List<String> queried = members.get();
                result = new Result(ConsoleSnapshotCache.serialize(query.get()), queried, nanoTime.getAsLong());
                cached = result;
            }
            return withAge(result);
        } finally {
            refreshLock.unlock();
        }
    }

    /** A client that has waited accepts the members of its arrival too, so that changes cannot keep it waiting. */
    private @Nullable Result findCached(List<String> membersOnArrival, long maxAgeNanos) {
        Result result = cached;
        return result != null
                        && nanoTime.getAsLong() - result.atNanos() < maxAgeNanos
                        && (result.members().equals(membersOnArrival)
                                || result.members().equals(members.get()))
                ? result
                : null;
    }

    private JsonVariants withAge(Result result) {
        String start = "{\"ageMillis\":" + TimeUnit.NANOSECONDS.toMillis(nanoTime.getAsLong() - result.atNanos()) + ",";
        return new JsonVariants(
                start + result.json().redacted().substring(1),
                start + result.json().full().substring(1));
    }
}
