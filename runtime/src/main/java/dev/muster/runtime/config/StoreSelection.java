package dev.muster.runtime.config;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigResolveOptions;
import com.typesafe.config.ConfigValueFactory;
import dev.muster.membership.risk.Risk;
import dev.muster.persistence.postgresql.connection.PostgresqlSettings;
import dev.muster.persistence.provider.SqliteProvider;
import dev.muster.persistence.sqlite.JournalFiles;
import java.nio.file.Path;

/**
 * Chooses the store if {@code muster.store} is not set. A PostgreSQL URL selects PostgreSQL. If the node also has a
 * SQLite store, either may hold the application's data, so the user has to choose.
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
        return isSelectedByUrl(configured, merged)
                ? merged.withValue(STORE, ConfigValueFactory.fromAnyRef("postgresql", IMPLIED))
                : merged;
    }

    /** Refuses a node that has a SQLite store, if only the URL has selected PostgreSQL. */
    public static void checkExistingStore(Config merged, Findings findings) {
        Path file = Path.of(merged.getString("muster.data"), JournalFiles.NAME).toAbsolutePath();
        if (merged.getValue(STORE).origin().description().equals(IMPLIED) && SqliteProvider.hasStore(file)) {
            findings.refuse(
                    Risk.unacceptable("The setting " + URL + " selects PostgreSQL, but the SQLite store [" + file
                            + "] exists. Move its data with muster ctl journal copy, set muster.store to postgresql to"
                            + " leave the file behind, or remove the URL to keep using it"));
        }
    }
}
