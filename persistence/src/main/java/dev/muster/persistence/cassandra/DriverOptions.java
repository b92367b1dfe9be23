package dev.muster.persistence.cassandra;

import com.datastax.oss.driver.api.core.config.TypedDriverOption;
import com.typesafe.config.Config;
import com.typesafe.config.ConfigValueType;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * Lists the settings of the Cassandra driver. Its {@code reference.conf} is not enough, because settings without a
 * default, such as all of those for TLS, appear there only as comments.
 */
public final class DriverOptions {
    /** The kind of value that a setting takes. */
    public enum ValueType {
        LIST,
        DURATION,
        OTHER
    }

    private DriverOptions() {}

    /**
     * Returns the full key and type of each setting: those that {@code config} contains, and the driver's built-in
     * ones, both at the top level and in each execution profile of {@code config}.
     */
    public static SortedMap<String, ValueType> listAll(Config config) {
        String root = DriverSettings.ROOT + ".";
        SortedMap<String, ValueType> options = new TreeMap<>();
        if (!config.hasPath(root + "basic.config-reload-interval")) {
            return options; // The application has excluded the driver's jar.
        }
        for (var setting : config.getConfig(DriverSettings.ROOT).entrySet()) {
            boolean isList = setting.getValue().valueType() == ConfigValueType.LIST;
            options.put(root + setting.getKey(), isList ? ValueType.LIST : ValueType.OTHER);
        }
        List<String> prefixes = new ArrayList<>(List.of(root));
        if (config.hasPath(root + "profiles")) {
            config.getObject(root + "profiles").keySet().stream()
                    .filter(profile -> profile.matches("[\\w-]+"))
                    .forEach(profile -> prefixes.add(root + "profiles." + profile + "."));
        }
        for (TypedDriverOption<?> option : TypedDriverOption.builtInValues()) {
            Class<?> value = option.getExpectedType().getRawType();
            // Map-valued options are skipped, because the user chooses their keys.
            if (value != Map.class) {
                ValueType valueType = value == List.class
                        ? ValueType.LIST
                        : value == Duration.class ? ValueType.DURATION : ValueType.OTHER;
                prefixes.forEach(
                        prefix -> options.put(prefix + option.getRawOption().getPath(), valueType));
            }
        }
        return options;
    }
}
