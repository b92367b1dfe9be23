package dev.muster.benchmarks.report;

import dev.muster.benchmarks.measure.Figure;
import java.util.List;

/**
 * Renders the medians of one case as an SVG bar chart, with a line from the lowest to the highest round. The units
 * differ, so each figure has its own scale, on which its highest value spans the full width.
 */
final class SvgBarChart {
    private static final int LABEL_WIDTH = 420;
    private static final int BAR_WIDTH = 300;
    private static final int WIDTH = LABEL_WIDTH + BAR_WIDTH + 240;
    private static final int BAR_HEIGHT = 14;
    private static final int GAP = 10;

    private final SvgDocument svg = new SvgDocument();
    private final List<String> subjects;
    private int y = GAP;

    private SvgBarChart(List<String> subjects) {
        this.subjects = subjects;
    }

    /** Returns the SVG document. The position of a subject in {@code subjects} determines its color. */
    static String render(List<Figure> figures, List<String> subjects) {
        SvgBarChart chart = new SvgBarChart(subjects);
        figures.forEach(chart::drawFigure);
        return chart.svg.render(WIDTH, chart.y);
    }

    private void drawFigure(Figure figure) {
        svg.addText(GAP, y + BAR_HEIGHT - 3, SvgDocument.INK, figure.cell() + ": " + figure.name());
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
        svg.add(
                "<rect x=\"%d\" y=\"%d\" width=\"%.1f\" height=\"%d\" fill=\"%s\"/>",
                LABEL_WIDTH, y, median, BAR_HEIGHT - 2, colorOf(subject));
        double minWidth = barWidth(figure.min(subject), scaleMax);
        double maxWidth = barWidth(figure.max(subject), scaleMax);
        int middle = y + BAR_HEIGHT / 2 - 1;
        svg.add(
                "<line x1=\"%.1f\" x2=\"%.1f\" y1=\"%d\" y2=\"%d\" stroke=\"#111827\"/>",
                LABEL_WIDTH + minWidth, LABEL_WIDTH + maxWidth, middle, middle);
        svg.addText(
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
        return SvgDocument.color(Math.max(0, subjects.indexOf(subject)));
    }
}
