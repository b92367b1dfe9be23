package dev.muster.membership.wire;

import dev.muster.membership.log.OneLineLogger;
import java.util.Collections;
import java.util.EnumMap;
import java.util.Locale;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicLong;
import org.slf4j.Logger;

/**
 * Counts the frames that one system actor sends, receives and drops. Drops are logged at most once per minute for each
 * reason. Thread safe.
 */
final class FrameCounters {
    private static final Logger LOG = OneLineLogger.of(FrameCounters.class);
    private static final long LOG_INTERVAL_NANOS = 60_000_000_000L;

    private final String actorName;
    private final AtomicLong sent = new AtomicLong();
    private final AtomicLong received = new AtomicLong();
    private final Map<FrameDropReason, DropCounter> dropped = new EnumMap<>(FrameDropReason.class);

    /** Creates counters that use {@code actorName} in log messages. */
    FrameCounters(String actorName) {
        this.actorName = actorName;
        for (FrameDropReason reason : FrameDropReason.values()) {
            dropped.put(reason, new DropCounter());
        }
    }

    void recordSent() {
        sent.incrementAndGet();
    }

    void recordReceived() {
        received.incrementAndGet();
    }

    /**
     * Counts a dropped frame and returns whether it was also logged. {@code detail} must never include the frame's
     * content.
     */
    boolean recordDropped(FrameDropReason reason, String detail, long nowNanos) {
        DropCounter counter = dropCounter(reason);
        long count = counter.count.incrementAndGet();
        long lastLoggedNanos = counter.lastLoggedNanos.get();
        boolean isLogDue = count == 1 || nowNanos - lastLoggedNanos >= LOG_INTERVAL_NANOS;
        if (!isLogDue || !counter.lastLoggedNanos.compareAndSet(lastLoggedNanos, nowNanos)) {
            return false;
        }
        LOG.atLevel(reason.logLevel())
                .log(
                        "Dropped a control frame of [{}] for reason [{}] ([{}] in total): {}",
                        actorName,
                        reason,
                        count,
                        detail);
        return true;
    }

    long droppedCount(FrameDropReason reason) {
        return dropCounter(reason).count.get();
    }

    /**
     * Returns the counts under the names {@code frames-sent}, {@code frames-received} and
     * {@code frames-dropped-<reason>}.
     */
    SortedMap<String, Long> snapshot() {
        SortedMap<String, Long> counts = new TreeMap<>();
        counts.put("frames-sent", sent.get());
        counts.put("frames-received", received.get());
        dropped.forEach((reason, counter) -> counts.put(
                "frames-dropped-" + reason.name().toLowerCase(Locale.ROOT).replace('_', '-'), counter.count.get()));
        return Collections.unmodifiableSortedMap(counts);
    }

    private DropCounter dropCounter(FrameDropReason reason) {
        DropCounter counter = dropped.get(reason);
        if (counter == null) {
            throw new AssertionError("No drop counter for " + reason);
        }
        return counter;
    }

    private static final class DropCounter {
        private final AtomicLong count = new AtomicLong();
        private final AtomicLong lastLoggedNanos = new AtomicLong();
    }
}
