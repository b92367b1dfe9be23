package dev.muster.persistence.ctl;

import com.typesafe.config.Config;
import dev.muster.persistence.command.StoreCommandResult;
import java.util.List;
import java.util.Map;

/**
 * Carries out {@code muster ctl reshard}. The runtime module provides the implementation as a service, because this
 * module does not depend on the sharding module, whose data is converted.
 */
public interface Resharder {
    /**
     * The parsed command line.
     *
     * @param store the value of {@code muster.store}
     * @param storeConfig the settings of the store and its driver, under their usual paths
     * @param unrecordedTypes the types to convert in addition to those that the store records for the cluster
     * @param newSeparators the types whose placement key changes, each with its separator or an empty string
     * @param isApplied false for a dry run
     * @param isStopConfirmed whether the operator vouches that the nodes are stopped, for a store that cannot tell
     */
    record Request(
            String store,
            Config storeConfig,
            String clusterName,
            int shards,
            List<String> unrecordedTypes,
            Map<String, String> newSeparators,
            boolean isApplied,
            boolean isStopConfirmed) {}

    /**
     * Runs the command. Blocks.
     *
     * @throws IllegalArgumentException if the request is invalid
     * @throws IllegalStateException if the change is refused or fails; it can be repeated
     */
    StoreCommandResult reshard(Request request);
}
