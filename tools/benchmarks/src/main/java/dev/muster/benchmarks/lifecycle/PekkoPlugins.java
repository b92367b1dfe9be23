package dev.muster.benchmarks.lifecycle;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import dev.muster.benchmarks.process.NamedValues;
import dev.muster.benchmarks.store.BenchStore;
import dev.muster.cassandra.CassandraServer;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.Objects;

/** Sets up Pekko's own persistence plugins, with their defaults except for a longer timeout on Cassandra. */
public final class PekkoPlugins {
    /** The schema that the JDBC plugin ships in its jar. */
    private static final String JDBC_SCHEMA = "/schema/postgres/postgres-create-schema.sql";

    private PekkoPlugins() {}

    /** Returns the settings for the PostgreSQL database or Cassandra keyspace that {@link BenchStore} values select. */
    public static Config prepare(NamedValues store) throws IOException, SQLException {
        String location = BenchStore.location(store);
        return store.getString("store").equals("cassandra")
                ? cassandraConfig(location, store.getString("keyspace"))
                : prepareJdbc(location);
    }

    private static Config cassandraConfig(String server, String keyspace) {
        return ConfigFactory.parseString("""
                pekko.persistence.journal.plugin = pekko.persistence.cassandra.journal
                pekko.persistence.snapshot-store.plugin = pekko.persistence.cassandra.snapshot
                pekko.persistence.cassandra {
                  journal { keyspace = %1$s, keyspace-autocreate = true, tables-autocreate = true }
                  snapshot { keyspace = %1$s_snapshots, keyspace-autocreate = true, tables-autocreate = true }
                  events-by-tag.enabled = false
                }
                datastax-java-driver.basic.request.timeout = 20s
                datastax-java-driver.basic.contact-points = ["%2$s"]
                datastax-java-driver.basic.load-balancing-policy.local-datacenter = %3$s
                """.formatted(keyspace, server, CassandraServer.DATACENTER));
    }

    private static Config prepareJdbc(String url) throws IOException, SQLException {
        try (InputStream schema =
                        Objects.requireNonNull(PekkoPlugins.class.getResourceAsStream(JDBC_SCHEMA), JDBC_SCHEMA);
                Connection connection = DriverManager.getConnection(url);
                Statement statement = connection.createStatement()) {
            for (String sql : new String(schema.readAllBytes(), StandardCharsets.UTF_8).split(";", -1)) {
                statement.execute(sql);
            }
        }
        return ConfigFactory.parseString("""
                pekko.persistence.journal.plugin = jdbc-journal
                pekko.persistence.snapshot-store.plugin = jdbc-snapshot-store
                jdbc-journal.use-shared-db = slick
                jdbc-snapshot-store.use-shared-db = slick
                pekko-persistence-jdbc.shared-databases.slick {
                  profile = "slick.jdbc.PostgresProfile$"
                  db { url = "%s", driver = org.postgresql.Driver }
                }
                """.formatted(url));
    }
}
