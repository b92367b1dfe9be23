package dev.muster.persistence.command;

import java.util.List;
import java.util.function.Predicate;
import picocli.CommandLine;
import picocli.CommandLine.MissingParameterException;
import picocli.CommandLine.Model.OptionSpec;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.ParseResult;

/**
 * Parses command-line options with picocli. If an option is repeated, its last value wins. Arguments that start with
 * {@code @} are not expanded as files.
 */
public final class CommandArguments {
    private CommandArguments() {}

    /**
     * Fills the annotated fields of {@code options}. All other arguments are returned as
     * {@linkplain ParseResult#unmatched unmatched}.
     *
     * @throws ParameterException if an option lacks its value
     */
    public static ParseResult parse(Object options, List<String> arguments) {
        return new CommandLine(options)
                .setExpandAtFiles(false)
                .setOverwrittenOptionsAllowed(true)
                .setAllowOptionsAsOptionParameters(true)
                .setUnmatchedArgumentsAllowed(true)
                .parseArgs(arguments.toArray(String[]::new));
    }

    /**
     * Parses strictly: rejects empty option values, and unmatched arguments that do not satisfy {@code isPositional}.
     *
     * @throws IllegalArgumentException if an argument is invalid; the message names it and includes the usage text
     */
    public static ParseResult parse(
            Object options, List<String> arguments, Predicate<String> isPositional, String usage) {
        ParseResult parsed;
        try {
            parsed = parse(options, arguments);
        } catch (ParameterException invalid) {
            throw invalidArguments(
                    invalid instanceof MissingParameterException missing
                                    && missing.getMissing().get(0) instanceof OptionSpec option
                            ? option.longestName()
                            : String.join(" ", arguments),
                    usage);
        }
        for (OptionSpec option : parsed.matchedOptions()) {
            if (option.originalStringValues().contains("")) {
                throw invalidArguments(option.longestName(), usage);
            }
        }
        List<String> unknown =
                parsed.unmatched().stream().dropWhile(isPositional).limit(2).toList();
        if (!unknown.isEmpty()) {
            throw invalidArguments(String.join(" ", unknown), usage);
        }
        return parsed;
    }

    public static IllegalArgumentException invalidArguments(String arguments, String usage) {
        return new IllegalArgumentException("cannot use '" + Passwords.hide(arguments.strip()) + "'; " + usage);
    }
}
