package dev.muster.benchmarks.report;

import dev.muster.benchmarks.measure.BenchRun;
import dev.muster.benchmarks.measure.Figure;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * The section of the results page for one case.
 *
 * @param caseName the name of the case
 * @param runs the runs that the figures come from
 * @param figures the figures, in the order in which they were first measured
 */
record ReportSection(String caseName, List<BenchRun> runs, List<Figure> figures) {
    /**
     * Keeps the newest version of each figure and drops the runs that contribute none.
     *
     * @param runs the runs of the case, ordered by start time
     */
    static ReportSection of(String caseName, List<BenchRun> runs) {
        Map<String, Figure> newest = new LinkedHashMap<>();
        runs.forEach(run -> run.figures().forEach(figure -> newest.put(key(figure), figure)));
        List<BenchRun> contributingRuns = runs.stream()
                .filter(run -> run.figures().stream().anyMatch(figure -> figure.equals(newest.get(key(figure)))))
                .toList();
        return new ReportSection(caseName, contributingRuns, List.copyOf(newest.values()));
    }

    /** Returns all subjects, in the order of the fullest figure, whose ratios refer to the first of them. */
    List<String> subjects() {
        Set<String> subjects = new LinkedHashSet<>();
        figures().stream()
                .sorted(Comparator.comparingInt(figure -> -figure.rounds().size()))
                .forEach(figure -> subjects.addAll(figure.rounds().keySet()));
        return List.copyOf(subjects);
    }

    /** Renders the machine, the table, the link to the chart, and the command and notes of each run. */
    String toMarkdown(String machine, String chartPath) {
        StringBuilder text = new StringBuilder("### " + caseName + "\n\nMachine: " + machine + ".\n\n");
        List<String> subjects = subjects();
        text.append("| | | ").append(String.join(" | ", subjects)).append(" |\n");
        text.append("|---|---|").append("---|".repeat(subjects.size())).append('\n');
        for (Figure figure : figures()) {
            List<String> row = new ArrayList<>(List.of(figure.cell(), figure.name()));
            subjects.forEach(subject -> row.add(formatCell(figure, subject)));
            text.append("| ").append(String.join(" | ", row)).append(" |\n");
        }
        text.append("\n![").append(caseName).append("](").append(chartPath).append(")\n");
        Set<String> printedNotes = new HashSet<>();
        for (BenchRun run : runs) {
            text.append("\n`./muster bench ")
                    .append(run.command())
                    .append("`, ")
                    .append(run.began())
                    .append('\n');
            run.notes().stream()
                    .filter(printedNotes::add)
                    .forEach(note -> text.append("- ").append(note).append('\n'));
        }
        return text.toString();
    }

    /**
     * Formats the subject's median and range, followed by the ratio of the first subject to this one if that is
     * defined.
     */
    private static String formatCell(Figure figure, String subject) {
        if (!figure.rounds().containsKey(subject)) {
            return "";
        }
        String ratio = figure.ratioTo(subject);
        return figure.describe(subject)
                + (subject.equals(figure.firstSubject()) || ratio.equals("-") ? "" : " (" + ratio + ")");
    }

    private static String key(Figure figure) {
        return figure.cell() + "\n" + figure.name();
    }
}
