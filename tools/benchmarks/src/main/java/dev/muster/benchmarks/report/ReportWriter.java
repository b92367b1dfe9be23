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

/**
 * Writes the results of all saved runs into a Markdown page, below its introduction, and writes one SVG chart per case
 * to the directory {@code charts} next to the page.
 */
public final class ReportWriter {
    /** Everything below this line of the page is regenerated. */
    static final String GENERATED_MARKER = "<!-- What follows is written by ./muster bench report. -->";

    /** The cases whose chart shows one metric as a curve, with the name of that metric. */
    private static final Map<String, String> CURVES = Map.of("overload", "useful replies/s");

    private ReportWriter() {}

    /**
     * Regenerates the results on the page. A case without a saved run keeps its section, which names the machine
     * that it was measured on.
     *
     * @param resultsDirectory the directory with the saved runs
     * @param page the Markdown file, which must contain the marker line
     * @throws IllegalArgumentException if there are no runs, the runs come from different machines, or the marker is
     *     missing; the message is meant for the user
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
        Path charts = page.resolveSibling("charts");
        Files.createDirectories(charts);
        StringBuilder figures = new StringBuilder(text.substring(0, end))
                .append(GENERATED_MARKER)
                .append("\n\nEach cell shows the median, the lowest and highest round in brackets, and the ratio of "
                        + "the first subject to this one in\nparentheses.\n");
        SortedMap<String, String> cases = existingSections(text.substring(end));
        for (ReportSection section : buildSections(runs)) {
            String chart = section.caseName() + ".svg";
            Files.writeString(charts.resolve(chart), renderChart(section));
            cases.put(section.caseName(), section.toMarkdown(machine, "charts/" + chart));
        }
        cases.values().forEach(section -> figures.append('\n').append(section));
        Files.writeString(page, figures);
    }

    private static String renderChart(ReportSection section) {
        String curve = CURVES.get(section.caseName());
        return curve == null
                ? SvgBarChart.render(section.figures(), section.subjects())
                : SvgLineChart.render(section.figures(), section.subjects(), curve);
    }

    /** Returns the sections already on the page, keyed by case name. */
    private static SortedMap<String, String> existingSections(String figures) {
        SortedMap<String, String> cases = new TreeMap<>();
        Stream.of(figures.split("\n(?=### )", -1))
                .skip(1)
                .forEach(section -> cases.put(section.substring(4, section.indexOf('\n')), section));
        return cases;
    }

    /** Groups the runs into one section per case, ordered by case name. */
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
        // Runs that compare with another checkout do not belong on the page, which describes this build.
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
