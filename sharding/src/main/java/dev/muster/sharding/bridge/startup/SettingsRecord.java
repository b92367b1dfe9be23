package dev.muster.sharding.bridge.startup;

import java.util.Collection;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Predicate;
import java.util.stream.Collectors;

/**
 * The settings that the data in a store was written with. Each value belongs to a scope, which is an entity type, a
 * cluster or the log of durable keys, so applications with different types can share a store. The stored form has one
 * line for each value, {@code scope key=value}. Unknown keys are preserved.
 *
 * @param values keyed by the scope and the key, separated by a space
 */
record SettingsRecord(SortedMap<String, String> values) {
    static final SettingsRecord EMPTY = new SettingsRecord(Collections.emptySortedMap());

    private static final String CLUSTER_SCOPE_PREFIX = "muster:cluster:";
    private static final String CLUSTER_RECORD = "cluster-record";
    private static final String UNUSED = "unused";

    SettingsRecord {
        values = Collections.unmodifiableSortedMap(new TreeMap<>(values));
    }

    Optional<String> get(String scope, String key) {
        return Optional.ofNullable(values.get(scope + " " + key));
    }

    SettingsRecord with(String scope, String key, String value) {
        SortedMap<String, String> next = new TreeMap<>(values);
        next.put(scope + " " + key, value);
        return new SettingsRecord(next);
    }

    /** Returns a record in which the scopes have the same value for a key as in {@code other}, or likewise none. */
    SettingsRecord withValuesOf(SettingsRecord other, Collection<String> scopes, String key) {
        SortedMap<String, String> next = new TreeMap<>(values);
        for (String scope : scopes) {
            next.remove(scope + " " + key);
            other.get(scope, key).ifPresent(value -> next.put(scope + " " + key, value));
        }
        return new SettingsRecord(next);
    }

    /** Returns the scopes whose value for a key matches a condition. */
    SortedSet<String> scopesWith(String key, Predicate<String> condition) {
        SortedSet<String> scopes = new TreeSet<>();
        values.forEach((name, value) -> {
            if (name.endsWith(" " + key) && condition.test(value)) {
                scopes.add(name.substring(0, name.length() - key.length() - 1));
            }
        });
        return scopes;
    }

    /**
     * Records whether a cluster maintains its cluster record. One that has stopped doing so leaves a record without
     * members behind, which looks like that of a stopped cluster.
     */
    SettingsRecord withClusterRecordUse(String clusterName, boolean isUsed) {
        String scope = scopeOfCluster(clusterName);
        return isUsed ? withValuesOf(EMPTY, List.of(scope), CLUSTER_RECORD) : with(scope, CLUSTER_RECORD, UNUSED);
    }

    boolean isClusterRecordUnused(String clusterName) {
        return get(scopeOfCluster(clusterName), CLUSTER_RECORD).equals(Optional.of(UNUSED));
    }

    /** Returns the names of the clusters that have stored a value of their own, or that host a type. */
    SortedSet<String> clusterNames() {
        SortedSet<String> names = new TreeSet<>();
        values.forEach((name, value) -> {
            if (name.startsWith(CLUSTER_SCOPE_PREFIX)) {
                names.add(name.substring(CLUSTER_SCOPE_PREFIX.length(), name.lastIndexOf(' ')));
            } else if (name.endsWith(" " + StoreChecks.HOSTED_BY) && !value.isEmpty()) {
                names.add(value);
            }
        });
        return names;
    }

    /** The name of an entity type never contains a colon. */
    static String scopeOfCluster(String clusterName) {
        return CLUSTER_SCOPE_PREFIX + clusterName;
    }

    String toText() {
        return values.entrySet().stream()
                .map(value -> value.getKey() + "=" + value.getValue())
                .collect(Collectors.joining("\n"));
    }

    static SettingsRecord parse(String text) {
        SortedMap<String, String> values = new TreeMap<>();
        text.lines()
                .map(line -> line.split("=", 2))
                .filter(parts -> parts.length == 2)
                .forEach(parts -> values.put(parts[0], parts[1]));
        return new SettingsRecord(values);
    }
}
