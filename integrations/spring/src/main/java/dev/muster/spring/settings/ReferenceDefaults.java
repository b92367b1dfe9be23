package dev.muster.spring.settings;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import com.typesafe.config.ConfigResolveOptions;
import com.typesafe.config.ConfigUtil;
import com.typesafe.config.ConfigValue;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * Reads the default settings from the {@code reference.conf} files on the class path, ignoring environment variables
 * and system properties.
 */
final class ReferenceDefaults {
    private ReferenceDefaults() {}

    /** Returns all {@code reference.conf} files merged into one configuration. */
    static Config load() {
        return ConfigFactory.defaultReferenceUnresolved()
                .resolve(ConfigResolveOptions.noSystem().setAllowUnresolved(true));
    }

    /** Returns the default of every setting under {@code root}, by full key. */
    static SortedMap<String, ConfigValue> settingsUnder(String root, Config defaults) {
        SortedMap<String, ConfigValue> settings = new TreeMap<>();
        if (defaults.hasPath(root)) {
            for (var setting : defaults.getConfig(root).entrySet()) {
                settings.put(root + "." + String.join(".", ConfigUtil.splitPath(setting.getKey())), setting.getValue());
            }
        }
        return settings;
    }
}
