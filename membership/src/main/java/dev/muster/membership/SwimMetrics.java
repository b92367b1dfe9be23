package dev.muster.membership;

import java.util.Collections;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * An immutable snapshot of the SWIM failure detector's counters on this node, returned by {@link Membership#metrics()}.
 * The counters cover the protocol's activity since the node started, including everything that was dropped, limited or
 * retried, and they never decrease. Their names are lowercase words joined by dashes, such as {@code probes-failed},
 * {@code refutations} or {@code frames-dropped-malformed}.
 *
 * @param counts the counter values by name; empty if SWIM is not in use
 */
public record SwimMetrics(SortedMap<String, Long> counts) {
    /** The empty snapshot that is returned when the SWIM failure detector is not in use. */
    public static final SwimMetrics NONE = new SwimMetrics(Collections.emptySortedMap());

    /** Creates a snapshot with an unmodifiable copy of the counters. */
    public SwimMetrics {
        counts = Collections.unmodifiableSortedMap(new TreeMap<>(counts));
    }

    /** Returns the value of the named counter, or 0 if there is no such counter. */
    public long count(String name) {
        return counts.getOrDefault(name, 0L);
    }
}
