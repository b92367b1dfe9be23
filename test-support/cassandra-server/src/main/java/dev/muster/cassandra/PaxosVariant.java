package dev.muster.cassandra;

import java.util.Locale;

/** The protocol behind conditional writes: Cassandra's {@code paxos_variant}. */
public enum PaxosVariant {
    /** Cassandra's default, with four round trips per conditional write. */
    V1,
    /** Available since Cassandra 4.1, with two round trips per conditional write. */
    V2;

    String toYaml() {
        return "paxos_variant: " + name().toLowerCase(Locale.ROOT);
    }
}
