package dev.muster.spring.settings;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import com.typesafe.config.ConfigResolveOptions;
import com.typesafe.config.ConfigUtil;
import com.typesafe.config.ConfigValue;
import java.util.SortedMap;
import java.util.TreeMap;

/** The files {@code reference.conf} on the class path, without what the environment or system properties say. */
final class ReferenceDefaults {
    private ReferenceDefaults() {}

    /** All of them as one. */
    static Config load() {
        return ConfigFactory.defaultReferenceUnresolved()
                .resolve(ConfigResolveOptions.noSystem().setAllowUnresolved(true));
    }

    /** The settings below {@code root} with their defaults. */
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
