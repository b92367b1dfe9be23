package dev.muster.ctl;

import com.fasterxml.jackson.databind.JsonNode;
import java.time.Duration;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/**
 * The {@code events} subcommand, which reads the event log of an entity type page by page. Each page has the offset of
 * the next, so the node keeps no state for the reader and reading can resume on any node.
 */
@Command(name = "events", description = "Prints the recent events of all entities of a type, one per line.")
final class EventsCommand extends Subcommand {
    private static final Duration POLL_INTERVAL = Duration.ofMillis(300);

    @Parameters(paramLabel = "TYPE", description = "An event-sourced entity type.")
    private String type = "";

    @Option(names = "--since", paramLabel = "TIME", description = "How far back to start. Default: 5m.")
    private @Nullable Duration since;

    @Option(
            names = "--after",
            paramLabel = "OFFSET",
            description = "Resumes after the offset that an interrupted run printed.")
    private @Nullable String afterOffset;

    @Option(
            names = {"-f", "--follow"},
            description = "Keeps printing new events until interrupted.")
    private boolean isFollowing;

    @Override
    CtlExitCode run(Ctl ctl) {
        if (since != null && afterOffset != null) {
            throw new CtlException(CtlExitCode.USAGE_ERROR, "--since and --after cannot be used together");
        }
        CtlRequest baseRequest = CtlRequest.getWithToken("events").withParameter("type", type);
        JsonNode page = ctl.send(
                baseRequest
                        .withParameter("seconds", since == null ? null : since.toSeconds())
                        .withParameter("after", afterOffset),
                "next");
        while (true) {
            page.path("events").forEach(event -> printEvent(ctl, event));
            boolean isAtEnd = !page.path("more").asBoolean();
            if (ctl.terminal().isOutputClosed() || (isAtEnd && !isFollowing)) {
                return CtlExitCode.OK;
            }
            if (isAtEnd) {
                CtlDurations.sleep(POLL_INTERVAL);
            }
            page = fetchNextPage(ctl, baseRequest, page.path("next").asText());
        }
    }

    private static JsonNode fetchNextPage(Ctl ctl, CtlRequest baseRequest, String offset) {
        try {
            return ctl.send(baseRequest.withParameter("after", offset), "next");
        } catch (CtlException failure) {
            throw new CtlException(
                    failure.exitCode(), failure.getMessage() + "; resume on any node with --after " + offset);
        }
    }

    private static void printEvent(Ctl ctl, JsonNode event) {
        if (ctl.isJson()) {
            ctl.terminal().printJsonLine(event);
            return;
        }
        String description = event.hasNonNull("event")
                ? event.path("event").asText() + " " + event.path("value")
                : "(events up to here were deleted)";
        ctl.terminal()
                .printLine(String.format(
                        "%-24s  %s #%s  %s",
                        event.path("storedAt").asText(),
                        event.path("id").asText(),
                        event.path("sequenceNr").asText(),
                        description));
    }
}
