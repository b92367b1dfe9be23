package dev.muster.benchmarks.report;

import dev.muster.benchmarks.measure.Run;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.Stream;

/** Writes the figures of all runs that were kept into a page, below the text that people have written, and a chart for each case beside it. */
public final class Report {
    /** Everything below this line is replaced. */
    static final String BELOW = "<!-- What follows is written by ./muster bench report. -->";

    private Report() {}

    /**
     * Replaces the figures of a page. Those of a case without a run stay if they are from the same machine.
     *
     * @param results where the runs are
     * @param page has a line that says where figures begin
     * @throws IllegalArgumentException with a sentence for the user if there are no runs, or those of different machines
     */
    public static void write(Path results, Path page) throws IOException {
        List<Run> runs = read(results);
        String machine = requireOneMachine(runs);
        String text = Files.readString(page);
        int end = text.indexOf(BELOW);
        if (end < 0) {
            throw new IllegalArgumentException("[" + page + "] has no line [" + BELOW + "]");
        }
        Path charts = page.resolveSibling("benchmarks");
        Files.createDirectories(charts);
        StringBuilder figures = new StringBuilder(text.substring(0, end))
                .append(BELOW)
                .append("\n\n")
                .append(machine)
                .append(
                        ". Medians, with the lowest and highest round; in parentheses the first subject over this one.\n");
        SortedMap<String, String> cases = casesOn(text.substring(end), machine);
        for (Chapter chapter : chapters(runs)) {
            String chart = chapter.caseName() + ".svg";
            Files.writeString(charts.resolve(chart), Chart.of(chapter.figures(), chapter.subjects()));
            cases.put(chapter.caseName(), chapter.text("benchmarks/" + chart));
        }
        cases.values().forEach(chapter -> figures.append('\n').append(chapter));
        Files.writeString(page, figures);
    }

    /** The chapters that a page has by now, by case; none if they are from another machine. */
    private static SortedMap<String, String> casesOn(String figures, String machine) {
        SortedMap<String, String> cases = new TreeMap<>();
        if (figures.contains("\n" + machine + ".")) {
            Stream.of(figures.split("\n(?=### )", -1))
                    .skip(1)
                    .forEach(chapter -> cases.put(chapter.substring(4, chapter.indexOf('\n')), chapter));
        }
        return cases;
    }

    /** Cases in the order of their names. */
    static List<Chapter> chapters(List<Run> runs) {
        Map<String, List<Run>> cases = new LinkedHashMap<>();
        runs.stream()
                .sorted(Comparator.comparing(Run::caseName).thenComparing(Run::began))
                .forEach(run -> cases.computeIfAbsent(run.caseName(), any -> new ArrayList<>())
                        .add(run));
        return cases.entrySet().stream()
                .map(named -> Chapter.of(named.getKey(), named.getValue()))
                .toList();
    }

    private static List<Run> read(Path results) throws IOException {
        List<Run> runs = new ArrayList<>();
        if (Files.isDirectory(results)) {
            try (Stream<Path> files = Files.list(results)) {
                for (Path file : files.filter(file -> file.toString().endsWith(".json"))
                        .sorted()
                        .toList()) {
                    runs.add(Run.read(file));
                }
            }
        }
        // The page is about this build and its peers, not about another checkout.
        runs.removeIf(run -> run.figures().isEmpty() || run.command().contains(" --before "));
        if (runs.isEmpty()) {
            throw new IllegalArgumentException("there are no runs in [" + results + "]; begin with ./muster bench all");
        }
        return runs;
    }

    private static String requireOneMachine(List<Run> runs) {
        List<String> machines = runs.stream().map(Run::machine).distinct().toList();
        if (machines.size() > 1) {
            throw new IllegalArgumentException(
                    "the runs are of different machines, " + machines + "; remove those that should not be compared");
        }
        return machines.get(0);
    }
}
