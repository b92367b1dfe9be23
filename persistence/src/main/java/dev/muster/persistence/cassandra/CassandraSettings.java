package dev.muster.persistence.cassandra;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigException;

/**
 * The settings of the Cassandra store for one actor system, read from {@code muster.persistence.cassandra}. Contact
 * points, TLS and authentication are part of the driver's configuration under {@code datastax-java-driver}.
 *
 * @param keyspace the keyspace that contains the tables: 1 to 48 letters, digits and underscores, starting with a
 *     letter. Key {@code keyspace}, default {@code muster}
 * @param schema whether the tables must already exist. Key {@code schema}, default {@code required}
 * @param driver the driver's configuration, relative to {@code datastax-java-driver}
 */
public record CassandraSettings(String keyspace, Schema schema, Config driver) {

    private static final String ROOT = "muster.persistence.cassandra";

    /** Determines what a node does if the tables are missing. */
    public enum Schema {
        /** The node fails. Create the tables beforehand with {@code ./muster ctl schema --apply}. */
        REQUIRED,
        /**
         * The node creates the tables with a replication factor of 1. For development only: all contact points must be
         * loopback addresses.
         */
        CREATED
    }

    /**
     * Validates the settings.
     *
     * @throws IllegalArgumentException if a value is invalid; the message names its key
     */
    public CassandraSettings {
        if (!keyspace.matches("[A-Za-z][A-Za-z0-9_]{0,47}")) {
            throw new IllegalArgumentException(ROOT
                    + ".keyspace must be 1 to 48 letters, digits and underscores, a letter first, was \"" + keyspace
                    + "\"");
        }
        DriverSettings.validate(driver);
        if (schema == Schema.CREATED && !DriverSettings.isLoopbackOnly(driver)) {
            throw new IllegalArgumentException(
                    ROOT + ".schema must be required unless all of " + DriverSettings.CONTACT_POINTS
                            + " are loopback addresses, because tables that a node creates have only one replica, was created");
        }
    }

    /**
     * Reads the settings from the root configuration of an actor system.
     *
     * @throws IllegalArgumentException if a value is missing or out of range; the message names its key
     */
    public static CassandraSettings from(Config config) {
        try {
            Config cassandra = config.getConfig(ROOT);
            return new CassandraSettings(
                    cassandra.getString("keyspace"),
                    parseSchemaMode(cassandra.getString("schema")),
                    config.getConfig(DriverSettings.ROOT));
        } catch (ConfigException unreadable) {
            throw new IllegalArgumentException(String.valueOf(unreadable.getMessage()), unreadable);
        }
    }

    CassandraSettings withRequiredSchema() {
        return new CassandraSettings(keyspace, Schema.REQUIRED, driver);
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
