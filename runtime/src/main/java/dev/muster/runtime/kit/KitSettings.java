package dev.muster.runtime.kit;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import dev.muster.membership.settings.SettingsFiles.PropertiesUse;
import dev.muster.runtime.config.SettingsReader;
import dev.muster.runtime.startup.StartupPlan;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;

/**
 * Reads the settings of a simulated application as a node does, from the builder, the system properties and
 * {@code application.conf}. Environment variables are left out, so that a seed gives the same run on every machine.
 *
 * <p>Reading takes longer than a typical seed, so the results are cached for as long as Typesafe Config caches the
 * defaults, which ends when the class loader changes or its caches are invalidated. Thread safe.
 */
final class KitSettings {
    private static final int MAX_CACHED = 1000;

    private static volatile @Nullable KitSettings current;

    private final Config defaults;
    private final SettingsReader reader = SettingsReader.fromClassPath();
    private final Map<Boolean, Config> applicationsBySpringUse = new ConcurrentHashMap<>();
    private final Map<Map<String, Object>, Config> cache = new ConcurrentHashMap<>();

    private KitSettings(Config defaults) {
        this.defaults = defaults;
    }

    /** Returns the settings under {@code muster}. Throws if a key is unknown or its value is malformed. */
    @SuppressWarnings("ReferenceEquality") // Another instance means that the sources were loaded again.
    static Config read(Map<String, Object> builderSettings) {
        Config defaults = ConfigFactory.defaultReference();
        KitSettings settings = current;
        if (settings == null || settings.defaults != defaults || settings.cache.size() >= MAX_CACHED) {
            settings = new KitSettings(defaults);
            current = settings;
        }
        return settings.cache.computeIfAbsent(builderSettings, settings::merge);
    }

    private Config merge(Map<String, Object> builderSettings) {
        Config application = applicationsBySpringUse.computeIfAbsent(
                builderSettings.containsKey(StartupPlan.SPRING_READS_PROPERTIES_KEY),
                unused -> StartupPlan.loadApplicationConfig(
                        builderSettings, PropertiesUse.UNCONDITIONAL)); // No profile is active.
        return reader.merge(SettingsReader.parseBuilder(builderSettings), application, Map.of())
                .withOnlyPath("muster");
    }
}
