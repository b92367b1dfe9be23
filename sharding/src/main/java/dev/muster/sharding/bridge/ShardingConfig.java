package dev.muster.sharding.bridge;

import com.typesafe.config.Config;
import dev.muster.sharding.cluster.placement.ShardBalancing;
import dev.muster.sharding.cluster.transport.StreamTransport;
import dev.muster.sharding.core.delivery.ReplyRetentionReader;
import dev.muster.sharding.foundation.threads.BlockingLimits;

/** The parts of a node's configuration that this module reads itself. */
public final class ShardingConfig {
    /** The dispatcher of the streams between nodes. */
    public static final String TRANSPORT_DISPATCHER = StreamTransport.DISPATCHER;

    private ShardingConfig() {}

    /** Reads the settings of stored replies, blocking calls and load balancing, and throws if one is invalid. */
    public static void validate(Config config) {
        ReplyRetentionReader.read(config);
        BlockingLimits.read(config);
        ShardBalancing.readSettings(config);
    }
}
