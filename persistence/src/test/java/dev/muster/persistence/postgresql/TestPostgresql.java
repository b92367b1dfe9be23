package dev.muster.persistence.postgresql;

import static org.junit.jupiter.api.Assumptions.assumeTrue;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import com.typesafe.config.ConfigValueFactory;
import dev.muster.postgresql.PostgresqlServer;

/** Builds the configuration that selects Muster's PostgreSQL plugins. */
public final class TestPostgresql {
    private static String sharedUrl;

    private TestPostgresql() {}

    /** Returns the server that the tests of this JVM share, and skips the test if PostgreSQL is not installed. */
    public static PostgresqlServer server() {
        PostgresqlServer.unavailableReason().ifPresent(reason -> assumeTrue(false, reason));
        return PostgresqlServer.shared();
    }

    /** Returns the URL of the database for tests that use ids of their own. */
    public static synchronized String sharedUrl() {
        if (sharedUrl == null) {
            sharedUrl = server().createDatabase();
        }
        return sharedUrl;
    }

    public static Config shared() {
        return on(sharedUrl());
    }

    public static Config on(String url) {
        return ConfigFactory.parseString("""
        pekko.persistence.journal.plugin = "muster.persistence.postgresql.journal"
        pekko.persistence.snapshot-store.plugin = "muster.persistence.postgresql.snapshot"
        pekko.persistence.state.plugin = "muster.persistence.postgresql.state"
        pekko.loglevel = OFF
        pekko.stdout-loglevel = OFF
        pekko.log-dead-letters = off
        pekko.test.single-expect-default = 30s
        """)
                .withValue("muster.persistence.postgresql.url", ConfigValueFactory.fromAnyRef(url));
    }
}
