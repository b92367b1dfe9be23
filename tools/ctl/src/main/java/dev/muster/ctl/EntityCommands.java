package dev.muster.ctl;

import com.fasterxml.jackson.databind.JsonNode;
import dev.muster.ctl.Terminal.Column;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** The commands that name entities, and so need the token. */
final class EntityCommands {
    private static final Column TYPE = Column.of("TYPE", "type");
    private static final Column ID = Column.of("ID", "id");

    private EntityCommands() {}

    /** A command about one entity. */
    abstract static class OfOne extends Subcommand {
        @Parameters(index = "0", paramLabel = "TYPE", description = "The name of an entity type.")
        private String type = "";

        @Parameters(index = "1", paramLabel = "ID", description = "Put -- before TYPE if the id begins with a dash.")
        private String id = "";

        final Request request(String path) {
            return Request.guarded(path).with("type", type).with("id", id);
        }
    }

    @Command(name = "where", description = "Which member hosts an entity, without waking it.")
    static final class Where extends OfOne {
        @Override
        Exit run(Ctl ctl) {
            JsonNode place = ctl.ask(request("where"), "shard");
            Exit exit = ctl.show(place, () -> ctl.terminal().line(sentence(place)));
            return place.hasNonNull("owner") && !place.path("reachable").asBoolean() ? Exit.TROUBLE : exit;
        }

        private static String sentence(JsonNode place) {
            String shard = place.path("type").asText() + " [" + place.path("id").asText() + "] is in shard "
                    + place.path("shard").asInt();
            if (place.hasNonNull("owner")) {
                return shard + " on " + place.path("owner").asText()
                        + (place.path("reachable").asBoolean() ? "" : ", which is unreachable");
            }
            return shard
                    + (place.path("missing").isEmpty()
                            ? ", which no member hosts yet"
                            : ", which is on none of the members that have answered");
        }
    }

    @Command(name = "entity", description = "The stored state of an entity and its last events, without waking it.")
    static final class Entity extends OfOne {
        @Option(names = "--events", paramLabel = "N", description = "How many events, up to 1000. Default: 10.")
        private @Nullable Integer events;

        @Override
        Exit run(Ctl ctl) {
            JsonNode entity = ctl.ask(request("entity").with("events", events), "id");
            ctl.show(entity, () -> ctl.terminal().indented(entity));
            if (entity.has("fault")) {
                ctl.terminal().warn(entity.path("fault").asText());
                return Exit.TROUBLE;
            }
            return Exit.OK;
        }
    }

    @Command(name = "hot", description = "The entities that get the most messages.")
    static final class Hot extends Subcommand {
        @Parameters(arity = "0..1", paramLabel = "TYPE", description = "Default: all types.")
        private @Nullable String type;

        @Option(names = "--limit", paramLabel = "N", description = "How many, up to 128. Default: 20.")
        private @Nullable Integer limit;

        @Override
        Exit run(Ctl ctl) {
            return ctl.show(
                    ctl.ask(Request.guarded("hot").with("type", type).with("limit", limit), "rows"),
                    "no entity is hot",
                    Column.of("PER-SECOND", "perSecond"),
                    ClusterCommands.MEMBER,
                    TYPE,
                    ID);
        }
    }

    @Command(name = "locks", description = "Who holds locks and permits, who leads, and who waits.")
    static final class Locks extends Subcommand {
        @Override
        Exit run(Ctl ctl) {
            return ctl.show(
                    ctl.ask(Request.guarded("locks"), "rows"),
                    "nothing is held or waited for",
                    Column.of("KIND", "kind"),
                    Column.of("NAME", "name"),
                    ClusterCommands.MEMBER,
                    new Column("STATE", row -> row.hasNonNull("token") ? "holds" : "waits"),
                    Column.of("PERMITS", "permits"),
                    Column.of("TOKEN", "token"),
                    Column.of("WAITS-FOR", "waitsFor"));
        }
    }

    @Command(name = "workflows", description = "With --stuck, those that cannot go on; exit code 1 if there are any.")
    static final class Workflows extends Subcommand {
        @Option(names = "--stuck", required = true, description = "Only these can be listed.")
        @SuppressWarnings("UnusedVariable") // picocli requires it
        private boolean isStuck;

        @Parameters(arity = "0..1", paramLabel = "TYPE", description = "Default: all types.")
        private @Nullable String type;

        @Override
        Exit run(Ctl ctl) {
            JsonNode stuck = ctl.ask(Request.guarded("workflows/stuck").with("type", type), "rows");
            Exit exit = ctl.show(
                    stuck,
                    "no workflow is stuck",
                    TYPE,
                    ID,
                    ClusterCommands.MEMBER,
                    Column.of("STEP", "step"),
                    Column.of("SINCE", "since"),
                    Column.of("REASON", "reason"));
            return stuck.path("rows").isEmpty() ? exit : Exit.TROUBLE;
        }
    }
}
