package dev.muster.persistence.command;

import java.util.List;
import java.util.function.Predicate;
import picocli.CommandLine;
import picocli.CommandLine.MissingParameterException;
import picocli.CommandLine.Model.OptionSpec;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.ParseResult;

/** Reads the options of a command. The last value of an option counts, and an argument that begins with {@code @} is text like any other. */
public final class CommandArguments {
    private CommandArguments() {}

    /**
     * Fills the annotated fields of {@code options}; what is no option of these is {@linkplain ParseResult#unmatched unmatched}.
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
     * The same for a command that takes no empty value, and no other arguments than its options and those that pass {@code isPositional}.
     *
     * @throws IllegalArgumentException names what cannot be used, before the usage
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

    /** The failure for arguments that make no sense. */
    public static IllegalArgumentException invalidArguments(String arguments, String usage) {
        return new IllegalArgumentException("cannot use '" + arguments.strip() + "'; " + usage);
    }
}
