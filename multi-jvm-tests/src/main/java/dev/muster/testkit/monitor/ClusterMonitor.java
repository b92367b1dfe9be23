package dev.muster.testkit.monitor;

import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Collects the reports of all nodes in the test's JVM. It keeps the application's first exception, and checks that no
 * two instances of an entity overlap. An instance that merely stays in the memory of a paused or partitioned node has no
 * turns, so it overlaps with nothing.
 *
 * <p>Each report repeats the start of its span, so the monitor can forget old spans: an instance that acts after its
 * successor is compared with that successor when it is reported again. Thread safe.
 */
public final class ClusterMonitor {
    static final int MAX_ENTITIES = 100_000;
    static final int MAX_SPANS_PER_ENTITY = 16;

    private final long beginNanos;
    /** In the order of their latest reports. */
    private final Map<String, List<NodeSpan>> spansByEntity = new LinkedHashMap<>(16, 0.75f, true);

    private final Map<String, Long> flushedNanosByNode = new HashMap<>();
    private final Set<String> failedSubjects = new HashSet<>();
    private @Nullable String firstOverlap;
    private @Nullable String firstException;
    private long firstExceptionNanos;

    private record NodeSpan(String node, ActiveSpan span) {}

    /** Creates a monitor whose messages give times relative to {@code beginNanos}, as the test's timeline does. */
    public ClusterMonitor(long beginNanos) {
        this.beginNanos = beginNanos;
    }

    /** Adds a report that a node has pushed at the given time. */
    public synchronized void onReport(String node, long nanos, NodeReport report) {
        if (report instanceof NodeReport.Spans spans) {
            ActiveSpan.readAll(spans.batch()).forEach(span -> addSpan(new NodeSpan(node, span)));
        } else if (report instanceof NodeReport.Flushed flushed) {
            flushedNanosByNode.merge(node, flushed.requestNanos(), Math::max);
        } else if (report instanceof NodeReport.Thrown thrown) {
            failedSubjects.add(thrown.subject());
            if (firstException == null || nanos < firstExceptionNanos) {
                firstExceptionNanos = nanos;
                firstException = thrown.subject() + " on " + node + " threw " + thrown.stackTrace();
            }
        }
    }

    private void addSpan(NodeSpan added) {
        List<NodeSpan> spans = spansByEntity.computeIfAbsent(added.span().entity(), entity -> new ArrayList<>(2));
        spans.removeIf(known -> known.node().equals(added.node())
                && known.span().firstNanos() == added.span().firstNanos());
        for (NodeSpan known : spans) {
            if (firstOverlap == null && known.span().overlaps(added.span())) {
                firstOverlap = added.span().entity() + " had two owners: it had effects " + describe(known) + ", and "
                        + describe(added);
            }
        }
        spans.add(added);
        if (spans.size() > MAX_SPANS_PER_ENTITY) {
            spans.remove(0);
        }
        if (spansByEntity.size() > MAX_ENTITIES) {
            spansByEntity.remove(spansByEntity.keySet().iterator().next());
        }
    }

    private String describe(NodeSpan active) {
        ActiveSpan span = active.span();
        return String.format(
                Locale.ROOT,
                "on %s from %.3f s to %.3f s",
                active.node(),
                (span.firstNanos() - beginNanos) / 1e9,
                (Math.max(span.firstNanos(), span.lastNanos()) - beginNanos) / 1e9);
    }

    /** Returns whether everything has arrived that a node had to report at the time of a request to flush. */
    public synchronized boolean hasFlushed(String node, long requestNanos) {
        return flushedNanosByNode.getOrDefault(node, Long.MIN_VALUE) >= requestNanos;
    }

    /** Returns whether the code of one of these entities, named as in {@code Account [a]}, has thrown. */
    public synchronized boolean hasAnyThrown(Set<String> entities) {
        return !Collections.disjoint(entities, failedSubjects);
    }

    /** Describes the first two instances of an entity that were found to overlap. */
    public synchronized Optional<String> firstOverlap() {
        return Optional.ofNullable(firstOverlap);
    }

    /** Describes the application's earliest exception, with its entity or other source, its node and its stack trace. */
    public synchronized Optional<String> firstException() {
        return Optional.ofNullable(firstException);
    }
}
