package dev.muster.ctl;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import dev.muster.ctl.Terminal.Column;
import java.time.Duration;
import java.util.List;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Parameters;

/**
 * The {@code consumers} subcommand, which shows consumers, and its own subcommands, which control one. The static
 * methods also serve {@link SourcesCommand}, whose routes and commands have the same form.
 */
@Command(
        name = "consumers",
        description = "Shows the lag and failures of consumers; pauses, resumes or resets one, or skips an event.",
        subcommands = {
            ConsumersCommand.PauseCommand.class,
            ConsumersCommand.ResumeCommand.class,
            ConsumersCommand.ResetCommand.class,
            ConsumersCommand.SkipCommand.class
        })
final class ConsumersCommand extends Subcommand {
    private static final String GROUP = "consumers";

    /** Longer than the node waits for the shares, so that the operator sees the node's explanation. */
    static final Duration CONTROL_TIMEOUT = Duration.ofMinutes(2);

    /** A reset waits for as long as the consumer's messages are being delivered. */
    static final Duration RESET_TIMEOUT = Duration.ofHours(1);

    private static final List<Column> CONSUMER_COLUMNS = List.of(
            Column.of("CONSUMER", "name"),
            Column.of("TYPE", "type"),
            Column.of("PAUSED", "paused"),
            new Column(
                    "LAG",
                    row -> CtlDurations.format(
                            Duration.ofMillis(row.path("lagMillis").asLong()))),
            new Column("FAILING", row -> Integer.toString(row.path("failures").size())),
            new Column("SKIPPED", row -> Integer.toString(row.path("skipped").size())));
    private static final List<Column> FAILURE_COLUMNS = List.of(
            Column.of("CONSUMER", "name"),
            Column.of("SHARE", "share"),
            Column.of("TYPE", "type"),
            Column.of("ID", "id"),
            Column.of("SEQUENCE-NR", "sequenceNr"),
            Column.of("EVENT", "event"),
            Column.of("SINCE", "since"),
            Column.of("ATTEMPTS", "attempts"),
            Column.of("REASON", "reason"));
    private static final List<Column> SKIP_COLUMNS = List.of(
            Column.of("SKIPPED-AT", "at"),
            Column.of("TYPE", "type"),
            Column.of("ID", "id"),
            Column.of("SEQUENCE-NR", "sequenceNr"),
            Column.of("EVENT", "event"),
            Column.of("REASON", "reason"));

    @Parameters(
            paramLabel = "NAME",
            arity = "0..1",
            description = "Shows only this consumer, and lists the events that it has skipped.")
    private @Nullable String selectedName;

    @Override
    CtlExitCode run(Ctl ctl) {
        JsonNode response = fetch(ctl, GROUP, selectedName);
        JsonNode consumers = response.path("rows");
        ArrayNode failures = flatten(consumers, "failures");
        ctl.printResult(response, () -> {
            if (consumers.isEmpty()) {
                ctl.terminal().printLine("this node was started without consumers");
                return;
            }
            ctl.terminal().printTable(consumers, CONSUMER_COLUMNS);
            printSection(ctl, failures, FAILURE_COLUMNS);
            if (selectedName != null) {
                printSection(ctl, flatten(consumers, "skipped"), SKIP_COLUMNS);
            }
        });
        boolean isIncomplete = warnAboutMissingShares(ctl, consumers);
        if (!failures.isEmpty()) {
            return CtlExitCode.FAILURE;
        }
        return isIncomplete ? CtlExitCode.INCOMPLETE : CtlExitCode.OK;
    }

    static JsonNode fetch(Ctl ctl, String group, @Nullable String name) {
        return ctl.send(CtlRequest.getWithToken(group).withParameter("name", name), "rows");
    }

    /** Collects the elements of an array field of all consumers, and adds the consumer's name and type to each. */
    static ArrayNode flatten(JsonNode consumers, String field) {
        ArrayNode rows = JsonNodeFactory.instance.arrayNode();
        for (JsonNode consumer : consumers) {
            for (JsonNode element : consumer.path(field)) {
                ObjectNode row = rows.addObject()
                        .put("name", consumer.path("name").asText())
                        .put("type", consumer.path("type").asText());
                element.properties().forEach(property -> row.set(property.getKey(), property.getValue()));
            }
        }
        return rows;
    }

    static void printSection(Ctl ctl, ArrayNode rows, List<Column> columns) {
        if (!rows.isEmpty()) {
            ctl.terminal().printLine("");
            ctl.terminal().printTable(rows, columns);
        }
    }

    private static boolean warnAboutMissingShares(Ctl ctl, JsonNode consumers) {
        boolean isIncomplete = false;
        for (JsonNode consumer : consumers) {
            if (!consumer.path("missingShares").isEmpty()) {
                isIncomplete = true;
                ctl.terminal()
                        .warn("the shares " + consumer.path("missingShares") + " of the consumer ["
                                + consumer.path("name").asText() + "] did not answer");
            }
        }
        return isIncomplete;
    }

    static CtlExitCode control(Ctl ctl, String group, String action, String name, Duration timeout, String message) {
        fetch(ctl, group, name); // Fail fast instead of waiting for a stalled node.
        JsonNode result = ctl.send(CtlRequest.post(group + "/" + action).withParameter("name", name), "name", timeout);
        return ctl.printResult(result, () -> ctl.terminal().printLine(message));
    }

    @Command(name = "pause", description = "Pauses a consumer, and waits until no event is in progress.")
    static final class PauseCommand extends Subcommand {
        @Parameters(paramLabel = "NAME", description = "The consumer.")
        private String name = "";

        @Override
        CtlExitCode run(Ctl ctl) {
            return control(ctl, GROUP, "pause", name, CONTROL_TIMEOUT, "paused the consumer [" + name + "]");
        }
    }

    @Command(name = "resume", description = "Resumes a consumer after a pause or a reset.")
    static final class ResumeCommand extends Subcommand {
        @Parameters(paramLabel = "NAME", description = "The consumer.")
        private String name = "";

        @Override
        CtlExitCode run(Ctl ctl) {
            return control(ctl, GROUP, "resume", name, CONTROL_TIMEOUT, "resumed the consumer [" + name + "]");
        }
    }

    @Command(
            name = "reset",
            description = "Pauses a consumer and rewinds it, so that it handles every event again once it is resumed.")
    static final class ResetCommand extends Subcommand {
        @Parameters(paramLabel = "NAME", description = "The consumer.")
        private String name = "";

        @Override
        CtlExitCode run(Ctl ctl) {
            return control(
                    ctl,
                    GROUP,
                    "reset",
                    name,
                    RESET_TIMEOUT,
                    "reset and paused the consumer [" + name + "]; clear its output, then run: "
                            + formatCommand(GROUP, "resume", List.of(name)));
        }
    }

    @Command(name = "skip", description = "Skips the one event at which a consumer is failing, and records that.")
    static final class SkipCommand extends Subcommand {
        @Parameters(index = "0", paramLabel = "NAME", description = "The consumer.")
        private String name = "";

        @Parameters(index = "1", arity = "0..1", paramLabel = "ID", description = "The id of the event's entity.")
        private @Nullable String id;

        @Parameters(
                index = "2",
                arity = "0..1",
                paramLabel = "SEQUENCE-NR",
                description = "The event's sequence number. Without it, nothing is skipped, and the complete command "
                        + "is printed for each failing event.")
        private @Nullable Long sequenceNr;

        @Override
        CtlExitCode run(Ctl ctl) {
            JsonNode consumers = fetch(ctl, GROUP, name).path("rows");
            if (id == null || sequenceNr == null) {
                return suggestCommands(ctl, consumers);
            }
            JsonNode result = ctl.send(
                    CtlRequest.post("consumers/skip")
                            .withParameter("name", name)
                            .withParameter("id", id)
                            .withParameter("sequenceNr", sequenceNr),
                    "alreadySkipped",
                    CONTROL_TIMEOUT);
            JsonNode consumer = consumers.path(0);
            String event =
                    "event " + sequenceNr + " of " + consumer.path("type").asText() + " [" + id + "]";
            String message = result.path("alreadySkipped").asBoolean()
                    ? "the consumer [" + name + "] has already skipped " + event + "; nothing changed"
                    : "the consumer [" + name + "] skipped " + event
                            + (consumer.path("paused").asBoolean() ? "; it is still paused" : "");
            return ctl.printResult(result, () -> ctl.terminal().printLine(message));
        }

        private CtlExitCode suggestCommands(Ctl ctl, JsonNode consumers) {
            List<String> commands = flatten(consumers, "failures")
                    .valueStream()
                    .filter(failure -> failure.has("id"))
                    .map(failure -> formatCommand(
                            GROUP,
                            "skip",
                            List.of(
                                    name,
                                    failure.path("id").asText(),
                                    failure.path("sequenceNr").asText())))
                    .toList();
            warnAboutMissingShares(ctl, consumers);
            if (commands.isEmpty()) {
                throw new CtlException(
                        CtlExitCode.FAILURE, "nothing was skipped: no event is failing in the consumer [" + name + "]");
            }
            ctl.terminal().warn("nothing was skipped: name the event by its entity's id and its sequence number");
            commands.forEach(command -> ctl.terminal().warn("to skip a failing event, run: " + command));
            return CtlExitCode.USAGE_ERROR;
        }
    }

    /** Formats a command that is safe to paste into a POSIX shell, although ids come from the application's users. */
    static String formatCommand(String group, String action, List<String> arguments) {
        StringBuilder command = new StringBuilder("muster ctl " + group + " " + action);
        if (arguments.stream().anyMatch(argument -> argument.matches("(?s)-.*|pause|resume|reset|skip"))) {
            command.append(" --");
        }
        for (String argument : arguments) {
            boolean isPlain = argument.matches("[A-Za-z0-9_.:@/-]+");
            command.append(' ').append(isPlain ? argument : "'" + argument.replace("'", "'\\''") + "'");
        }
        return command.toString();
    }
}
