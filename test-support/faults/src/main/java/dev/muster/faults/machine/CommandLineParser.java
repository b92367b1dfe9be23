package dev.muster.faults.machine;

import java.util.List;
import picocli.CommandLine;
import picocli.CommandLine.ParameterException;

/** Reads the command line of the demo, a node of it or a simulation. Of a repeated option the last counts. Callers bring picocli. */
public final class CommandLineParser {
    private CommandLineParser() {}

    /** As {@link #parse}, for a main method: prints the usage if that is asked for, or what is wrong, and exits then. */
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
     * Fills in {@code options}.
     *
     * @throws IllegalArgumentException if the arguments make no sense; the message says why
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
