package dev.muster.crdt;

import java.util.SortedMap;

/**
 * A read-only view of those fields of a {@link MapHandle} that have one type, with their values. Listeners and streams
 * report a change to any of the values. Thread safe.
 *
 * <pre>{@code
 * Entries<Long> scores = node.maps().get("scores").counterEntries();
 * scores.subscribe(Duration.ofSeconds(1), byPlayer -> show(byPlayer));
 * }</pre>
 *
 * @param <V> the type of the values
 */
public interface Entries<V> extends Replicated<SortedMap<String, V>> {
    /** Returns an unmodifiable snapshot of this node's copy, sorted by field name. Linear in the size of the map. */
    SortedMap<String, V> values();
}
