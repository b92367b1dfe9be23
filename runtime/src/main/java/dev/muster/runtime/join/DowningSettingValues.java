package dev.muster.runtime.join;

import com.typesafe.config.Config;
import dev.muster.membership.downing.SharedDowningKeys;
import java.util.Collections;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * A node's values of the downing settings that must be identical on all members, because they decide which side of a
 * partition survives. Pekko's join check enforces that, but does not report the differing key to the joining node, so
 * the handshake compares these values first.
 *
 * @param values the values by key
 */
public record DowningSettingValues(SortedMap<String, String> values) {
    public DowningSettingValues {
        values = Collections.unmodifiableSortedMap(new TreeMap<>(values));
    }

    public static DowningSettingValues fromConfig(Config config) {
        SortedMap<String, String> values = new TreeMap<>();
        for (String key : SharedDowningKeys.KEYS) {
            values.put(key, String.valueOf(config.getValue(key).unwrapped()));
        }
        return new DowningSettingValues(values);
    }

    /** Returns the first key that both nodes have, but with different values. */
    Optional<String> firstDifferingKey(DowningSettingValues other) {
        return values.keySet().stream()
                .filter(key ->
                        other.values.containsKey(key) && !other.values.get(key).equals(values.get(key)))
                .findFirst();
    }
}
