package dev.muster.benchmarks.manynodes;

import java.util.Locale;

/** The protocol to which a message between two nodes belongs. */
enum MessageKind {
    LEASES,
    SWIM,
    /** Pekko's gossip and heartbeats, and Muster's formation. */
    GOSSIP,
    /** The shard coordinator, placement and hand-offs. */
    SHARDS,
    /** Requests, replies and their credit. */
    STREAMS,
    REPLICATION,
    /** Handshakes, death watch, acknowledgments, and anything else. */
    OTHER;

    /** Classifies a message by its class and, if several protocols use that class, by the receiving actor's name. */
    static MessageKind of(Class<?> message, String receiver) {
        String name = message.getName();
        if (name.endsWith(".ControlFrame")) {
            return switch (receiver) {
                case "downingProvider" -> LEASES;
                case "muster-swim" -> SWIM;
                case "muster-formation" -> GOSSIP;
                default -> OTHER;
            };
        }
        if (name.startsWith("dev.muster.crdt.")) {
            return REPLICATION;
        }
        if (name.startsWith("dev.muster.sharding.cluster.transport.") || name.startsWith("dev.muster.benchmarks.")) {
            return STREAMS;
        }
        if (name.matches(
                "dev\\.muster\\.sharding\\..*|org\\.apache\\.pekko\\.cluster\\.(sharding|ddata|singleton).*")) {
            return SHARDS;
        }
        return name.startsWith("org.apache.pekko.cluster.") ? GOSSIP : OTHER;
    }

    String label() {
        return name().toLowerCase(Locale.ROOT);
    }
}
