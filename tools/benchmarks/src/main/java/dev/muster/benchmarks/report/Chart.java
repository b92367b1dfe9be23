package dev.muster.benchmarks.report;

import dev.muster.benchmarks.measure.Figure;
import java.util.List;
import java.util.Locale;

/**
 * Bars of the medians of one case as SVG, with a line from the lowest to the highest round. Each figure has a scale of its own, as their units
 * differ: its longest bar is as wide as the chart.
 */
final class Chart {
    private static final List<String> COLOURS = List.of("#0f766e", "#c2410c", "#a16207", "#6b7280");
    private static final int LABEL_WIDTH = 420;
    private static final int BAR_WIDTH = 300;
    private static final int WIDTH = LABEL_WIDTH + BAR_WIDTH + 240;
    private static final int BAR_HEIGHT = 14;
    private static final int GAP = 10;

    private final StringBuilder svg = new StringBuilder();
    private final List<String> subjects;
    private int y = GAP;

    private Chart(List<String> subjects) {
        this.subjects = subjects;
    }

    /** The chart of some figures. */
    static String of(List<Figure> figures, List<String> subjects) {
        Chart chart = new Chart(subjects);
        figures.forEach(chart::draw);
        return """
                <svg xmlns="http://www.w3.org/2000/svg" width="%d" height="%d" font-family="sans-serif" font-size="11">
                <rect width="100%%" height="100%%" fill="#ffffff"/>
                %s</svg>
                """.formatted(WIDTH, chart.y, chart.svg);
    }

    private void draw(Figure figure) {
        text(GAP, y + BAR_HEIGHT - 3, "#111827", figure.cell() + ": " + figure.name());
        double longest = figure.rounds().keySet().stream()
                .mapToDouble(figure::most)
                .filter(Double::isFinite)
                .max()
                .orElse(0);
        for (String subject : figure.rounds().keySet()) {
            draw(figure, subject, longest);
        }
        y += GAP;
    }

    private void draw(Figure figure, String subject, double longest) {
        double median = width(figure.median(subject), longest);
        line(
                "<rect x=\"%d\" y=\"%d\" width=\"%.1f\" height=\"%d\" fill=\"%s\"/>",
                LABEL_WIDTH, y, median, BAR_HEIGHT - 2, colour(subject));
        double least = width(figure.least(subject), longest);
        double most = width(figure.most(subject), longest);
        int middle = y + BAR_HEIGHT / 2 - 1;
        line(
                "<line x1=\"%.1f\" x2=\"%.1f\" y1=\"%d\" y2=\"%d\" stroke=\"#111827\"/>",
                LABEL_WIDTH + least, LABEL_WIDTH + most, middle, middle);
        text(
                (int) (LABEL_WIDTH + most + 6),
                y + BAR_HEIGHT - 4,
                "#374151",
                subject + " " + Figure.rounded(figure.median(subject)));
        y += BAR_HEIGHT;
    }

    /** What never came has the whole width. */
    private static double width(double value, double longest) {
        return longest <= 0 ? 0 : Math.min(1, Math.max(0, value) / longest) * BAR_WIDTH;
    }

    private String colour(String subject) {
        return COLOURS.get(Math.max(0, subjects.indexOf(subject)) % COLOURS.size());
    }

    private void text(int x, int baseline, String colour, String text) {
        String escaped = text.replace("&", "&amp;").replace("<", "&lt;").replace(">", "&gt;");
        line("<text x=\"%d\" y=\"%d\" fill=\"%s\">%s</text>", x, baseline, colour, escaped);
    }

    private void line(String format, Object... values) {
        svg.append(String.format(Locale.ROOT, format, values)).append('\n');
    }
}
