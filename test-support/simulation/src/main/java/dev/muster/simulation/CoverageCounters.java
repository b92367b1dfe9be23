package dev.muster.simulation;

import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * Counts the rare events that a simulation is meant to provoke, such as a refutation. A suite of runs that never
 * triggers one of them covers less than it claims, so tests should fail unless {@link #namesNeverHit} is empty. Not
 * thread safe.
 */
public final class CoverageCounters {
    private final Map<String, Long> hits = new LinkedHashMap<>();

    private CoverageCounters() {}

    /** Creates a counter with the value 0 for each name. The names must be distinct. */
    public static CoverageCounters of(String... names) {
        CoverageCounters coverage = new CoverageCounters();
        for (String name : names) {
            if (coverage.hits.put(name, 0L) != null) {
                throw new IllegalArgumentException("Duplicate coverage counter [" + name + "]");
            }
        }
        return coverage;
    }

    /** Counts one occurrence of the event. Throws if the name was not declared. */
    public void increment(String name) {
        add(name, 1);
    }

    /** Returns how often the event occurred. Throws if the name was not declared. */
    public long count(String name) {
        Long count = hits.get(name);
        if (count == null) {
            throw new IllegalArgumentException(
                    "Unknown coverage counter [" + name + "]; expected one of " + hits.keySet());
        }
        return count;
    }

    /** Adds the counts of another run, whose names must all be declared here. */
    public void addAll(CoverageCounters other) {
        other.hits.forEach(this::add);
    }

    /** Returns the names of the events that never occurred, in declaration order. */
    public List<String> namesNeverHit() {
        return hits.entrySet().stream()
                .filter(entry -> entry.getValue() == 0)
                .map(Map.Entry::getKey)
                .toList();
    }

    private void add(String name, long amount) {
        hits.put(name, count(name) + amount);
    }

    /** Returns one line per counter, with its name and value. */
    @Override
    public String toString() {
        StringBuilder text = new StringBuilder();
        hits.forEach(
                (name, count) -> text.append(name).append(' ').append(count).append('\n'));
        return text.toString();
    }
}
