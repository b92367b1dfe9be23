package dev.muster.runtime.join;

import com.typesafe.config.Config;
import dev.muster.membership.downing.SharedDowningKeys;
import java.util.Collections;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * The settings by which members decide who survives a partition, and which are therefore the same on all of them. Pekko's check of a join enforces
 * it, but does not tell the node that joins.
 *
 * @param values by key; empty if a node of an earlier release has not said them
 */
public record DowningSettingValues(SortedMap<String, String> values) {
    /** Copies the map. */
    public DowningSettingValues {
        values = Collections.unmodifiableSortedMap(new TreeMap<>(values));
    }

    /** Those in the whole configuration of a node. */
    public static DowningSettingValues fromConfig(Config config) {
        SortedMap<String, String> values = new TreeMap<>();
        for (String key : SharedDowningKeys.KEYS) {
            values.put(key, String.valueOf(config.getValue(key).unwrapped()));
        }
        return new DowningSettingValues(values);
    }

    /** A key that the other node has with another value. */
    Optional<String> firstDifferingKey(DowningSettingValues other) {
        return values.keySet().stream()
                .filter(key ->
                        other.values.containsKey(key) && !other.values.get(key).equals(values.get(key)))
                .findFirst();
    }
}
