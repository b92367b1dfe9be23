package dev.muster.ctl;

import com.fasterxml.jackson.databind.JsonNode;
import dev.muster.ctl.Terminal.Column;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;
import picocli.CommandLine.Command;
import picocli.CommandLine.Parameters;

/** The {@code views} subcommand, which shows all views of the cluster, and its own subcommands, which concern one. */
@Command(
        name = "views",
        description = "Shows the state, lag and failures of views; lists the failed entities of one, or rebuilds it.",
        subcommands = {ViewsCommand.FailuresCommand.class, ViewsCommand.RebuildCommand.class})
final class ViewsCommand extends Subcommand {
    /** Longer than the node waits for the members, so that the operator sees the node's explanation. */
    private static final Duration ONE_VIEW_TIMEOUT = Duration.ofSeconds(30);

    /** Is shown only while releases have different definitions of one view. */
    private static final Column DEFINITION = Column.of("DEFINITION", "definition");

    private static final List<Column> COLUMNS = List.of(
            Column.of("VIEW", "name"),
            Column.of("TYPE", "type"),
            Column.of("STATE", "state"),
            new Column("LAG", row -> formatLag(row.path("lagMillis"))),
            Column.of("FAILED", "failedEntities"),
            new Column("MEMBERS", row -> Integer.toString(row.path("members").size())),
            new Column("WORKER", row -> row.path("worker").asText("NONE")),
            Column.of("FAILURE", "failure"));

    @Override
    CtlExitCode run(Ctl ctl) {
        JsonNode response = ctl.send(CtlRequest.getWithToken("views"), "rows");
        JsonNode views = response.path("rows");
        List<JsonNode> troubled = views.valueStream()
                .filter(view -> !view.path("problems").isEmpty())
                .toList();
        List<Column> columns = new ArrayList<>(COLUMNS);
        if (countDistinct(views, "name") < views.size()) {
            columns.add(1, DEFINITION);
        }
        CtlExitCode exitCode = ctl.printResult(response, "the cluster has no views", columns.toArray(Column[]::new));
        if (troubled.isEmpty()) {
            return exitCode;
        }
        if (!ctl.isJson()) {
            ctl.terminal().printLine("");
            troubled.stream()
                    .map(view -> describeProblems(view) + suggestFailuresCommand(view))
                    .distinct()
                    .forEach(ctl.terminal()::printLine);
        }
        return CtlExitCode.FAILURE;
    }

    /** Returns a sentence for an object with the fields {@code name} and {@code problems}. */
    static String describeProblems(JsonNode view) {
        return "the view [" + view.path("name").asText() + "] "
                + view.path("problems").valueStream().map(JsonNode::asText).collect(Collectors.joining(", and "));
    }

    /** A view's name needs no quotes in a shell, but it may look like an option. */
    private static String suggestFailuresCommand(JsonNode view) {
        String name = view.path("name").asText();
        return view.path("failedEntities").asLong() == 0
                ? ""
                : "; run: muster ctl views failures " + (name.startsWith("-") ? "-- " : "") + name;
    }

    private static String formatLag(JsonNode millis) {
        return millis.isNumber() ? CtlDurations.format(Duration.ofMillis(millis.asLong())) : "-";
    }

    private static long countDistinct(JsonNode rows, String field) {
        return rows.valueStream().map(row -> row.path(field)).distinct().count();
    }

    @Command(name = "failures", description = "Lists the entities whose rows a view cannot compute, with the reasons.")
    static final class FailuresCommand extends Subcommand {
        @Parameters(paramLabel = "NAME", description = "The view.")
        private String name = "";

        @Override
        CtlExitCode run(Ctl ctl) {
            JsonNode response = ctl.send(
                    CtlRequest.getWithToken("views/failures").withParameter("name", name),
                    "failedEntities",
                    ONE_VIEW_TIMEOUT);
            JsonNode rows = response.path("rows");
            List<Column> columns = new ArrayList<>(List.of(
                    Column.of("TYPE", "type"),
                    Column.of("ID", "id"),
                    Column.of("SINCE", "since"),
                    Column.of("REASON", "reason")));
            if (countDistinct(rows, "definition") > 1) {
                columns.add(0, DEFINITION);
            }
            CtlExitCode exitCode = ctl.printResult(
                    response, "the view [" + name + "] has no failed entities", columns.toArray(Column[]::new));
            long total = response.path("failedEntities").asLong();
            if (total > rows.size()) {
                ctl.terminal().warn("only the first " + rows.size() + " of " + total + " failed entities are listed");
            }
            return total > 0 ? CtlExitCode.FAILURE : exitCode;
        }
    }

    @Command(
            name = "rebuild",
            description = "Discards the rows of a view and builds them again. The view is unavailable until then.")
    static final class RebuildCommand extends Subcommand {
        @Parameters(paramLabel = "NAME", description = "The view.")
        private String name = "";

        @Override
        CtlExitCode run(Ctl ctl) {
            JsonNode result = ctl.send(
                    CtlRequest.post("views/rebuild").withParameter("name", name), "definitions", ONE_VIEW_TIMEOUT);
            String message = "discarded the rows of the view [" + name
                    + "]; it is unavailable until it has been built again. To see its state, run: muster ctl views";
            return ctl.printResult(result, () -> ctl.terminal().printLine(message));
        }
    }
}
