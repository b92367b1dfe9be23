package dev.muster.ctl;

import com.fasterxml.jackson.databind.JsonNode;
import dev.muster.ctl.Terminal.Column;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/**
 * The subcommands that concern cluster members: {@code status}, {@code members}, {@code shards}, {@code decisions} and
 * {@code log}.
 */
final class ClusterCommands {
    static final Column MEMBER = Column.of("MEMBER", "member");

    private ClusterCommands() {}

    @Command(
            name = "status",
            description = "Shows whether every member is up and ready, and exits with 1 if not. Also reports stuck "
                    + "workflows, stalled consumers, overdue messages, problems of views and sources, and the use of the memory "
                    + "budget.")
    static final class StatusCommand extends Subcommand {
        private static final List<Column> COLUMNS = List.of(
                MEMBER,
                Column.of("STATUS", "status"),
                Column.of("READY", "ready"),
                Column.of("SHARDS", "shards"),
                Column.of("ENTITIES", "entities"),
                new Column(
                        "UP",
                        row -> CtlDurations.format(
                                Duration.ofSeconds(row.path("upSeconds").asLong()))),
                Column.of("MUSTER", "version"),
                OverloadTable.BUDGET,
                new Column("FAILING", StatusCommand::formatFailingChecks));

        private static final List<Problem> PROBLEMS = List.of(
                new Problem("stuckWorkflows", "workflow is stuck", "workflows are stuck", "workflows --stuck"),
                new Problem(
                        "stalledConsumerShares",
                        "consumer share is stalled",
                        "consumer shares are stalled",
                        "consumers"),
                new Problem(
                        "overdueMessages",
                        "message or reminder is overdue",
                        "messages or reminders are overdue",
                        "messages"));

        @Option(
                names = "--strict",
                description =
                        "Also exits with 1 if a workflow is stuck, a consumer is stalled, a message is overdue or a "
                                + "view or a source has a problem, and with 5 if that is not known yet.")
        private boolean isStrict;

        /** A count in each member's row, and the command that shows the details. */
        private record Problem(String field, String singular, String plural, String command) {
            Optional<String> describe(JsonNode rows) {
                long count = rows.valueStream()
                        .mapToLong(row -> row.path(field).asLong())
                        .sum();
                return count == 0
                        ? Optional.empty()
                        : Optional.of(count + " " + (count == 1 ? singular : plural) + "; run: muster ctl " + command);
            }
        }

        @Override
        CtlExitCode run(Ctl ctl) {
            JsonNode status = ctl.send(CtlRequest.get("status"), "healthy");
            JsonNode rows = status.path("rows");
            List<String> problems = Stream.of(
                            PROBLEMS.stream().flatMap(problem -> problem.describe(rows).stream()),
                            status.path("viewProblems")
                                    .valueStream()
                                    .map(view -> ViewsCommand.describeProblems(view) + "; run: muster ctl views"),
                            status.path("sourceProblems")
                                    .valueStream()
                                    .map(source ->
                                            "the source [" + source.path("name").asText() + "] "
                                                    + source.path("problem").asText() + "; run: muster ctl sources"))
                    .flatMap(lines -> lines)
                    .toList();
            JsonNode unchecked = status.path("unchecked");
            CtlExitCode exitCode = ctl.printResult(status, () -> {
                ctl.terminal().printLine(formatHeadline(status, !problems.isEmpty(), isStrict && !unchecked.isEmpty()));
                ctl.terminal().printTable(rows, COLUMNS);
                OverloadTable.print(ctl.terminal(), rows);
                if (!problems.isEmpty()) {
                    ctl.terminal().printLine("");
                    problems.forEach(ctl.terminal()::printLine);
                }
            });
            List<JsonNode> uncounted =
                    rows.valueStream().filter(row -> !row.has("stuckWorkflows")).toList();
            uncounted.forEach(
                    row -> ctl.terminal()
                            .warn(
                                    row.path("member").asText()
                                            + " runs a release that does not count stuck workflows, stalled consumers or overdue messages"));
            unchecked.forEach(gap -> ctl.terminal()
                    .warn("the counts may be too low: " + gap.path("member").asText() + " "
                            + gap.path("reason").asText()));
            if (!status.path("healthy").asBoolean() || (isStrict && !problems.isEmpty())) {
                return CtlExitCode.FAILURE;
            }
            return isStrict && !(uncounted.isEmpty() && unchecked.isEmpty()) ? CtlExitCode.INCOMPLETE : exitCode;
        }

        private static String formatHeadline(JsonNode status, boolean needsAttention, boolean isIncomplete) {
            String withoutProblems = isIncomplete ? " is ready, but its problems are UNKNOWN: " : " is healthy: ";
            String healthy = needsAttention ? " is healthy but NEEDS ATTENTION: " : withoutProblems;
            JsonNode rows = status.path("rows");
            long readyCount = rows.valueStream()
                    .filter(row -> row.path("ready").asBoolean())
                    .count();
            String unreachable = status.path("unreachable")
                    .valueStream()
                    .map(member -> "; " + member.asText() + " is unreachable")
                    .collect(Collectors.joining());
            return status.path("cluster").asText()
                    + (status.path("healthy").asBoolean() ? healthy : " is NOT healthy: ") + readyCount + " of "
                    + (rows.size() + status.path("missing").size())
                    + (status.path("missing").isEmpty() ? " members are ready" : " members report that they are ready")
                    + unreachable;
        }

        private static String formatFailingChecks(JsonNode row) {
            String faults = row.path("failing")
                    .valueStream()
                    .map(fault -> fault.path("check").asText() + ": "
                            + fault.path("detail").asText())
                    .collect(Collectors.joining("; "));
            return faults.isEmpty() ? "-" : faults;
        }
    }

    @Command(name = "members", description = "Lists the members and their connectivity, as seen by the node.")
    static final class MembersCommand extends Subcommand {
        @Override
        CtlExitCode run(Ctl ctl) {
            return ctl.printResult(
                    ctl.send(CtlRequest.get("members"), "rows"),
                    "the node has not joined a cluster",
                    Column.of("MEMBER", "address"),
                    Column.of("UID", "uid"),
                    Column.of("STATUS", "status"),
                    Column.of("REACHABLE", "reachable"),
                    new Column(
                            "LIVENESS",
                            row -> row.path("self").asBoolean()
                                    ? "self"
                                    : row.path("liveness").asText("-")),
                    Column.of("LINK", "link"),
                    Column.of("SUSPICION", "suspicion"),
                    Column.of("P99-MS", "roundTripMillis"),
                    Column.of("ROLES", "roles"));
        }
    }

    @Command(name = "shards", description = "Shows shard and entity counts per member, or each shard of one type.")
    static final class ShardsCommand extends Subcommand {
        @Parameters(arity = "0..1", paramLabel = "TYPE", description = "The entity type whose shards to list.")
        private @Nullable String type;

        @Override
        CtlExitCode run(Ctl ctl) {
            JsonNode shards = ctl.send(CtlRequest.get("shards").withParameter("type", type), "rows");
            Column entities = Column.of("ENTITIES", "entities");
            Column rate = Column.of("PER-SECOND", "perSecond");
            if (type == null) {
                return ctl.printResult(
                        shards,
                        "there are no entity types",
                        Column.of("TYPE", "type"),
                        MEMBER,
                        Column.of("SHARDS", "shards"),
                        entities,
                        rate,
                        Column.of("HANDING-OFF", "handingOff"),
                        Column.of("HELD", "held"));
            }
            return ctl.printResult(
                    shards,
                    "no shard of " + type + " is in use",
                    Column.of("SHARD", "shard"),
                    MEMBER,
                    entities,
                    rate,
                    Column.of("HANDING-OFF-MS", "handingOffMillis"),
                    Column.of("WAITS-FOR", "awaited"));
        }
    }

    @Command(name = "decisions", description = "Lists the members' downing decisions and the reasons for them.")
    static final class DecisionsCommand extends Subcommand {
        @Override
        CtlExitCode run(Ctl ctl) {
            return ctl.printResult(
                    ctl.send(CtlRequest.get("decisions"), "rows"),
                    "no member has been downed",
                    Column.of("AT", "at"),
                    Column.of("DECISION", "sentence"));
        }
    }

    @Command(name = "log", description = "Sets a log level on all members until they restart.")
    static final class LogLevelCommand extends Subcommand {
        @Parameters(
                index = "0",
                paramLabel = "LEVEL",
                description = "trace, debug, info, warn, error or off; inherit restores the parent logger's level.")
        private String level = "";

        @Parameters(
                index = "1",
                arity = "0..1",
                paramLabel = "LOGGER",
                description = "The logger name. Default: the root logger.")
        private @Nullable String logger;

        @Option(names = "--member", paramLabel = "NODE", description = "Changes the level only on this member.")
        private @Nullable String member;

        @Override
        CtlExitCode run(Ctl ctl) {
            JsonNode changes = ctl.send(
                    CtlRequest.post("log")
                            .withParameter("level", level)
                            .withParameter("logger", logger)
                            .withParameter("member", member),
                    "rows");
            CtlExitCode exitCode = ctl.printResult(
                    changes,
                    "no level was changed",
                    MEMBER,
                    Column.of("LOGGER", "logger"),
                    Column.of("BEFORE", "before"),
                    Column.of("NOW", "level"));
            return changes.path("rows").isEmpty() ? CtlExitCode.FAILURE : exitCode;
        }
    }
}
