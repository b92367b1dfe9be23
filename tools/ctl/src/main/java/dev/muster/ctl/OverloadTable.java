package dev.muster.ctl;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import dev.muster.ctl.Terminal.Column;
import java.util.List;
import java.util.Locale;
import java.util.function.LongFunction;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Formats the memory budgets and overload counters in the rows of {@code status}. A member that has not responded
 * has none, and later releases may report further uses.
 */
final class OverloadTable {
    static final Column BUDGET = new Column("BUDGET", OverloadTable::formatBudget);

    private static final String FIELD = "overload";
    private static final List<String> UNITS = List.of("KiB", "MiB", "GiB", "TiB");

    private static final List<Column> DETAILS = List.of(
            counter("DROPPED-ASKS", "droppedAsks"),
            counter("LATE-ASKS", "refusedLateAsks"),
            counter("HANDED-BACK", "handedBackRequests"),
            counter("PAUSES", "senderPauses"),
            byUse("REFUSED", "refusals", Long::toString),
            byUse("BUDGET-USED", "usedBytes", OverloadTable::formatBytes),
            byUse("WAITING-TELLS", "waitingTells", Long::toString));

    private OverloadTable() {}

    /** Prints a table of the members that use their budget or have counted anything, if there are any. */
    static void print(Terminal terminal, JsonNode rows) {
        ArrayNode affected = JsonNodeFactory.instance.arrayNode();
        rows.valueStream()
                .filter(row -> DETAILS.stream()
                        .anyMatch(column -> !column.cell().apply(row).equals("-")))
                .forEach(affected::add);
        if (!affected.isEmpty()) {
            terminal.printLine("");
            terminal.printTable(
                    affected,
                    Stream.concat(Stream.of(ClusterCommands.MEMBER), DETAILS.stream())
                            .toList());
        }
    }

    private static String formatBudget(JsonNode row) {
        if (!row.has(FIELD)) {
            return "-";
        }
        long used = row.path(FIELD)
                .path("usedBytes")
                .valueStream()
                .mapToLong(JsonNode::asLong)
                .sum();
        return formatBytes(used) + "/"
                + formatBytes(row.path(FIELD).path("budgetBytes").asLong());
    }

    private static Column counter(String title, String field) {
        return new Column(title, row -> {
            long count = row.path(FIELD).path(field).asLong();
            return count == 0 ? "-" : Long.toString(count);
        });
    }

    private static Column byUse(String title, String field, LongFunction<String> format) {
        return new Column(title, row -> {
            String uses = row.path(FIELD)
                    .path(field)
                    .propertyStream()
                    .filter(use -> use.getValue().asLong() > 0)
                    .map(use -> use.getKey() + "=" + format.apply(use.getValue().asLong()))
                    .collect(Collectors.joining(","));
            return uses.isEmpty() ? "-" : uses;
        });
    }

    /** Leaves out the space before the unit, so that scripts can split a row at its spaces. */
    static String formatBytes(long bytes) {
        if (bytes < 1024) {
            return bytes + "B";
        }
        double amount = bytes / 1024.0;
        int unit = 0;
        for (; amount >= 1024 && unit < UNITS.size() - 1; unit++) {
            amount /= 1024;
        }
        return String.format(Locale.ROOT, amount < 10 ? "%.1f%s" : "%.0f%s", amount, UNITS.get(unit));
    }
}
