package dev.muster.benchmarks.report;

import dev.muster.benchmarks.measure.Figure;
import dev.muster.benchmarks.measure.Run;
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
record Chapter(String caseName, List<Run> runs, List<Figure> figures) {
    /**
     * Takes the newest of each figure, and forgets the runs that have none of them.
     *
     * @param runs in the order in which they began
     */
    static Chapter of(String caseName, List<Run> runs) {
        Map<String, Figure> newest = new LinkedHashMap<>();
        runs.forEach(run -> run.figures().forEach(figure -> newest.put(key(figure), figure)));
        List<Run> needed = runs.stream()
                .filter(run -> run.figures().stream().anyMatch(figure -> figure.equals(newest.get(key(figure)))))
                .toList();
        return new Chapter(caseName, needed, List.copyOf(newest.values()));
    }

    /** Everybody who was measured. */
    List<String> subjects() {
        Set<String> subjects = new LinkedHashSet<>();
        figures().forEach(figure -> subjects.addAll(figure.rounds().keySet()));
        return List.copyOf(subjects);
    }

    /** As Markdown. */
    String text(String chart) {
        StringBuilder text = new StringBuilder("### " + caseName + "\n\n");
        List<String> subjects = subjects();
        text.append("| | | ").append(String.join(" | ", subjects)).append(" |\n");
        text.append("|---|---|").append("---|".repeat(subjects.size())).append('\n');
        for (Figure figure : figures()) {
            List<String> row = new ArrayList<>(List.of(figure.cell(), figure.name()));
            subjects.forEach(subject -> row.add(value(figure, subject)));
            text.append("| ").append(String.join(" | ", row)).append(" |\n");
        }
        text.append("\n![").append(caseName).append("](").append(chart).append(")\n");
        Set<String> said = new HashSet<>();
        for (Run run : runs) {
            text.append("\n`./muster bench ")
                    .append(run.command())
                    .append("`, ")
                    .append(run.began())
                    .append('\n');
            run.notes().stream()
                    .filter(said::add)
                    .forEach(note -> text.append("- ").append(note).append('\n'));
        }
        return text.toString();
    }

    /** With the ratio of the first subject to this one, where there is one to speak of. */
    private static String value(Figure figure, String subject) {
        if (!figure.rounds().containsKey(subject)) {
            return "";
        }
        String ratio = figure.ratioTo(subject);
        return figure.describe(subject)
                + (subject.equals(figure.first()) || ratio.equals("-") ? "" : " (" + ratio + ")");
    }

    private static String key(Figure figure) {
        return figure.cell() + "\n" + figure.name();
    }
}
