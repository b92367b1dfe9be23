package dev.muster.ctl;

import com.fasterxml.jackson.databind.JsonNode;
import java.io.PrintWriter;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.function.Function;

/**
 * Writes the command's output. Characters that could start a new line, change colors, reverse the text direction or be
 * invisible are escaped, so that user data cannot manipulate the terminal. The escapes use JSON syntax, so JSON
 * documents keep their meaning.
 *
 * @param isUnicode whether the terminal uses UTF-8; if not, all non-ASCII characters are escaped too
 */
record Terminal(PrintWriter out, PrintWriter err, boolean isUnicode) {
    /** A longer cell is not truncated. It shifts the rest of its own row instead of widening the column. */
    private static final int MAX_COLUMN_WIDTH = 60;

    /** A table column: its title and the function that extracts its cell from a row. */
    record Column(String title, Function<JsonNode, String> cell) {
        /**
         * Creates a column for one JSON field. Decimals are shown with one fractional digit, arrays comma-separated,
         * booleans as yes or no, and missing values as a dash.
         */
        static Column of(String title, String field) {
            return new Column(title, row -> formatCell(row.path(field)));
        }

        private static String formatCell(JsonNode value) {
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

    void printLine(String text) {
        out.println(escape(text));
    }

    /** Prints a line to standard error. */
    void warn(String text) {
        out.flush();
        err.println("muster ctl: " + escape(text));
        err.flush();
    }

    /** Prints a JSON document on one line. */
    void printJsonLine(JsonNode document) {
        printLine(document.toString());
    }

    /**
     * Pretty-prints a JSON document. Line breaks within values are escaped, so the output can safely be split into
     * lines.
     */
    void printIndentedJson(JsonNode document) {
        document.toPrettyString().lines().forEach(this::printLine);
    }

    void printTable(JsonNode rows, List<Column> columns) {
        List<List<String>> lines = new ArrayList<>();
        lines.add(columns.stream().map(Column::title).toList());
        rows.forEach(row -> lines.add(
                columns.stream().map(column -> escape(column.cell().apply(row))).toList()));
        int[] widths = new int[columns.size()];
        for (List<String> cells : lines) {
            for (int i = 0; i < widths.length; i++) {
                widths[i] = Math.max(
                        widths[i], Math.min(MAX_COLUMN_WIDTH, cells.get(i).length()));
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

    /** Flushes the output and returns whether its reader has gone away, as happens when it is piped to {@code head}. */
    boolean isOutputClosed() {
        return out.checkError();
    }

    private String escape(String text) {
        StringBuilder escaped = new StringBuilder(text.length());
        text.codePoints().forEach(codePoint -> {
            if (isSafeToPrint(codePoint)) {
                escaped.appendCodePoint(codePoint);
            } else if (codePoint == '\n') {
                escaped.append("\\n");
            } else {
                for (char unit : Character.toChars(codePoint)) {
                    escaped.append(String.format("\\u%04x", (int) unit));
                }
            }
        });
        return escaped.toString();
    }

    private boolean isSafeToPrint(int codePoint) {
        return switch (Character.getType(codePoint)) {
            case Character.CONTROL,
                    Character.FORMAT,
                    Character.LINE_SEPARATOR,
                    Character.PARAGRAPH_SEPARATOR,
                    Character.SURROGATE -> false;
            default -> isUnicode || codePoint < 0x80;
        };
    }
}
