package dev.muster.testkit.stall;

import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Records the stalls of several JVMs, called sources, and excludes those that the test injected. All times come from
 * one monotonic clock. Not thread safe; {@link StallMonitor} guards it.
 *
 * <p>A source sends heartbeats while it runs, and reports each stall after it is over. A source that has sent a
 * heartbeat and then none for {@link #HEARTBEAT_TIMEOUT} is considered to be in an ongoing stall.
 *
 * <p>The parts of a stall that fall within an injection, or within the {@link #INJECTION_GRACE_PERIOD} after it, are
 * ignored. Of the remainder, only pieces of at least {@link StallTicker#STALL_THRESHOLD} count, because pausing and
 * resuming a process takes a moment.
 */
final class StallTracker {
    /** A source without a heartbeat for this long counts as stalled. */
    static final Duration HEARTBEAT_TIMEOUT = Duration.ofSeconds(1);

    /** The time after an injection during which delays are still attributed to it. */
    static final Duration INJECTION_GRACE_PERIOD = Duration.ofMillis(500);

    /**
     * The limit on the stalls, and separately on the injections, kept for each source. The oldest are discarded first.
     */
    static final int MAX_SPANS_PER_SOURCE = 10_000;

    /** A time interval, in nanoseconds since this tracker was created. */
    private record Span(long from, long to) {
        long length() {
            return to - from;
        }
    }

    private static final class SourceState {
        private final List<Span> stalls = new ArrayList<>();
        private final List<Span> injections = new ArrayList<>();
        private @Nullable Long injectedSince;
        private @Nullable Long lastHeartbeat;
    }

    private final long originNanos;
    /** Sorted, so that results are deterministic. */
    private final Map<String, SourceState> sources = new TreeMap<>();

    StallTracker(long nowNanos) {
        originNanos = nowNanos;
    }

    void onHeartbeat(String source, long nowNanos) {
        stateOf(source).lastHeartbeat = sinceOrigin(nowNanos);
    }

    /** Records that the source has exited, which ends its ongoing stall and injection, if any. */
    void onSourceEnded(String source, long nowNanos) {
        SourceState state = stateOf(source);
        Span silence = ongoingStall(state, sinceOrigin(nowNanos));
        if (silence != null) {
            addBounded(state.stalls, silence);
        }
        state.lastHeartbeat = null;
        endInjection(source, nowNanos);
    }

    /** Records a completed stall. */
    void onStall(String source, long startNanos, long lengthNanos) {
        SourceState state = stateOf(source);
        long from = sinceOrigin(startNanos);
        addBounded(state.stalls, new Span(from, from + lengthNanos));
        if (state.lastHeartbeat != null) {
            state.lastHeartbeat = Math.max(state.lastHeartbeat, from + lengthNanos);
        }
    }

    /** Records that the test is now deliberately slowing the source. Does nothing if an injection is already active. */
    void beginInjection(String source, long nowNanos) {
        SourceState state = stateOf(source);
        if (state.injectedSince == null) {
            state.injectedSince = sinceOrigin(nowNanos);
        }
    }

    /** Ends the source's active injection, if there is one. */
    void endInjection(String source, long nowNanos) {
        SourceState state = stateOf(source);
        if (state.injectedSince != null) {
            addBounded(state.injections, new Span(state.injectedSince, sinceOrigin(nowNanos)));
            state.injectedSince = null;
        }
    }

    /** Returns the total time since {@code sinceNanos} during which at least one source was in an unplanned stall. */
    long totalStallNanos(long sinceNanos, long nowNanos) {
        long total = 0;
        long coveredTo = sinceOrigin(sinceNanos);
        for (Stall stall : unplannedStalls(sinceNanos, nowNanos)) {
            long to = sinceOrigin(stall.startNanos()) + stall.lengthNanos();
            long from = Math.max(sinceOrigin(stall.startNanos()), coveredTo);
            if (to > from) {
                total += to - from;
                coveredTo = to;
            }
        }
        return total;
    }

    /** Returns the longest unplanned stall since {@code sinceNanos}, including ongoing ones. */
    Optional<Stall> longestUnplannedStall(long sinceNanos, long nowNanos) {
        return unplannedStalls(sinceNanos, nowNanos).stream().max(Comparator.comparingLong(Stall::lengthNanos));
    }

    /** Returns the unplanned stalls, clipped to start at {@code sinceNanos} and ordered by start time. */
    List<Stall> unplannedStalls(long sinceNanos, long nowNanos) {
        List<Stall> found = new ArrayList<>();
        sources.forEach((name, sourceState) -> unplannedSpans(sourceState, sinceOrigin(nowNanos)).stream()
                .map(span -> new Span(Math.max(span.from(), sinceOrigin(sinceNanos)), span.to()))
                .filter(span -> span.length() >= StallTicker.STALL_THRESHOLD.toNanos())
                .forEach(span -> found.add(new Stall(name, originNanos + span.from(), span.length()))));
        found.sort(Comparator.comparingLong(stall -> sinceOrigin(stall.startNanos())));
        return found;
    }

    private static List<Span> unplannedSpans(SourceState sourceState, long now) {
        List<Span> pieces = new ArrayList<>(sourceState.stalls);
        Span silence = ongoingStall(sourceState, now);
        if (silence != null) {
            pieces.add(silence);
        }
        return subtractInjections(pieces, sourceState, now);
    }

    /**
     * Returns the ongoing stall of a source whose heartbeats have stopped, or null. The caller must still subtract
     * injections from it.
     */
    private static @Nullable Span ongoingStall(SourceState sourceState, long now) {
        Long lastHeartbeat = sourceState.lastHeartbeat;
        if (lastHeartbeat == null) {
            return null;
        }
        List<Span> pieces = subtractInjections(List.of(new Span(lastHeartbeat, now)), sourceState, now);
        boolean isLong = pieces.stream().anyMatch(piece -> piece.length() >= HEARTBEAT_TIMEOUT.toNanos());
        return isLong ? new Span(lastHeartbeat, now) : null;
    }

    private static List<Span> subtractInjections(List<Span> pieces, SourceState sourceState, long now) {
        List<Span> remaining = pieces;
        for (Span injection : sourceState.injections) {
            remaining = subtractInjection(injection, remaining);
        }
        return sourceState.injectedSince == null
                ? remaining
                : subtractInjection(new Span(sourceState.injectedSince, now), remaining);
    }

    private static List<Span> subtractInjection(Span injection, List<Span> pieces) {
        long end = injection.to() + INJECTION_GRACE_PERIOD.toNanos();
        List<Span> remaining = new ArrayList<>();
        for (Span piece : pieces) {
            addIfNotEmpty(remaining, new Span(piece.from(), Math.min(piece.to(), injection.from())));
            addIfNotEmpty(remaining, new Span(Math.max(piece.from(), end), piece.to()));
        }
        return remaining;
    }

    private static void addIfNotEmpty(List<Span> spans, Span span) {
        if (span.length() > 0) {
            spans.add(span);
        }
    }

    private SourceState stateOf(String source) {
        return sources.computeIfAbsent(source, name -> new SourceState());
    }

    private long sinceOrigin(long nanos) {
        return nanos - originNanos;
    }

    private static void addBounded(List<Span> spans, Span span) {
        if (spans.size() == MAX_SPANS_PER_SOURCE) {
            spans.remove(0);
        }
        spans.add(span);
    }
}
