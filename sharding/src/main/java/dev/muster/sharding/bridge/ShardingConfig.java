package dev.muster.sharding.bridge;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigValueFactory;
import dev.muster.entities.delivery.ReplyRetentionReader;
import dev.muster.entities.foundation.threads.BlockingLimits;
import dev.muster.sharding.cluster.placement.ShardBalancing;
import dev.muster.sharding.cluster.routing.GracefulLeave;
import dev.muster.sharding.cluster.transport.StreamTransport;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

/** The parts of a node's configuration that this module reads itself. */
public final class ShardingConfig {
    /** The dispatcher of the streams between nodes. */
    public static final String TRANSPORT_DISPATCHER = StreamTransport.DISPATCHER;

    private ShardingConfig() {}

    /** Gives the leave a shutdown phase of its own, so that the application's tasks in earlier phases can use entities. */
    public static Config withLeavePhase(Config config) {
        List<String> phases = new ArrayList<>(config.getStringList(GracefulLeave.REGION_DEPENDENCIES_KEY));
        phases.add(GracefulLeave.PHASE);
        return config.withValue(GracefulLeave.REGION_DEPENDENCIES_KEY, ConfigValueFactory.fromIterable(phases));
    }

    /** Returns the time that a node has to pass on or finish its work, from the start of its shutdown. */
    public static Duration leaveBudget(Config config) {
        return config.getDuration("pekko.coordinated-shutdown.phases." + GracefulLeave.PHASE + ".timeout");
    }

    /** Reads the settings of stored replies, blocking calls and load balancing, and throws if one is invalid. */
    public static void validate(Config config) {
        ReplyRetentionReader.read(config);
        BlockingLimits.read(config);
        ShardBalancing.readSettings(config);
    }
}
