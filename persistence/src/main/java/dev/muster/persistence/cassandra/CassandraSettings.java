package dev.muster.persistence.cassandra;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigException;
import java.util.Collections;
import java.util.List;
import java.util.SortedSet;
import java.util.TreeSet;

/**
 * Settings of the Cassandra store, one set per actor system. {@code reference.conf} holds the defaults under
 * {@code muster.persistence.cassandra}. Where the servers are, and how to speak to them, is the driver's own configuration under
 * {@code datastax-java-driver}.
 *
 * @param keyspace where the tables are: 1 to 48 letters, digits and underscores, a letter first. Default {@code muster}
 * @param schema who creates the tables. Default {@code REQUIRED}
 * @param staleWritesFoundAtRecovery names of entity types whose writes are not compared with the fence, which makes them
 *     faster: what a stale owner still writes is accepted, and only the next recovery finds it. {@code *} stands for all
 *     types. Default none
 * @param driver the driver's configuration
 */
public record CassandraSettings(
        String keyspace, Schema schema, SortedSet<String> staleWritesFoundAtRecovery, Config driver) {

    private static final String ROOT = "muster.persistence.cassandra";

    /** Who creates the tables. */
    public enum Schema {
        /** Somebody has, by {@code ./muster ctl schema --apply}; a store without them is refused. */
        REQUIRED,
        /** The first node that misses them, with one copy of everything: for development, on loopback only. */
        CREATED
    }

    /** Checks every value and copies the set. */
    public CassandraSettings {
        if (!keyspace.matches("[A-Za-z][A-Za-z0-9_]{0,47}")) {
            throw new IllegalArgumentException(ROOT
                    + ".keyspace must be 1 to 48 letters, digits and underscores, a letter first, was \"" + keyspace
                    + "\"");
        }
        staleWritesFoundAtRecovery = Collections.unmodifiableSortedSet(new TreeSet<>(staleWritesFoundAtRecovery));
        DriverSettings.validate(driver);
        if (schema == Schema.CREATED && !DriverSettings.isLoopbackOnly(driver)) {
            throw new IllegalArgumentException(
                    ROOT + ".schema must be required unless all of " + DriverSettings.CONTACT_POINTS
                            + " are loopback addresses, because tables that a node creates have only one replica, was created");
        }
    }

    /**
     * The settings in a whole configuration, that of an actor system.
     *
     * @throws IllegalArgumentException if a value is missing or out of range; the message names its key
     */
    public static CassandraSettings from(Config config) {
        try {
            Config cassandra = config.getConfig(ROOT);
            List<String> types = cassandra.getStringList("stale-writes-found-at-recovery");
            return new CassandraSettings(
                    cassandra.getString("keyspace"),
                    parseSchemaMode(cassandra.getString("schema")),
                    new TreeSet<>(types),
                    config.getConfig(DriverSettings.ROOT));
        } catch (ConfigException unreadable) {
            throw new IllegalArgumentException(String.valueOf(unreadable.getMessage()), unreadable);
        }
    }

    /** Whether the writes of an entity type are compared with the fence, as they are unless the settings say otherwise. */
    public boolean isEachWriteFenced(String type) {
        return !staleWritesFoundAtRecovery.contains(type) && !staleWritesFoundAtRecovery.contains("*");
    }

    private static Schema parseSchemaMode(String name) {
        return switch (name) {
            case "required" -> Schema.REQUIRED;
            case "created" -> Schema.CREATED;
            default ->
                throw new IllegalArgumentException(ROOT + ".schema must be required or created, was \"" + name + "\"");
        };
    }
}
