package dev.muster.ctl;

import com.fasterxml.jackson.databind.JsonNode;
import dev.muster.ctl.Terminal.Column;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import picocli.CommandLine.Command;

/** The commands that show what the entities use. Each prints a table of types and one of entities. */
final class UsageCommands {
    private static final Column TYPE = Column.of("TYPE", "type");
    private static final Column ID = Column.of("ID", "id");
    private static final double MIN_ADVISED_COPY_MILLIS = 0.1;

    private UsageCommands() {}

    @Command(name = "memory", description = "Shows the estimated memory of each type, and the largest entities.")
    static final class MemoryCommand extends Subcommand {
        private static final Column SIZE = new Column(
                "SIZE", row -> OverloadTable.formatBytes(row.path("bytes").asLong()));

        @Override
        CtlExitCode run(Ctl ctl) {
            return print(
                    ctl,
                    "memory",
                    "no entity is in memory",
                    List.of(SIZE, Column.of("ENTITIES", "entities"), ClusterCommands.MEMBER, TYPE),
                    List.of(SIZE, ClusterCommands.MEMBER, TYPE, ID));
        }
    }

    @Command(name = "slow", description = "Shows where requests spend their time, and the slowest entities.")
    static final class SlowCommand extends Subcommand {
        @Override
        CtlExitCode run(Ctl ctl) {
            return print(
                    ctl,
                    "slow",
                    "no entity had work during the last second",
                    List.of(
                            Column.of("QUEUED-MS", "queuedMillis"),
                            Column.of("HANDLER-MS", "handlerMillis"),
                            Column.of("COPY-MS", "copyMillis"),
                            Column.of("STORE-MS", "storeMillis"),
                            Column.of("PER-SECOND", "perSecond"),
                            ClusterCommands.MEMBER,
                            TYPE),
                    List.of(
                            Column.of("QUEUED", "queued"),
                            Column.of("HANDLER-%", "handlerPercent"),
                            Column.of("STORE-%", "storePercent"),
                            ClusterCommands.MEMBER,
                            TYPE,
                            ID));
        }
    }

    private static CtlExitCode print(
            Ctl ctl, String path, String emptyMessage, List<Column> ofTypes, List<Column> ofEntities) {
        JsonNode response = ctl.send(CtlRequest.getWithToken(path), "rows");
        return ctl.printResult(response, () -> {
            ctl.printRows(response, emptyMessage, ofTypes);
            if (!response.path("entities").isEmpty()) {
                ctl.terminal().printLine("");
                ctl.terminal().printTable(response.path("entities"), ofEntities);
            }
            adviseOnCopies(ctl, response.path("rows"));
        });
    }

    /** Names the remedy for each type that spends most of a noticeable handler time on copies. */
    private static void adviseOnCopies(Ctl ctl, JsonNode rows) {
        Set<String> types = new TreeSet<>();
        for (JsonNode row : rows) {
            double copyMillis = row.path("copyMillis").asDouble();
            if (copyMillis >= MIN_ADVISED_COPY_MILLIS
                    && copyMillis > row.path("handlerMillis").asDouble() / 2) {
                types.add(row.path("type").asText());
            }
        }
        for (String type : types) {
            ctl.terminal().printLine("");
            ctl.terminal()
                    .printLine(
                            type + " spends its time on copies of its mutable state. Use unmodifiable collections, or"
                                    + " register it with EntitySettings.withUncheckedState().");
        }
    }
}
