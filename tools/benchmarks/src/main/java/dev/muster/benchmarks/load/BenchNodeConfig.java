package dev.muster.benchmarks.load;

import dev.muster.benchmarks.process.NamedValues;
import java.nio.file.Path;
import java.time.Duration;

/**
 * The configuration of one benchmark node, in a form that applies to all subjects.
 *
 * @param endpoint the node's own endpoint
 * @param seed the endpoint of the node to join, or its own if it forms the cluster
 * @param shards the number of shards per entity type
 * @param passivateAfter the idle timeout of the minimal entities; Muster's counter entities are never passivated
 * @param dataDirectory the directory for the node's files
 */
public record BenchNodeConfig(
        NodeEndpoint endpoint, NodeEndpoint seed, int shards, Duration passivateAfter, Path dataDirectory) {
    /** An idle timeout that is longer than any run. */
    public static final Duration NO_PASSIVATION = Duration.ofDays(1);

    /** Parses the start parameters of a child JVM. */
    public static BenchNodeConfig fromParams(NamedValues params) {
        return new BenchNodeConfig(
                NodeEndpoint.parse(params.getString("place")),
                NodeEndpoint.parse(params.getString("seed")),
                params.getInt("shards"),
                Duration.ofMillis(params.getInt("passivate")),
                Path.of(params.getString("data")));
    }

    /** Encodes this configuration as the start parameters of a child JVM. */
    public NamedValues toParams() {
        return NamedValues.empty()
                .with("place", endpoint.address())
                .with("seed", seed.address())
                .with("shards", shards)
                .with("passivate", passivateAfter.toMillis())
                .with("data", dataDirectory);
    }
}
