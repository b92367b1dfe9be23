package dev.muster.sharding.cluster.placement;

/** The reason why the coordinator moves a shard between two running hosts. */
enum MoveCause {
    /** A host or a zone has more than its share of all shards. */
    QUOTA,
    /** The shards in use are skewed. */
    USAGE,
    /** A host is overloaded. This includes the shard that it receives in exchange. */
    LOAD,
    /** A host has lost the store, and another one reaches it. */
    STORE,
    /** The release of its host cannot read one of its entities. */
    RELEASE
}
