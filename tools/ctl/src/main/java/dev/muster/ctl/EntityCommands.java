package dev.muster.ctl;

import com.fasterxml.jackson.databind.JsonNode;
import dev.muster.ctl.Terminal.Column;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** The subcommands that expose entity ids or lock names, and therefore require the token. */
final class EntityCommands {
    private static final Column TYPE = Column.of("TYPE", "type");
    private static final Column ID = Column.of("ID", "id");

    private EntityCommands() {}

    /** The base class of subcommands that take an entity type and id. */
    abstract static class SingleEntityCommand extends Subcommand {
        @Parameters(index = "0", paramLabel = "TYPE", description = "The entity type.")
        private String type = "";

        @Parameters(
                index = "1",
                paramLabel = "ID",
                description = "The entity id. If it begins with a dash, put -- before TYPE.")
        private String id = "";

        final CtlRequest buildRequest(String path) {
            return CtlRequest.getWithToken(path).withParameter("type", type).withParameter("id", id);
        }
    }

    @Command(name = "where", description = "Shows which member hosts an entity, without activating it.")
    static final class WhereCommand extends SingleEntityCommand {
        @Override
        CtlExitCode run(Ctl ctl) {
            JsonNode location = ctl.send(buildRequest("where"), "shard");
            CtlExitCode exitCode =
                    ctl.printResult(location, () -> ctl.terminal().printLine(formatLocation(location)));
            return location.hasNonNull("owner") && !location.path("reachable").asBoolean()
                    ? CtlExitCode.FAILURE
                    : exitCode;
        }

        private static String formatLocation(JsonNode location) {
            String shard =
                    location.path("type").asText() + " [" + location.path("id").asText() + "] is in shard "
                            + location.path("shard").asInt();
            if (location.hasNonNull("owner")) {
                return shard + " on " + location.path("owner").asText()
                        + (location.path("reachable").asBoolean() ? "" : ", which is unreachable");
            }
            return shard
                    + (location.path("missing").isEmpty()
                            ? ", which no member hosts yet"
                            : ", which is not hosted by any member that responded");
        }
    }

    @Command(name = "entity", description = "Shows an entity's stored state and latest events, without activating it.")
    static final class InspectEntityCommand extends SingleEntityCommand {
        @Option(
                names = "--events",
                paramLabel = "N",
                description = "The number of events to show, up to 1000. Default: 10.")
        private @Nullable Integer eventCount;

        @Override
        CtlExitCode run(Ctl ctl) {
            JsonNode entity = ctl.send(buildRequest("entity").withParameter("events", eventCount), "id");
            ctl.printResult(entity, () -> ctl.terminal().printIndentedJson(entity));
            if (entity.has("fault")) {
                ctl.terminal().warn(entity.path("fault").asText());
                return CtlExitCode.FAILURE;
            }
            return CtlExitCode.OK;
        }
    }

    @Command(name = "hot", description = "Lists the entities that receive the most messages.")
    static final class HotEntitiesCommand extends Subcommand {
        @Parameters(arity = "0..1", paramLabel = "TYPE", description = "The entity type. Default: all types.")
        private @Nullable String type;

        @Option(
                names = "--limit",
                paramLabel = "N",
                description = "The number of entities to list, up to 128. Default: 20.")
        private @Nullable Integer limit;

        @Override
        CtlExitCode run(Ctl ctl) {
            return ctl.printResult(
                    ctl.send(
                            CtlRequest.getWithToken("hot")
                                    .withParameter("type", type)
                                    .withParameter("limit", limit),
                            "rows"),
                    "no entity is hot",
                    Column.of("PER-SECOND", "perSecond"),
                    ClusterCommands.MEMBER,
                    TYPE,
                    ID);
        }
    }

    @Command(name = "locks", description = "Lists the holders of locks and permits, the leaders, and the waiters.")
    static final class LocksCommand extends Subcommand {
        @Override
        CtlExitCode run(Ctl ctl) {
            return ctl.printResult(
                    ctl.send(CtlRequest.getWithToken("locks"), "rows"),
                    "no locks are held or awaited",
                    Column.of("KIND", "kind"),
                    Column.of("NAME", "name"),
                    ClusterCommands.MEMBER,
                    new Column("STATE", row -> row.hasNonNull("token") ? "holds" : "waits"),
                    Column.of("PERMITS", "permits"),
                    Column.of("TOKEN", "token"),
                    Column.of("WAITS-FOR", "waitsFor"));
        }
    }
}
