package dev.muster.runtime.config;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigResolveOptions;
import com.typesafe.config.ConfigValueFactory;
import dev.muster.persistence.postgresql.connection.PostgresqlSettings;
import dev.muster.persistence.provider.SqliteProvider;
import dev.muster.persistence.sqlite.JournalFiles;
import java.nio.file.Path;
import java.util.function.Consumer;

/**
 * Chooses the store if {@code muster.store} is not set. A PostgreSQL URL selects PostgreSQL, unless the node has a
 * SQLite store: earlier releases ignored such a URL, so the application's data is in that file.
 */
public final class StoreSelection {
    private static final String STORE = "muster.store";
    private static final String URL = PostgresqlSettings.ROOT + ".url";
    private static final String UNSET = "(unset)";

    /** The origin of a value that this class has chosen. */
    private static final String IMPLIED = "the default of a node with " + URL;

    private StoreSelection() {}

    /**
     * Returns whether a PostgreSQL URL is set and {@code muster.store} is not.
     *
     * @param configured the settings of all sources except the defaults, possibly unresolved
     * @param merged the same settings with the defaults, resolved
     */
    public static boolean isSelectedByUrl(Config configured, Config merged) {
        if (merged.getString(URL).isEmpty() || !merged.getString(STORE).equals("sqlite")) {
            return false;
        }
        Config withoutDefault = configured
                .withFallback(merged.withValue(STORE, ConfigValueFactory.fromAnyRef(UNSET)))
                .resolve(ConfigResolveOptions.defaults().setAllowUnresolved(true));
        return withoutDefault.getString(STORE).equals(UNSET);
    }

    /** Selects PostgreSQL if only its URL is set. Reads no file. */
    static Config followUrl(Config configured, Config merged) {
        return isSelectedByUrl(configured, merged) ? imply(merged, "postgresql") : merged;
    }

    /** Returns to SQLite, with a warning, if only the URL has selected PostgreSQL and a SQLite store exists. */
    public static Config keepExistingStore(Config merged, Consumer<String> warnings) {
        if (!isImplied(merged)) {
            return merged;
        }
        Path file = Path.of(merged.getString("muster.data"), JournalFiles.NAME).toAbsolutePath();
        if (!SqliteProvider.hasStore(file)) {
            return merged;
        }
        warnings.accept(
                "The setting " + URL + " has no effect, because muster.store is not set and the SQLite store ["
                        + file
                        + "] exists. The node keeps using that file, and cannot form a cluster with nodes that use PostgreSQL. Move the data with muster ctl journal copy, or set muster.store to sqlite, or to postgresql to leave the file behind");
        return imply(merged, "sqlite");
    }

    /** Returns whether this class has chosen the store. */
    static boolean isImplied(Config merged) {
        return merged.getValue(STORE).origin().description().equals(IMPLIED);
    }

    private static Config imply(Config merged, String store) {
        return merged.withValue(STORE, ConfigValueFactory.fromAnyRef(store, IMPLIED));
    }
}
