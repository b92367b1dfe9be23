package dev.muster.ctl;

import com.fasterxml.jackson.databind.JsonNode;
import java.io.PrintWriter;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.function.Function;

/**
 * All that the command prints. Whatever could begin a line, colour one, turn its order round or hide in it is written as an escape of JSON, so documents keep
 * their meaning.
 *
 * @param isUnicode whether the terminal reads UTF-8; if not, all beyond ASCII is escaped, too
 */
record Terminal(PrintWriter out, PrintWriter err, boolean isUnicode) {
    /** A longer cell shifts the rest of its own row only. */
    private static final int WIDEST = 60;

    /** A column of a table, and what it shows of a row. */
    record Column(String title, Function<JsonNode, String> cell) {
        /** Shows a field as it is, a fraction with one digit, a list with commas, and nothing as a dash. */
        static Column of(String title, String field) {
            return new Column(title, row -> text(row.path(field)));
        }

        private static String text(JsonNode value) {
            if (value.isArray() && !value.isEmpty()) {
                return String.join(
                        ",", value.valueStream().map(JsonNode::asText).toList());
            } else if (value.isFloatingPointNumber()) {
                return String.format(Locale.ROOT, "%.1f", value.asDouble());
            } else if (value.isBoolean()) {
                return value.asBoolean() ? "yes" : "no";
            }
            return value.isNull() || value.asText().isEmpty() ? "-" : value.asText();
        }
    }

    void line(String text) {
        out.println(harmless(text));
    }

    /** A line that is no part of the result. */
    void warn(String text) {
        out.flush();
        err.println("muster ctl: " + harmless(text));
        err.flush();
    }

    /** A document on one line. */
    void json(JsonNode document) {
        line(document.toString());
    }

    /** A document for people; its own line breaks stand between values only. */
    void indented(JsonNode document) {
        document.toPrettyString().lines().forEach(this::line);
    }

    void table(JsonNode rows, List<Column> columns) {
        List<List<String>> lines = new ArrayList<>();
        lines.add(columns.stream().map(Column::title).toList());
        rows.forEach(row -> lines.add(columns.stream()
                .map(column -> harmless(column.cell().apply(row)))
                .toList()));
        int[] widths = new int[columns.size()];
        for (List<String> cells : lines) {
            for (int i = 0; i < widths.length; i++) {
                widths[i] = Math.max(widths[i], Math.min(WIDEST, cells.get(i).length()));
            }
        }
        for (List<String> cells : lines) {
            StringBuilder line = new StringBuilder();
            for (int i = 0; i < widths.length; i++) {
                line.append(cells.get(i))
                        .append(" "
                                .repeat(2 + Math.max(0, widths[i] - cells.get(i).length())));
            }
            out.println(line.toString().stripTrailing());
        }
    }

    /** Whether nobody reads any more, as when the output goes to {@code head}. Flushes. */
    boolean isClosed() {
        return out.checkError();
    }

    private String harmless(String text) {
        StringBuilder shown = new StringBuilder(text.length());
        text.codePoints().forEach(character -> {
            if (isHarmless(character)) {
                shown.appendCodePoint(character);
            } else if (character == '\n') {
                shown.append("\\n");
            } else {
                for (char unit : Character.toChars(character)) {
                    shown.append(String.format("\\u%04x", (int) unit));
                }
            }
        });
        return shown.toString();
    }

    private boolean isHarmless(int character) {
        return switch (Character.getType(character)) {
            case Character.CONTROL,
                    Character.FORMAT,
                    Character.LINE_SEPARATOR,
                    Character.PARAGRAPH_SEPARATOR,
                    Character.SURROGATE -> false;
            default -> isUnicode || character < 0x80;
        };
    }
}
