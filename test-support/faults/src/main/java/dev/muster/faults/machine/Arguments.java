package dev.muster.faults.machine;

import java.util.List;
import picocli.CommandLine;
import picocli.CommandLine.ParameterException;

/** Reads the command line of the demo, a node of it or a simulation. Of a repeated option the last counts. Callers bring picocli. */
public final class Arguments {
    private Arguments() {}

    /** As {@link #read}, for a main method: prints the usage if that is asked for, or what is wrong, and exits then. */
    public static <T> T readOrExit(T options, String[] arguments) {
        CommandLine.Command command = options.getClass().getAnnotation(CommandLine.Command.class);
        String usage = "usage: " + command.name() + " " + command.customSynopsis()[0];
        if (List.of(arguments).contains("--help")) {
            System.out.println(usage);
            System.exit(0);
        }
        try {
            return read(options, arguments);
        } catch (IllegalArgumentException wrong) {
            System.err.println(command.name() + ": " + wrong.getMessage() + "; " + usage);
            System.exit(2);
            throw wrong;
        }
    }

    /**
     * Fills in {@code options}.
     *
     * @throws IllegalArgumentException if the arguments make no sense; the message says why
     */
    public static <T> T read(T options, String... arguments) {
        try {
            new CommandLine(options)
                    .setExpandAtFiles(false)
                    .setOverwrittenOptionsAllowed(true)
                    .setCaseInsensitiveEnumValuesAllowed(true)
                    .parseArgs(arguments);
            return options;
        } catch (ParameterException wrong) {
            throw wrong.getCause() instanceof IllegalArgumentException own
                    ? own
                    : new IllegalArgumentException(wrong.getMessage(), wrong);
        }
    }
}
