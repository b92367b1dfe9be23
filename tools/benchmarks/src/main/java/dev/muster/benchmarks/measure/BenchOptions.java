package dev.muster.benchmarks.measure;

import java.nio.file.Path;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Function;
import picocli.CommandLine;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.ParseResult;
import picocli.CommandLine.UnmatchedArgumentException;

/**
 * The command-line options of a benchmark run. Each case supplies its own defaults for options that are absent.
 * Immutable.
 */
public final class BenchOptions {
    private static final Set<String> NAMES = Set.of(
            "rounds",
            "forks",
            "case",
            "elements",
            "sessions",
            "subscribers",
            "streams",
            "entities",
            "events",
            "senders",
            "keys",
            "modes",
            "subjects",
            "seconds",
            "seeds",
            "steps",
            "settle",
            "nodes",
            "warm-ups",
            "cores",
            "rate",
            "loads",
            "timeout",
            "limit",
            "percent",
            "jvm",
            "megabytes",
            "shards",
            "stores",
            "before",
            "results");
    private static final String QUICK = "--quick";

    private final Map<String, String> values;
    private final boolean isQuick;

    private BenchOptions(Map<String, String> values, boolean isQuick) {
        this.values = values;
        this.isQuick = isQuick;
    }

    /**
     * Parses {@code --name value} pairs and {@code --quick}.
     *
     * @throws IllegalArgumentException if an option is unknown or has no value; the message is meant for the user
     */
    public static BenchOptions parse(List<String> args) {
        CommandSpec command =
                CommandSpec.create().addOption(OptionSpec.builder(QUICK).build());
        NAMES.forEach(name -> command.addOption(
                OptionSpec.builder("--" + name).type(String.class).build()));
        try {
            ParseResult parsed = new CommandLine(command)
                    .setExpandAtFiles(false)
                    .setOverwrittenOptionsAllowed(true)
                    .parseArgs(args.toArray(String[]::new));
            Map<String, String> values = new LinkedHashMap<>();
            parsed.matchedOptions().stream()
                    .filter(option -> option.type() == String.class)
                    .forEach(option -> values.put(option.longestName().substring(2), option.getValue()));
            return new BenchOptions(values, parsed.hasMatchedOption(QUICK));
        } catch (UnmatchedArgumentException unknown) {
            throw new IllegalArgumentException(
                    "unknown option " + unknown.getUnmatched().get(0) + "; valid options are " + QUICK + ", --"
                            + String.join(", --", new TreeSet<>(NAMES)),
                    unknown);
        } catch (ParameterException invalid) {
            throw new IllegalArgumentException(invalid.getMessage(), invalid);
        }
    }

    /** Returns the value of {@code --name}, which must be an integer from 1 to {@code max}. */
    public int intValue(String name, Defaults defaults, int max) {
        return parseBoundedInt(name, valueOrDefault(name, defaults), max);
    }

    /** Returns the values of {@code --name a,b,c}, each of which must be an integer from 1 to {@code max}. */
    public List<Integer> intValues(String name, Defaults defaults, int max) {
        return parseList(name, defaults, text -> parseBoundedInt(name, text, max));
    }

    /** Returns the values of {@code --name a,b,c}, each of which must be in {@code allowed}. */
    public List<String> choices(String name, Defaults defaults, List<String> allowed) {
        return parseList(name, defaults, text -> {
            if (!allowed.contains(text)) {
                throw new IllegalArgumentException("--" + name + " must be one of " + allowed + ", was " + text);
            }
            return text;
        });
    }

    /** Returns whether {@code --name} was given. */
    public boolean has(String name) {
        return values.containsKey(name);
    }

    /** Returns the directory given with {@code --results}, if any. */
    public Optional<Path> resultsDirectory() {
        return Optional.ofNullable(values.get("results")).map(Path::of);
    }

    /** Returns the checkout given with {@code --before}, whose Muster build is compared with this one. */
    Optional<Path> baselineCheckout() {
        return Optional.ofNullable(values.get("before")).map(Path::of);
    }

    /** Returns the options in command-line syntax, without {@code --results}. */
    @Override
    public String toString() {
        StringBuilder text = new StringBuilder(isQuick ? " " + QUICK : "");
        values.forEach((name, value) -> {
            if (!name.equals("results")) {
                text.append(" --").append(name).append(' ').append(value);
            }
        });
        return text.toString().trim();
    }

    private static int parseBoundedInt(String name, String text, int max) {
        if (!text.matches("[0-9]{1,9}") || Integer.parseInt(text) < 1 || Integer.parseInt(text) > max) {
            throw new IllegalArgumentException("--" + name + " must be from 1 to " + max + ", was " + text);
        }
        return Integer.parseInt(text);
    }

    private String valueOrDefault(String name, Defaults defaults) {
        return values.getOrDefault(name, isQuick ? defaults.quick() : defaults.full());
    }

    private <T> List<T> parseList(String name, Defaults defaults, Function<String, T> parser) {
        return Arrays.stream(valueOrDefault(name, defaults).split(",", -1))
                .map(parser)
                .toList();
    }

    /**
     * The default values of an option.
     *
     * @param full the default for a real measurement
     * @param quick the default with {@code --quick}, which only checks that the case works
     */
    public record Defaults(String full, String quick) {
        /** Returns defaults that are the same for full and quick runs. */
        public static Defaults always(String value) {
            return new Defaults(value, value);
        }
    }
}
