package dev.muster.suites;

import dev.muster.postgresql.PostgresqlServer;
import org.junit.platform.launcher.LauncherSession;
import org.junit.platform.launcher.LauncherSessionListener;

/**
 * Runs all test clusters on PostgreSQL if {@code -Dsuites.store=postgresql} is set. It starts a server and passes its
 * URL to the kit. A missing server fails the run, because skipping every test would look like success.
 */
public final class StoreSelector implements LauncherSessionListener {
    /** The kit's option, which it reads before each test. */
    static final String URL_OPTION = "cluster.postgresql";

    private static final String STORE_OPTION = "suites.store";

    @Override
    public void launcherSessionOpened(LauncherSession session) {
        String store = System.getProperty(STORE_OPTION, "sqlite");
        switch (store) {
            case "sqlite" -> {}
            case "postgresql" ->
                System.setProperty(URL_OPTION, PostgresqlServer.shared().url());
            default ->
                throw new IllegalArgumentException(STORE_OPTION + " must be sqlite or postgresql, was '" + store + "'");
        }
    }
}
