package dev.muster.benchmarks.report;

import java.util.List;
import java.util.Locale;

/** Collects the elements of a chart, and gives all charts the same font and colors. */
final class SvgDocument {
    static final String INK = "#111827";

    private static final List<String> COLORS = List.of("#0f766e", "#c2410c", "#a16207", "#6b7280");

    private final StringBuilder elements = new StringBuilder();

    /** Returns the color of the subject at a position in the table. */
    static String color(int position) {
        return COLORS.get(position % COLORS.size());
    }

    void addText(int x, int baseline, String color, String text) {
        String escaped = text.replace("&", "&amp;").replace("<", "&lt;").replace(">", "&gt;");
        add("<text x=\"%d\" y=\"%d\" fill=\"%s\">%s</text>", x, baseline, color, escaped);
    }

    void add(String format, Object... values) {
        elements.append(String.format(Locale.ROOT, format, values)).append('\n');
    }

    String render(int width, int height) {
        return """
                <svg xmlns="http://www.w3.org/2000/svg" width="%d" height="%d" font-family="sans-serif" font-size="11">
                <rect width="100%%" height="100%%" fill="#ffffff"/>
                %s</svg>
                """.formatted(width, height, elements);
    }
}
