package dev.muster.ctl;

import com.fasterxml.jackson.databind.JsonNode;
import dev.muster.ctl.Terminal.Column;
import java.util.List;
import picocli.CommandLine.Command;

/** The commands that show what the entities use. Each prints a table of types and one of entities. */
final class UsageCommands {
    private static final Column TYPE = Column.of("TYPE", "type");
    private static final Column ID = Column.of("ID", "id");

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
        });
    }
}
