package dev.muster.ctl;

import com.fasterxml.jackson.databind.JsonNode;
import dev.muster.ctl.Terminal.Column;
import java.time.Duration;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** Lists the overdue outbox messages and reminders of the cluster. Its subcommands retry or discard one. */
@Command(
        name = "messages",
        description = "Lists overdue outbox messages and reminders, or retries or discards one. The list exits with 1 "
                + "if there are any.",
        subcommands = {MessagesCommand.RetryCommand.class, MessagesCommand.DiscardCommand.class})
final class MessagesCommand extends Subcommand {
    @Parameters(arity = "0..1", paramLabel = "TYPE", description = "The type of the sender. Default: all types.")
    private @Nullable String type;

    @Option(
            names = "--older-than",
            paramLabel = "TIME",
            description = "The minimum time since a message was stored or a reminder became due. Default: 1m.")
    private @Nullable Duration minAge;

    @Override
    CtlExitCode run(Ctl ctl) {
        JsonNode overdue = ctl.send(
                CtlRequest.getWithToken("messages")
                        .withParameter("type", type)
                        .withParameter("seconds", minAge == null ? null : minAge.toSeconds()),
                "rows");
        CtlExitCode exitCode = ctl.printResult(
                overdue,
                "no message or reminder is overdue",
                Column.of("TYPE", "type"),
                Column.of("ID", "id"),
                Column.of("KEY", "key"),
                new Column("RECEIVER", MessagesCommand::formatReceiver),
                Column.of("REQUEST", "request"),
                new Column(
                        "AGE",
                        row -> CtlDurations.format(
                                Duration.ofSeconds(row.path("ageSeconds").asLong()))),
                Column.of("ATTEMPTS", "attempts"),
                Column.of("QUEUED", "queuedBehind"),
                new Column(
                        "LAST-FAILURE",
                        row -> (row.path("answered").asBoolean() ? "answered, but the sender failed: " : "")
                                + row.path("lastFailure").asText()));
        return overdue.path("rows").isEmpty() ? exitCode : CtlExitCode.FAILURE;
    }

    private static String formatReceiver(JsonNode row) {
        return row.hasNonNull("receiverType")
                ? row.path("receiverType").asText() + " ["
                        + row.path("receiverId").asText() + "]"
                : "(" + row.path("kind").asText() + ")";
    }

    /** A command that changes one row of the list. */
    @SuppressWarnings("NullAway.Init") // Injected by picocli.
    abstract static class ItemCommand extends Subcommand {
        @Parameters(index = "0", paramLabel = "TYPE", description = "The type of the entity that has stored it.")
        private String type;

        @Parameters(index = "1", paramLabel = "ID", description = "The id of that entity.")
        private String id;

        @Parameters(index = "2", paramLabel = "KEY", description = "The key of the message or reminder, as listed.")
        private String key;

        CtlExitCode send(Ctl ctl, CtlRequest request) {
            JsonNode response = ctl.send(
                    request.withParameter("type", type).withParameter("id", id).withParameter("key", key), "result");
            return ctl.printResult(
                    response,
                    () -> ctl.terminal().printLine(response.path("result").asText()));
        }
    }

    @Command(name = "retry", description = "Ends the backoff of one message or reminder, so that it is tried now.")
    static final class RetryCommand extends ItemCommand {
        @Override
        CtlExitCode run(Ctl ctl) {
            return send(ctl, CtlRequest.post("messages/retry"));
        }
    }

    @Command(
            name = "discard",
            description = "Permanently discards one message, or one occurrence of a reminder. The sender's onRejected "
                    + "handler gets the message, although the receiver may have handled it.")
    static final class DiscardCommand extends ItemCommand {
        @Option(
                names = "--force",
                description = "Discards a message without running onRejected, or a repeating reminder with all its "
                        + "future occurrences.")
        private boolean isForced;

        @Override
        CtlExitCode run(Ctl ctl) {
            return send(ctl, CtlRequest.post("messages/discard").withParameter("force", isForced ? "true" : null));
        }
    }
}
