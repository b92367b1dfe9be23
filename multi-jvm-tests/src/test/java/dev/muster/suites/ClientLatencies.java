package dev.muster.suites;

import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.TimeUnit;

/** Collects client latencies, which include the control channel. Thread safe. */
final class ClientLatencies {
    private List<Long> nanos = new ArrayList<>();

    synchronized void add(long waitedNanos) {
        nanos.add(waitedNanos);
    }

    /** Returns the latency percentiles since the last call, and resets them. */
    synchronized String take() {
        List<Long> sorted = nanos;
        nanos = new ArrayList<>();
        Collections.sort(sorted);
        return sorted.isEmpty()
                ? "no answer"
                : "p50 " + millis(sorted, 50) + ", p99 " + millis(sorted, 99) + ", most " + millis(sorted, 100)
                        + " ms, of " + sorted.size();
    }

    private static long millis(List<Long> sorted, int percent) {
        int index = Math.min(sorted.size() * percent / 100, sorted.size() - 1);
        return TimeUnit.NANOSECONDS.toMillis(sorted.get(index));
    }
}
