package dev.muster.benchmarks.report;

import dev.muster.benchmarks.measure.Figure;
import java.util.List;
import java.util.Locale;

/**
 * Renders the medians of one case as an SVG bar chart, with a line from the lowest to the highest round. The units
 * differ, so each figure has its own scale, on which its highest value spans the full width.
 */
final class SvgBarChart {
    private static final List<String> COLORS = List.of("#0f766e", "#c2410c", "#a16207", "#6b7280");
    private static final int LABEL_WIDTH = 420;
    private static final int BAR_WIDTH = 300;
    private static final int WIDTH = LABEL_WIDTH + BAR_WIDTH + 240;
    private static final int BAR_HEIGHT = 14;
    private static final int GAP = 10;

    private final StringBuilder svg = new StringBuilder();
    private final List<String> subjects;
    private int y = GAP;

    private SvgBarChart(List<String> subjects) {
        this.subjects = subjects;
    }

    /** Returns the SVG document. The position of a subject in {@code subjects} determines its color. */
    static String render(List<Figure> figures, List<String> subjects) {
        SvgBarChart chart = new SvgBarChart(subjects);
        figures.forEach(chart::drawFigure);
        return """
                <svg xmlns="http://www.w3.org/2000/svg" width="%d" height="%d" font-family="sans-serif" font-size="11">
                <rect width="100%%" height="100%%" fill="#ffffff"/>
                %s</svg>
                """.formatted(WIDTH, chart.y, chart.svg);
    }

    private void drawFigure(Figure figure) {
        appendText(GAP, y + BAR_HEIGHT - 3, "#111827", figure.cell() + ": " + figure.name());
        double scaleMax = figure.rounds().keySet().stream()
                .mapToDouble(figure::max)
                .filter(Double::isFinite)
                .max()
                .orElse(0);
        for (String subject : figure.rounds().keySet()) {
            drawBar(figure, subject, scaleMax);
        }
        y += GAP;
    }

    private void drawBar(Figure figure, String subject, double scaleMax) {
        double median = barWidth(figure.median(subject), scaleMax);
        appendLine(
                "<rect x=\"%d\" y=\"%d\" width=\"%.1f\" height=\"%d\" fill=\"%s\"/>",
                LABEL_WIDTH, y, median, BAR_HEIGHT - 2, colorOf(subject));
        double minWidth = barWidth(figure.min(subject), scaleMax);
        double maxWidth = barWidth(figure.max(subject), scaleMax);
        int middle = y + BAR_HEIGHT / 2 - 1;
        appendLine(
                "<line x1=\"%.1f\" x2=\"%.1f\" y1=\"%d\" y2=\"%d\" stroke=\"#111827\"/>",
                LABEL_WIDTH + minWidth, LABEL_WIDTH + maxWidth, middle, middle);
        appendText(
                (int) (LABEL_WIDTH + maxWidth + 6),
                y + BAR_HEIGHT - 4,
                "#374151",
                subject + " " + Figure.formatValue(figure.median(subject)));
        y += BAR_HEIGHT;
    }

    /** An infinite value, which marks a timeout, gets the full width. */
    private static double barWidth(double value, double scaleMax) {
        return scaleMax <= 0 ? 0 : Math.min(1, Math.max(0, value) / scaleMax) * BAR_WIDTH;
    }

    private String colorOf(String subject) {
        return COLORS.get(Math.max(0, subjects.indexOf(subject)) % COLORS.size());
    }

    private void appendText(int x, int baseline, String color, String text) {
        String escaped = text.replace("&", "&amp;").replace("<", "&lt;").replace(">", "&gt;");
        appendLine("<text x=\"%d\" y=\"%d\" fill=\"%s\">%s</text>", x, baseline, color, escaped);
    }

    private void appendLine(String format, Object... values) {
        svg.append(String.format(Locale.ROOT, format, values)).append('\n');
    }
}
