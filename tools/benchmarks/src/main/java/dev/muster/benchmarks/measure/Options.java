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
public final class Options {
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

    private Options(Map<String, String> values, boolean isQuick) {
        this.values = values;
        this.isQuick = isQuick;
    }

    /**
     * Reads {@code --name value} pairs and {@code --quick}.
     *
     * @throws IllegalArgumentException with a sentence for the user when an option is unknown or has no value
     */
    public static Options parse(List<String> words) {
        CommandSpec command =
                CommandSpec.create().addOption(OptionSpec.builder(QUICK).build());
        NAMES.forEach(name -> command.addOption(
                OptionSpec.builder("--" + name).type(String.class).build()));
        try {
            ParseResult given = new CommandLine(command)
                    .setExpandAtFiles(false)
                    .setOverwrittenOptionsAllowed(true)
                    .parseArgs(words.toArray(String[]::new));
            Map<String, String> values = new LinkedHashMap<>();
            given.matchedOptions().stream()
                    .filter(option -> option.type() == String.class)
                    .forEach(option -> values.put(option.longestName().substring(2), option.getValue()));
            return new Options(values, given.hasMatchedOption(QUICK));
        } catch (UnmatchedArgumentException unknown) {
            throw new IllegalArgumentException(
                    "there is no option " + unknown.getUnmatched().get(0) + "; there are " + QUICK + ", --"
                            + String.join(", --", new TreeSet<>(NAMES)),
                    unknown);
        } catch (ParameterException wrong) {
            throw new IllegalArgumentException(wrong.getMessage(), wrong);
        }
    }

    /** The whole number given as {@code --name}, from 1 to {@code most}. */
    public int number(String name, Defaults defaults, int most) {
        return number(name, text(name, defaults), most);
    }

    /** The whole numbers given as {@code --name a,b,c}, each from 1 to {@code most}. */
    public List<Integer> numbers(String name, Defaults defaults, int most) {
        return list(name, defaults, text -> number(name, text, most));
    }

    /** The words given as {@code --name a,b,c}, each one of {@code known}. */
    public List<String> words(String name, Defaults defaults, List<String> known) {
        return list(name, defaults, text -> {
            if (!known.contains(text)) {
                throw new IllegalArgumentException("--" + name + " must be of " + known + ", was " + text);
            }
            return text;
        });
    }

    /** The folder in which runs are kept, if another one than usual. */
    public Optional<Path> results() {
        return Optional.ofNullable(values.get("results")).map(Path::of);
    }

    /** Another checkout, whose Muster is to be compared with this one. */
    Optional<Path> before() {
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

    private static int number(String name, String text, int most) {
        if (!text.matches("[0-9]{1,9}") || Integer.parseInt(text) < 1 || Integer.parseInt(text) > most) {
            throw new IllegalArgumentException("--" + name + " must be from 1 to " + most + ", was " + text);
        }
        return Integer.parseInt(text);
    }

    private String text(String name, Defaults defaults) {
        return values.getOrDefault(name, isQuick ? defaults.quick() : defaults.full());
    }

    private <T> List<T> list(String name, Defaults defaults, Function<String, T> read) {
        return Arrays.stream(text(name, defaults).split(",", -1)).map(read).toList();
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
