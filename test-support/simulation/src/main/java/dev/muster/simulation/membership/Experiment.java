package dev.muster.simulation.membership;

import java.util.Arrays;
import java.util.EnumSet;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.Collectors;

/** The experiments that {@code --experiment} names; each states what it must reach. */
enum Experiment {
    /** The Lifeguard paper's set-up, with plain SWIM, Lifeguard and Muster side by side. */
    LIFEGUARD,
    /** Ten nodes to ten thousand. */
    SCALE,
    /** One link or one direction cut. */
    ONEWAY,
    /** Many join at once, many restart at once. */
    CHURN,
    /** A partition of an hour. */
    HEAL,
    /** Nodes that start at once and know little. */
    FORMATION,
    /** One sick node in a cluster that downs members. */
    SICK,
    /** Every order of some disturbances of a small cluster that downs members. */
    EXPLORE,
    /** Clusters from their first node on, with and without a store. */
    CLUSTER;

    private static final Set<Experiment> DOWNING_EXPERIMENTS = EnumSet.of(SICK, EXPLORE, CLUSTER);

    /** The one called {@code name}, of those there are for {@code subject}. */
    static Experiment byName(String subject, String name) {
        List<Experiment> candidates = Arrays.stream(values())
                .filter(experiment -> subject.equals("downing") == DOWNING_EXPERIMENTS.contains(experiment))
                .toList();
        return candidates.stream()
                .filter(experiment -> experiment.optionValue().equals(name))
                .findFirst()
                .orElseThrow(() -> new IllegalArgumentException("--experiment must be one of "
                        + candidates.stream().map(Experiment::optionValue).collect(Collectors.joining(", ")) + ", was "
                        + name));
    }

    private String optionValue() {
        return name().toLowerCase(Locale.ROOT);
    }

    ExperimentReport run(SimOptions options) {
        Function<SimOptions, ExperimentReport> experiment = switch (this) {
            case LIFEGUARD -> LifeguardExperiment::run;
            case SCALE -> ScaleExperiment::run;
            case ONEWAY -> OneWayExperiment::run;
            case CHURN -> ChurnExperiment::run;
            case HEAL -> HealExperiment::run;
            case FORMATION -> FormationExperiment::run;
            case SICK -> SickNodeExperiment::run;
            case EXPLORE -> ExplorationExperiment::run;
            case CLUSTER -> ClusterExperiment::run;
        };
        return experiment.apply(options);
    }
}
