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

/**
 * The command-line options of {@code muster sim}. A numeric option that was not given is 0, except for the first seed,
 * which defaults to 1.
 */
final class SimOptions {
    static final String USAGE = """
            usage: muster sim membership|formation [--nodes N] [--seeds N] [--seed FIRST] [--minutes M] [--plan FILE]
                   muster sim downing [--seeds N] [--seed FIRST] [--experiment sick|explore|cluster|stability]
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
     * A fault plan that was read from a file.
     *
     * @param file the path as it was given on the command line
     * @param faults the parsed plan
     */
    record PlanFile(String file, FaultPlan faults) {
        /**
         * Reads and parses a plan file.
         *
         * @throws IllegalArgumentException if the file cannot be read or contains a line that is not a valid fault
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
     * Parses the arguments. If an option is given twice, the last value wins.
     *
     * @throws IllegalArgumentException if the arguments are invalid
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

    String simulationName() {
        return subject;
    }

    /** Returns the number of nodes, or 0 if each seed chooses a random number. */
    int nodeCount() {
        return nodes;
    }

    long firstSeed() {
        return firstSeed;
    }

    /** Returns the length of the fault period in virtual minutes, or 0 if it was not given. */
    int faultPeriodMinutes() {
        return minutes;
    }

    /** Returns the experiment to run instead of random simulations, if one was selected. */
    Optional<Experiment> experiment() {
        return experiment.map(name -> Experiment.byName(subject, name));
    }

    /** Returns the number of seeds, or {@code defaultSeeds} if {@code --seeds} was not given. */
    int seedsOr(int defaultSeeds) {
        return seeds == 0 ? defaultSeeds : seeds;
    }

    /** Returns the fault plan given with {@code --plan}, if any. */
    Optional<FaultPlan> faultPlan() {
        return plan.map(PlanFile::faults);
    }

    /**
     * Returns the {@code --nodes}, {@code --minutes} and {@code --plan} options that were given, for the command that
     * replays a seed.
     */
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
            // Reported below, with the same message as a number out of range.
        }
        throw new IllegalArgumentException(
                option + " must be a whole number between " + min + " and " + max + ", was " + value);
    }
}
