package dev.muster.ctl;

import com.fasterxml.jackson.databind.JsonNode;
import dev.muster.ctl.Terminal.Column;
import java.time.Duration;
import java.util.List;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** The commands about members. */
final class ClusterCommands {
    static final Column MEMBER = Column.of("MEMBER", "member");

    private ClusterCommands() {}

    @Command(name = "status", description = "Whether every member is up and ready; exit code 1 if not.")
    static final class Status extends Subcommand {
        private static final List<Column> COLUMNS = List.of(
                MEMBER,
                Column.of("STATUS", "status"),
                Column.of("READY", "ready"),
                Column.of("SHARDS", "shards"),
                Column.of("ENTITIES", "entities"),
                new Column(
                        "UP",
                        row -> Times.text(
                                Duration.ofSeconds(row.path("upSeconds").asLong()))),
                Column.of("MUSTER", "version"),
                new Column("FAILING", Status::failing));

        @Override
        Exit run(Ctl ctl) {
            JsonNode status = ctl.ask(Request.open("status"), "healthy");
            Exit exit = ctl.show(status, () -> {
                ctl.terminal().line(headline(status));
                ctl.terminal().table(status.path("rows"), COLUMNS);
            });
            return status.path("healthy").asBoolean() ? exit : Exit.TROUBLE;
        }

        private static String headline(JsonNode status) {
            JsonNode rows = status.path("rows");
            long ready = rows.valueStream()
                    .filter(row -> row.path("ready").asBoolean())
                    .count();
            String unreachable = status.path("unreachable")
                    .valueStream()
                    .map(member -> "; " + member.asText() + " is unreachable")
                    .collect(Collectors.joining());
            return status.path("cluster").asText()
                    + (status.path("healthy").asBoolean() ? " is healthy: " : " is NOT healthy: ") + ready + " of "
                    + (rows.size() + status.path("missing").size())
                    + (status.path("missing").isEmpty() ? " members are ready" : " members say that they are ready")
                    + unreachable;
        }

        private static String failing(JsonNode row) {
            String faults = row.path("failing")
                    .valueStream()
                    .map(fault -> fault.path("check").asText() + ": "
                            + fault.path("detail").asText())
                    .collect(Collectors.joining("; "));
            return faults.isEmpty() ? "-" : faults;
        }
    }

    @Command(name = "members", description = "The members and the links to them, as the node sees them.")
    static final class Members extends Subcommand {
        @Override
        Exit run(Ctl ctl) {
            return ctl.show(
                    ctl.ask(Request.open("members"), "rows"),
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

    @Command(name = "shards", description = "How many shards and entities each member has; with a type, each shard.")
    static final class Shards extends Subcommand {
        @Parameters(arity = "0..1", paramLabel = "TYPE", description = "The name of an entity type.")
        private @Nullable String type;

        @Override
        Exit run(Ctl ctl) {
            JsonNode shards = ctl.ask(Request.open("shards").with("type", type), "rows");
            Column entities = Column.of("ENTITIES", "entities");
            Column rate = Column.of("PER-SECOND", "perSecond");
            if (type == null) {
                return ctl.show(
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
            return ctl.show(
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

    @Command(name = "decisions", description = "Whom the members have downed, and why.")
    static final class Decisions extends Subcommand {
        @Override
        Exit run(Ctl ctl) {
            return ctl.show(
                    ctl.ask(Request.open("decisions"), "rows"),
                    "no member has downed another",
                    Column.of("AT", "at"),
                    Column.of("DECISION", "sentence"));
        }
    }

    @Command(name = "log", description = "Sets the level of a logger on all members, until they restart.")
    static final class Log extends Subcommand {
        @Parameters(
                index = "0",
                paramLabel = "LEVEL",
                description = "trace, debug, info, warn, error or off; inherit takes its own level from a logger.")
        private String level = "";

        @Parameters(index = "1", arity = "0..1", paramLabel = "LOGGER", description = "Default: the root logger.")
        private @Nullable String logger;

        @Option(names = "--member", paramLabel = "NODE", description = "Only on this member.")
        private @Nullable String member;

        @Override
        Exit run(Ctl ctl) {
            JsonNode changes = ctl.ask(
                    Request.change("log")
                            .with("level", level)
                            .with("logger", logger)
                            .with("member", member),
                    "rows");
            Exit exit = ctl.show(
                    changes,
                    "no level was changed",
                    MEMBER,
                    Column.of("LOGGER", "logger"),
                    Column.of("BEFORE", "before"),
                    Column.of("NOW", "level"));
            return changes.path("rows").isEmpty() ? Exit.TROUBLE : exit;
        }
    }
}
