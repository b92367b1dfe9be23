package dev.muster.runtime.config;

import com.typesafe.config.Config;
import java.util.List;
import java.util.Locale;

/**
 * Validates the settings of the journal and snapshot plugins at startup. Pekko reads them only when an entity first
 * needs the plugin, so a misconfigured node would otherwise appear to start normally.
 */
public final class PersistencePluginCheck {
    private static final List<String> REPLAY_FILTER_MODES = List.of("fail", "warn", "repair-by-discard-old", "off");

    private PersistencePluginCheck() {}

    /**
     * Validates the plugins that an actor system's configuration selects.
     *
     * @throws IllegalArgumentException if a plugin cannot work; the message names the key
     */
    public static void check(Config config) {
        String journal = config.getString("pekko.persistence.journal.plugin");
        String snapshot = config.getString("pekko.persistence.snapshot-store.plugin");
        for (String plugin : List.of(journal, snapshot)) {
            requireClass(config, plugin + ".class");
            requireDispatcher(config, plugin + ".plugin-dispatcher");
        }
        requireDispatcher(config, journal + ".replay-dispatcher");
        String mode = journal + ".replay-filter.mode";
        if (config.hasPath(mode)
                && !REPLAY_FILTER_MODES.contains(config.getString(mode).toLowerCase(Locale.ROOT))) {
            throw new IllegalArgumentException(mode + " must be one of " + String.join(", ", REPLAY_FILTER_MODES)
                    + ", was '" + config.getString(mode) + "'");
        }
    }

    private static void requireClass(Config config, String key) {
        String name = config.getString(key);
        try {
            Class.forName(name, false, PersistencePluginCheck.class.getClassLoader());
        } catch (ClassNotFoundException e) {
            throw new IllegalArgumentException(key + " must be a class on the class path, was '" + name + "'", e);
        }
    }

    private static void requireDispatcher(Config config, String key) {
        if (config.hasPath(key) && !config.hasPath(config.getString(key))) {
            throw new IllegalArgumentException(key + " must be the path of a dispatcher in the configuration, was '"
                    + config.getString(key) + "'");
        }
    }
}
