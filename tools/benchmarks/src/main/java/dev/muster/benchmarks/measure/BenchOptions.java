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

/** What the command line says about a run. What it does not say, each case decides. Immutable. */
public final class BenchOptions {
    private static final Set<String> NAMES = Set.of(
            "rounds",
            "forks",
            "case",
            "elements",
            "sessions",
            "entities",
            "events",
            "senders",
            "keys",
            "modes",
            "subjects",
            "seconds",
            "settle",
            "nodes",
            "warm-ups",
            "cores",
            "rate",
            "shards",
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
     * Reads {@code --name value} pairs and {@code --quick}.
     *
     * @throws IllegalArgumentException with a sentence for the user when an option is unknown or has no value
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

    /** The whole number given as {@code --name}, from 1 to {@code max}. */
    public int intValue(String name, Defaults defaults, int max) {
        return parseBoundedInt(name, valueOrDefault(name, defaults), max);
    }

    /** The whole numbers given as {@code --name a,b,c}, each from 1 to {@code max}. */
    public List<Integer> intValues(String name, Defaults defaults, int max) {
        return parseList(name, defaults, text -> parseBoundedInt(name, text, max));
    }

    /** The words given as {@code --name a,b,c}, each one of {@code allowed}. */
    public List<String> choices(String name, Defaults defaults, List<String> allowed) {
        return parseList(name, defaults, text -> {
            if (!allowed.contains(text)) {
                throw new IllegalArgumentException("--" + name + " must be one of " + allowed + ", was " + text);
            }
            return text;
        });
    }

    /** The folder in which runs are kept, if another one than usual. */
    public Optional<Path> resultsDirectory() {
        return Optional.ofNullable(values.get("results")).map(Path::of);
    }

    /** Another checkout, whose Muster is to be compared with this one. */
    Optional<Path> baselineCheckout() {
        return Optional.ofNullable(values.get("before")).map(Path::of);
    }

    /** What a run was asked for, as on the command line; where it is kept is left out. */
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
     * What a case takes when the command line does not say.
     *
     * @param full for the figures
     * @param quick for a look whether everything works
     */
    public record Defaults(String full, String quick) {
        /** The same for both. */
        public static Defaults always(String value) {
            return new Defaults(value, value);
        }
    }
}
