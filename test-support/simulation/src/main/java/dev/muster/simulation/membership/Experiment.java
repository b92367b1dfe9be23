package dev.muster.simulation.membership;

import java.util.Arrays;
import java.util.EnumSet;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.Collectors;

/** The experiments that {@code --experiment} selects. Each one checks its measurements against targets. */
enum Experiment {
    /** Compares plain SWIM, Lifeguard and Muster in the setup of the Lifeguard paper. */
    LIFEGUARD,
    /** Measures load and dissemination time with 10 to 10,000 nodes. */
    SCALE,
    /** Cuts one network link at a time, in one or both directions, and checks that no node is declared unreachable. */
    ONEWAY,
    /** Lets many nodes join at once, and then restart at once. */
    CHURN,
    /** Heals a partition that has lasted an hour. */
    HEAL,
    /** Starts nodes concurrently and checks that they form exactly one cluster. */
    FORMATION,
    /** Makes one node stall and lose messages, and checks that no healthy node is downed as a result. */
    SICK,
    /** Model-checks downing in a small cluster by trying every ordering of a few faults and membership changes. */
    EXPLORE,
    /**
     * Simulates clusters from the start of their first node, with and without a shared database, and checks that
     * exactly one cluster remains.
     */
    CLUSTER,
    /** Combines faults that must not stop a cluster, and checks that it serves again in time. */
    STABILITY;

    private static final Set<Experiment> DOWNING_EXPERIMENTS = EnumSet.of(SICK, EXPLORE, CLUSTER, STABILITY);

    /**
     * Returns the experiment with the given name. Throws if there is none for {@code subject}, which is the simulation
     * chosen on the command line: membership, formation or downing.
     */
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
            case STABILITY -> StabilityExperiment::run;
        };
        return experiment.apply(options);
    }
}
