package dev.muster.benchmarks.store;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import dev.muster.benchmarks.process.NamedValues;
import dev.muster.cassandra.CassandraServer;
import dev.muster.runtime.Node;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/** Selects the store of a benchmark node. The parent creates the values, and the child applies them to its node. */
public final class BenchStore {
    private BenchStore() {}

    /** Returns the values that select the SQLite store in a directory. */
    public static NamedValues sqlite(Path directory) {
        return NamedValues.empty().with("store", "sqlite").with("location", directory);
    }

    /** Returns the values that select a PostgreSQL database. Send them in a command if the URL has a password. */
    public static NamedValues postgresql(String url) {
        return NamedValues.empty().with("store", "postgresql").with("location", url);
    }

    /** Returns the values that select a Cassandra keyspace, which is created if it does not exist. */
    public static NamedValues cassandra(String server, String keyspace) {
        return NamedValues.empty()
                .with("store", "cassandra")
                .with("location", server)
                .with("keyspace", keyspace);
    }

    /** Returns the directory, JDBC URL or server address of the selected store. */
    public static String location(NamedValues values) {
        return values.getString("location");
    }

    /** Makes a node use the selected store. */
    public static Node.Builder configure(Node.Builder node, NamedValues values) {
        String store = values.getString("store");
        return switch (store) {
            case "sqlite" -> node.data(Path.of(location(values)));
            case "postgresql" -> node.postgresql(location(values));
            case "cassandra" ->
                node.cassandra(CassandraServer.DATACENTER, location(values)).settings(keyspaceSettings(values));
            default -> throw unknownStore(store);
        };
    }

    /** Returns the settings that make a plain actor system use the Pekko Persistence plugins of the selected store. */
    public static Config pluginConfig(NamedValues values) {
        String store = values.getString("store");
        String prefix = "muster.persistence." + store;
        Map<String, Object> settings = new LinkedHashMap<>();
        settings.put("pekko.persistence.journal.plugin", prefix + ".journal");
        settings.put("pekko.persistence.snapshot-store.plugin", prefix + ".snapshot");
        switch (store) {
            case "sqlite" ->
                settings.put(
                        prefix + ".file",
                        Path.of(location(values), "journal.db").toString());
            case "postgresql" -> settings.put(prefix + ".url", location(values));
            case "cassandra" -> {
                settings.putAll(keyspaceSettings(values));
                settings.put("datastax-java-driver.basic.contact-points", List.of(location(values)));
                settings.put(
                        "datastax-java-driver.basic.load-balancing-policy.local-datacenter",
                        CassandraServer.DATACENTER);
            }
            default -> throw unknownStore(store);
        }
        return ConfigFactory.parseMap(settings);
    }

    private static Map<String, String> keyspaceSettings(NamedValues values) {
        return Map.of(
                "muster.persistence.cassandra.keyspace",
                values.getString("keyspace"),
                "muster.persistence.cassandra.schema",
                "created");
    }

    private static IllegalArgumentException unknownStore(String store) {
        return new IllegalArgumentException("store must be sqlite, postgresql or cassandra, was " + store);
    }
}
