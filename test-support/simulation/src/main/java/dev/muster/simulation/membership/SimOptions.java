package dev.muster.simulation.membership;

import dev.muster.faults.FaultPlan;
import dev.muster.faults.machine.CommandLineParser;
import java.io.IOException;
import java.nio.charset.CharacterCodingException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** What was asked for on the command line. A number that was not given is 0, but the first seed is 1. */
final class SimOptions {
    static final String USAGE = """
            usage: muster sim membership|formation [--nodes N] [--seeds N] [--seed FIRST] [--minutes M] [--plan FILE]
                   muster sim downing [--seeds N] [--seed FIRST] [--experiment sick|explore|cluster]
                   muster sim membership --experiment lifeguard|scale|oneway|churn|heal|formation [--seeds REPETITIONS] [--nodes N]
            """;

    @Parameters(arity = "0..1")
    private String subject = "";

    private Optional<PlanFile> plan = Optional.empty();

    private int nodes;
    private int seeds;
    private long firstSeed = 1;
    private int minutes;

    @Option(names = "--experiment")
    private Optional<String> experiment = Optional.empty();

    /**
     * A plan and where it stands.
     *
     * @param file as it was given
     * @param faults what is in it
     */
    record PlanFile(String file, FaultPlan faults) {
        /**
         * Reads the file.
         *
         * @throws IllegalArgumentException if it cannot be read, or a line of it is no fault
         */
        static PlanFile read(String file) {
            try {
                return new PlanFile(file, FaultPlan.parse(Files.readString(Path.of(file))));
            } catch (CharacterCodingException notText) {
                throw new IllegalArgumentException("--plan must be a text file encoded in UTF-8, was " + file, notText);
            } catch (IOException unreadable) {
                throw new IllegalArgumentException("--plan must be a file that can be read, was " + file, unreadable);
            }
        }
    }

    private SimOptions() {}

    /**
     * Reads the arguments; of an option that is given twice the last counts.
     *
     * @throws IllegalArgumentException if they are wrong; says how
     */
    static SimOptions parse(String... args) {
        SimOptions options = CommandLineParser.parse(new SimOptions(), args);
        if (!List.of("membership", "formation", "downing").contains(options.subject)) {
            throw new IllegalArgumentException("specify what to simulate: membership, formation or downing");
        }
        options.experiment.ifPresent(name -> Experiment.byName(options.subject, name));
        if (options.subject.equals("downing") && !options.replayArguments().isEmpty()) {
            throw new IllegalArgumentException(
                    "downing supports only --seeds, --seed and --experiment, not" + options.replayArguments());
        }
        return options;
    }

    @Option(names = "--plan")
    void setPlan(String file) {
        plan = Optional.of(PlanFile.read(file));
    }

    @Option(names = "--nodes")
    void setNodes(String value) {
        nodes = parseIntInRange("--nodes", value, 2, 10_000);
    }

    @Option(names = "--seeds")
    void setSeeds(String value) {
        seeds = parseIntInRange("--seeds", value, 1, 1_000_000);
    }

    @Option(names = "--seed")
    void setFirstSeed(String value) {
        firstSeed = parseIntInRange("--seed", value, 0, Integer.MAX_VALUE);
    }

    @Option(names = "--minutes")
    void setMinutes(String value) {
        minutes = parseIntInRange("--minutes", value, 1, 10_000);
    }

    String subject() {
        return subject;
    }

    /** How many nodes; 0 lets each seed draw. */
    int nodes() {
        return nodes;
    }

    long firstSeed() {
        return firstSeed;
    }

    /** Of virtual time in which faults happen. */
    int minutes() {
        return minutes;
    }

    /** What to find out, instead of random runs. */
    Optional<Experiment> experiment() {
        return experiment.map(name -> Experiment.byName(subject, name));
    }

    /** How many seeds, or {@code defaultSeeds} when nothing was said. */
    int seedsOr(int defaultSeeds) {
        return seeds == 0 ? defaultSeeds : seeds;
    }

    /** The faults that were given. */
    Optional<FaultPlan> faults() {
        return plan.map(PlanFile::faults);
    }

    /** The options beside the seeds, as they were given, for the line that runs a seed again. */
    String replayArguments() {
        return (nodes == 0 ? "" : " --nodes " + nodes)
                + (minutes == 0 ? "" : " --minutes " + minutes)
                + plan.map(given -> " --plan " + given.file()).orElse("");
    }

    private static int parseIntInRange(String option, String value, int min, int max) {
        try {
            int number = Integer.parseInt(value);
            if (number >= min && number <= max) {
                return number;
            }
        } catch (NumberFormatException notANumber) {
            // said below, as for a number out of range
        }
        throw new IllegalArgumentException(
                option + " must be a whole number between " + min + " and " + max + ", was " + value);
    }
}
