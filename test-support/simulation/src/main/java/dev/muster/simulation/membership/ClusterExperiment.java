package dev.muster.simulation.membership;

import dev.muster.simulation.downing.ClusterRun;
import java.util.stream.LongStream;

/** Clusters from their first node on, with and without a store: there must be one in the end, and never two that share a store. */
final class ClusterExperiment {
    private static final int SEEDS = 100;

    private ClusterExperiment() {}

    static Figures run(SimOptions options) {
        Figures figures = new Figures();
        for (ClusterRun.Store store : ClusterRun.Store.values()) {
            int seeds = options.seedsOr(SEEDS);
            LongStream.range(options.firstSeed(), options.firstSeed() + seeds)
                    .parallel()
                    .mapToObj(seed -> ClusterRun.run(seed, store)
                            .map(broken -> "seed " + seed + " with store " + store + ": " + broken))
                    .forEachOrdered(broken -> broken.ifPresent(what -> figures.require(false, what)));
            figures.add("cluster.runs." + (store == ClusterRun.Store.SHARED ? "with-store" : "without-store"), seeds);
        }
        figures.add("cluster.runs-broken", figures.missed().size());
        return figures;
    }
}
