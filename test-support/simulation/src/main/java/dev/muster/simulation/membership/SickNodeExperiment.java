package dev.muster.simulation.membership;

import dev.muster.simulation.downing.DowningSimulation;
import java.time.Duration;
import java.util.List;
import java.util.stream.LongStream;

/**
 * Twenty nodes, of which one stands still again and again and loses three in ten of all messages for two minutes; then it is well, or
 * leaves. Nobody else may be removed, and all must be well afterwards, with the sick one or without it.
 */
final class SickNodeExperiment {
    private static final int SEEDS = 100;
    private static final int NODES = 20;
    private static final Duration SICKNESS = Duration.ofMinutes(2);

    private SickNodeExperiment() {}

    static Figures run(SimOptions options) {
        List<DowningSimulation.Sickness> runs = LongStream.range(0, options.seedsOr(SEEDS))
                .parallel()
                .mapToObj(offset -> DowningSimulation.sick(options.firstSeed() + offset, NODES, SICKNESS))
                .toList();
        Figures figures = new Figures();
        int healthyRemoved = 0;
        int removed = 0;
        for (DowningSimulation.Sickness run : runs) {
            healthyRemoved += run.healthyRemoved();
            removed += run.isRemoved() ? 1 : 0;
            run.broken().ifPresent(what -> figures.require(false, "seed " + run.seed() + ": " + what));
        }
        return figures.add("sick.runs", runs.size())
                .add("sick.removed", removed)
                .add("sick.recovered", runs.size() - removed)
                .atMost("sick.healthy-removed", healthyRemoved, 0);
    }
}
