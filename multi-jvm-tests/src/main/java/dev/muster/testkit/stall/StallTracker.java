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
 * The stalls of several sources, and which of them a test brought about itself. Not thread safe: {@link StallMonitor} owns
 * one. All times are of one monotonic clock.
 *
 * <p>A source tells each stall when it is over, and beats while it runs. A source that beat once, and then not for
 * {@link #HEARTBEAT_TIMEOUT}, is in a stall that is not over: somebody stopped it, and it still is.
 *
 * <p>Of a stall, what lies in a time of injection, or in the {@link #INJECTION_GRACE_PERIOD} after it, does not count, and of what is left
 * only pieces of at least {@link StallTicker#STALL_THRESHOLD} do: pausing a process, and letting it go on, take a moment.
 */
final class StallTracker {
    /** Without a beat for that long, a source is held to stand still. */
    static final Duration HEARTBEAT_TIMEOUT = Duration.ofSeconds(1);

    /** How long the effects of an injection are put down to it after its end. */
    static final Duration INJECTION_GRACE_PERIOD = Duration.ofMillis(500);

    /** How many stalls, and how many injections, are kept for each source; beyond that the oldest are forgotten. */
    static final int MAX_SPANS_PER_SOURCE = 10_000;

    /** From the first time to the second, in nanoseconds since this object was made. */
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
    /** Sorted, so that equal histories give equal answers. */
    private final Map<String, SourceState> sources = new TreeMap<>();

    /** Nothing has happened. */
    StallTracker(long nowNanos) {
        originNanos = nowNanos;
    }

    /** The source runs now. */
    void onHeartbeat(String source, long nowNanos) {
        stateOf(source).lastHeartbeat = sinceOrigin(nowNanos);
    }

    /** The source is gone: it beats no more, and nothing holds it. */
    void onSourceEnded(String source, long nowNanos) {
        SourceState state = stateOf(source);
        Span silence = ongoingStall(state, sinceOrigin(nowNanos));
        if (silence != null) {
            addBounded(state.stalls, silence);
        }
        state.lastHeartbeat = null;
        endInjection(source, nowNanos);
    }

    /** The source did not run from {@code startNanos} for {@code lengthNanos}, and then did. */
    void onStall(String source, long startNanos, long lengthNanos) {
        SourceState state = stateOf(source);
        long from = sinceOrigin(startNanos);
        addBounded(state.stalls, new Span(from, from + lengthNanos));
        if (state.lastHeartbeat != null) {
            state.lastHeartbeat = Math.max(state.lastHeartbeat, from + lengthNanos);
        }
    }

    /** What keeps the source from running from now on is the test's own doing. Does nothing if it already is. */
    void beginInjection(String source, long nowNanos) {
        SourceState state = stateOf(source);
        if (state.injectedSince == null) {
            state.injectedSince = sinceOrigin(nowNanos);
        }
    }

    /** What began at {@link #beginInjection} is over. Does nothing if nothing began. */
    void endInjection(String source, long nowNanos) {
        SourceState state = stateOf(source);
        if (state.injectedSince != null) {
            addBounded(state.injections, new Span(state.injectedSince, sinceOrigin(nowNanos)));
            state.injectedSince = null;
        }
    }

    /**
     * By how much a deadline that began at {@code sinceNanos} is to be moved: how long since then at least one source stood
     * still that the test did not hold.
     */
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

    /** The longest stall since {@code sinceNanos} that the test did not bring about, one that is not over included. */
    Optional<Stall> longestUnplannedStall(long sinceNanos, long nowNanos) {
        return unplannedStalls(sinceNanos, nowNanos).stream().max(Comparator.comparingLong(Stall::lengthNanos));
    }

    /** The pieces that count, cut at {@code sinceNanos}, in the order of their beginnings. */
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

    /** The stall that a source without beats is in; pieces of it that the test brought about still have to go. */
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
