package dev.muster.benchmarks.report;

import dev.muster.benchmarks.measure.BenchRun;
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
public final class ReportWriter {
    /** Everything below this line is replaced. */
    static final String GENERATED_MARKER = "<!-- What follows is written by ./muster bench report. -->";

    private ReportWriter() {}

    /**
     * Replaces the figures of a page. Those of a case without a run stay if they are from the same machine.
     *
     * @param resultsDirectory where the runs are
     * @param page has a line that says where figures begin
     * @throws IllegalArgumentException with a sentence for the user if there are no runs, or those of different machines
     */
    public static void write(Path resultsDirectory, Path page) throws IOException {
        List<BenchRun> runs = readRuns(resultsDirectory);
        String machine = requireOneMachine(runs);
        String text = Files.readString(page);
        int end = text.indexOf(GENERATED_MARKER);
        if (end < 0) {
            throw new IllegalArgumentException(
                    "[" + page + "] does not contain the marker line [" + GENERATED_MARKER + "]");
        }
        Path charts = page.resolveSibling("benchmarks");
        Files.createDirectories(charts);
        StringBuilder figures = new StringBuilder(text.substring(0, end))
                .append(GENERATED_MARKER)
                .append("\n\n")
                .append(machine)
                .append(". Each cell shows the median, the lowest and highest round in brackets, and "
                        + "the ratio of the first subject to this one in parentheses.\n");
        SortedMap<String, String> cases = existingSections(text.substring(end), machine);
        for (ReportSection section : buildSections(runs)) {
            String chart = section.caseName() + ".svg";
            Files.writeString(charts.resolve(chart), SvgBarChart.render(section.figures(), section.subjects()));
            cases.put(section.caseName(), section.toMarkdown("benchmarks/" + chart));
        }
        cases.values().forEach(section -> figures.append('\n').append(section));
        Files.writeString(page, figures);
    }

    /** The chapters that a page has by now, by case; none if they are from another machine. */
    private static SortedMap<String, String> existingSections(String figures, String machine) {
        SortedMap<String, String> cases = new TreeMap<>();
        if (figures.contains("\n" + machine + ".")) {
            Stream.of(figures.split("\n(?=### )", -1))
                    .skip(1)
                    .forEach(section -> cases.put(section.substring(4, section.indexOf('\n')), section));
        }
        return cases;
    }

    /** Cases in the order of their names. */
    static List<ReportSection> buildSections(List<BenchRun> runs) {
        Map<String, List<BenchRun>> cases = new LinkedHashMap<>();
        runs.stream()
                .sorted(Comparator.comparing(BenchRun::caseName).thenComparing(BenchRun::began))
                .forEach(run -> cases.computeIfAbsent(run.caseName(), any -> new ArrayList<>())
                        .add(run));
        return cases.entrySet().stream()
                .map(entry -> ReportSection.of(entry.getKey(), entry.getValue()))
                .toList();
    }

    private static List<BenchRun> readRuns(Path resultsDirectory) throws IOException {
        List<BenchRun> runs = new ArrayList<>();
        if (Files.isDirectory(resultsDirectory)) {
            try (Stream<Path> files = Files.list(resultsDirectory)) {
                for (Path file : files.filter(file -> file.toString().endsWith(".json"))
                        .sorted()
                        .toList()) {
                    runs.add(BenchRun.read(file));
                }
            }
        }
        // The page is about this build and its peers, not about another checkout.
        runs.removeIf(run -> run.figures().isEmpty() || run.command().contains(" --before "));
        if (runs.isEmpty()) {
            throw new IllegalArgumentException(
                    "no saved runs in [" + resultsDirectory + "]; run ./muster bench all first");
        }
        return runs;
    }

    private static String requireOneMachine(List<BenchRun> runs) {
        List<String> machines = runs.stream().map(BenchRun::machine).distinct().toList();
        if (machines.size() > 1) {
            throw new IllegalArgumentException("the runs come from different machines, " + machines
                    + "; remove those that should not be compared");
        }
        return machines.get(0);
    }
}
