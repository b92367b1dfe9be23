package dev.muster.benchmarks.report;

import dev.muster.benchmarks.measure.Figure;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;

/**
 * Renders one metric as a function of one parameter, with a line through the medians of each subject. The part of a
 * figure's cell after its last comma labels a point on the horizontal axis, and the part before it names the panel.
 * Each panel has its own scale, which starts at zero.
 */
final class SvgLineChart {
    private static final int PANEL_WIDTH = 480;
    private static final int HEIGHT = 290;
    private static final int MARGIN = 60;
    private static final int PLOT_WIDTH = PANEL_WIDTH - 2 * MARGIN;
    private static final int PLOT_HEIGHT = 180;
    private static final int AXIS_Y = HEIGHT - 40;
    private static final String SEPARATOR = ", ";

    private final SvgDocument svg = new SvgDocument();
    private final List<String> subjects;
    private int left = MARGIN;

    private SvgLineChart(List<String> subjects) {
        this.subjects = subjects;
    }

    /** Returns the SVG document for the figures that are named {@code metric}. */
    static String render(List<Figure> figures, List<String> subjects, String metric) {
        Map<String, List<Figure>> panels = new LinkedHashMap<>();
        figures.stream()
                .filter(figure -> figure.name().equals(metric))
                .forEach(figure -> panels.computeIfAbsent(
                                figure.cell().substring(0, figure.cell().lastIndexOf(SEPARATOR)),
                                any -> new ArrayList<>())
                        .add(figure));
        SvgLineChart chart = new SvgLineChart(subjects);
        panels.forEach((name, points) -> chart.drawPanel(name + ": " + metric, points));
        return chart.svg.render(panels.size() * PANEL_WIDTH, HEIGHT);
    }

    private void drawPanel(String title, List<Figure> points) {
        svg.addText(left, 20, SvgDocument.INK, title);
        svg.add(
                "<line x1=\"%d\" x2=\"%d\" y1=\"%d\" y2=\"%d\" stroke=\"%s\"/>",
                left, left + PLOT_WIDTH, AXIS_Y, AXIS_Y, SvgDocument.INK);
        for (int index = 0; index < points.size(); index++) {
            String cell = points.get(index).cell();
            String label = cell.substring(cell.lastIndexOf(SEPARATOR) + SEPARATOR.length());
            svg.addText(x(index, points) - 30, AXIS_Y + 32, SvgDocument.INK, label);
        }
        double scaleMax = points.stream()
                .flatMapToDouble(point -> point.rounds().keySet().stream().mapToDouble(point::median))
                .reduce(Double.MIN_NORMAL, Math::max);
        for (int position = 0; position < subjects.size(); position++) {
            drawLine(position, points, scaleMax);
        }
        left += PANEL_WIDTH;
    }

    private void drawLine(int position, List<Figure> points, double scaleMax) {
        String subject = subjects.get(position);
        String color = SvgDocument.color(position);
        svg.addText(left + position * MARGIN, 38, color, subject);
        List<String> coordinates = new ArrayList<>();
        for (int index = 0; index < points.size(); index++) {
            if (points.get(index).rounds().containsKey(subject)) {
                double value = points.get(index).median(subject);
                int x = x(index, points);
                int y = AXIS_Y - (int) Math.round(value / scaleMax * PLOT_HEIGHT);
                coordinates.add(String.format(Locale.ROOT, "%d,%d", x, y));
                svg.add("<circle cx=\"%d\" cy=\"%d\" r=\"3\" fill=\"%s\"/>", x, y, color);
                // Values alternate between above and below their line, because the lines often coincide.
                svg.addText(x - 8, position % 2 == 0 ? y - 8 : y + 16, color, Figure.formatValue(value));
            }
        }
        svg.add(
                "<polyline points=\"%s\" fill=\"none\" stroke=\"%s\" stroke-width=\"2\"/>",
                String.join(" ", coordinates), color);
    }

    private int x(int index, List<Figure> points) {
        return left + index * PLOT_WIDTH / Math.max(1, points.size() - 1);
    }
}
