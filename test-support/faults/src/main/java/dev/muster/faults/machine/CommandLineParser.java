package dev.muster.faults.machine;

import java.util.List;
import picocli.CommandLine;
import picocli.CommandLine.ParameterException;

/**
 * Parses the command lines of the demo, its nodes and the simulator with picocli, which callers must have on their
 * class path. If an option is repeated, the last value wins.
 */
public final class CommandLineParser {
    private CommandLineParser() {}

    /**
     * Like {@link #parse}, but for a main method. Prints the usage and exits with 0 for {@code --help}, and prints the
     * error and exits with 2 for invalid arguments.
     */
    public static <T> T parseOrExit(T options, String[] arguments) {
        CommandLine.Command command = options.getClass().getAnnotation(CommandLine.Command.class);
        String usage = "usage: " + command.name() + " " + command.customSynopsis()[0];
        if (List.of(arguments).contains("--help")) {
            System.out.println(usage);
            System.exit(0);
        }
        try {
            return parse(options, arguments);
        } catch (IllegalArgumentException invalid) {
            System.err.println(command.name() + ": " + invalid.getMessage() + "; " + usage);
            System.exit(2);
            throw invalid;
        }
    }

    /**
     * Populates and returns {@code options}.
     *
     * @throws IllegalArgumentException if the arguments are invalid
     */
    public static <T> T parse(T options, String... arguments) {
        try {
            new CommandLine(options)
                    .setExpandAtFiles(false)
                    .setOverwrittenOptionsAllowed(true)
                    .setCaseInsensitiveEnumValuesAllowed(true)
                    .parseArgs(arguments);
            return options;
        } catch (ParameterException invalid) {
            throw invalid.getCause() instanceof IllegalArgumentException validationError
                    ? validationError
                    : new IllegalArgumentException(invalid.getMessage(), invalid);
        }
    }
}
