package dev.muster.benchmarks.report;

import dev.muster.benchmarks.measure.BenchRun;
import dev.muster.benchmarks.measure.Figure;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * What is known of one case.
 *
 * @param runs those that the figures are from
 * @param figures in the order in which they were measured first
 */
record ReportSection(String caseName, List<BenchRun> runs, List<Figure> figures) {
    /**
     * Takes the newest of each figure, and forgets the runs that have none of them.
     *
     * @param runs in the order in which they began
     */
    static ReportSection of(String caseName, List<BenchRun> runs) {
        Map<String, Figure> newest = new LinkedHashMap<>();
        runs.forEach(run -> run.figures().forEach(figure -> newest.put(key(figure), figure)));
        List<BenchRun> contributingRuns = runs.stream()
                .filter(run -> run.figures().stream().anyMatch(figure -> figure.equals(newest.get(key(figure)))))
                .toList();
        return new ReportSection(caseName, contributingRuns, List.copyOf(newest.values()));
    }

    /** Everybody who was measured. */
    List<String> subjects() {
        Set<String> subjects = new LinkedHashSet<>();
        figures().forEach(figure -> subjects.addAll(figure.rounds().keySet()));
        return List.copyOf(subjects);
    }

    /** As Markdown. */
    String toMarkdown(String chartPath) {
        StringBuilder text = new StringBuilder("### " + caseName + "\n\n");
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

    /** With the ratio of the first subject to this one, where there is one to speak of. */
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
