package dev.muster.benchmarks.load;

import dev.muster.benchmarks.process.NamedValues;
import java.nio.file.Path;
import java.time.Duration;

/**
 * Where and how a node runs; the same for all subjects.
 *
 * @param endpoint its own
 * @param seed the place of the node it joins; its own if it forms the cluster
 * @param shards how many shards each entity type has
 * @param passivateAfter how long an entity of the light kind may be idle; the loaded kind stays
 * @param dataDirectory a folder for what the node writes
 */
public record BenchNodeConfig(
        NodeEndpoint endpoint, NodeEndpoint seed, int shards, Duration passivateAfter, Path dataDirectory) {
    /** Longer than any run. */
    public static final Duration NO_PASSIVATION = Duration.ofDays(1);

    /** Reads a site from what a child was started with. */
    public static BenchNodeConfig fromParams(NamedValues params) {
        return new BenchNodeConfig(
                NodeEndpoint.parse(params.getString("place")),
                NodeEndpoint.parse(params.getString("seed")),
                params.getInt("shards"),
                Duration.ofMillis(params.getInt("passivate")),
                Path.of(params.getString("data")));
    }

    /** What a child reads it from. */
    public NamedValues toParams() {
        return NamedValues.empty()
                .with("place", endpoint.address())
                .with("seed", seed.address())
                .with("shards", shards)
                .with("passivate", passivateAfter.toMillis())
                .with("data", dataDirectory);
    }
}
