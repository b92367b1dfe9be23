package dev.muster.ctl;

import com.fasterxml.jackson.databind.JsonNode;
import java.time.Duration;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** Reads the log of a type page by page, so that the node keeps nothing for a reader, and any node can go on where another has ended. */
@Command(name = "events", description = "The events that entities of a type have stored lately, one a line.")
final class Events extends Subcommand {
    private static final Duration PAUSE = Duration.ofMillis(300);

    @Parameters(paramLabel = "TYPE", description = "The name of an event-sourced entity type.")
    private String type = "";

    @Option(names = "--since", paramLabel = "TIME", description = "How far back to begin. Default: 5m.")
    private @Nullable Duration since;

    @Option(names = "--after", paramLabel = "OFFSET", description = "Goes on where an earlier call has broken off.")
    private @Nullable String after;

    @Option(
            names = {"-f", "--follow"},
            description = "Goes on with new events until it is interrupted.")
    private boolean isFollowing;

    @Override
    Exit run(Ctl ctl) {
        if (since != null && after != null) {
            throw new Failure(Exit.USAGE, "--since and --after both say where to begin; give one");
        }
        Request events = Request.guarded("events").with("type", type);
        JsonNode page = ctl.ask(
                events.with("seconds", since == null ? null : since.toSeconds()).with("after", after), "next");
        while (true) {
            page.path("events").forEach(event -> print(ctl, event));
            boolean isAtEnd = !page.path("more").asBoolean();
            if (ctl.terminal().isClosed() || (isAtEnd && !isFollowing)) {
                return Exit.OK;
            }
            if (isAtEnd) {
                Times.pause(PAUSE);
            }
            page = next(ctl, events, page.path("next").asText());
        }
    }

    private static JsonNode next(Ctl ctl, Request events, String offset) {
        try {
            return ctl.ask(events.with("after", offset), "next");
        } catch (Failure failure) {
            throw new Failure(failure.exit(), failure.getMessage() + "; any node goes on with --after " + offset);
        }
    }

    private static void print(Ctl ctl, JsonNode event) {
        if (ctl.isJson()) {
            ctl.terminal().json(event);
            return;
        }
        String what = event.hasNonNull("event")
                ? event.path("event").asText() + " " + event.path("value")
                : "(deleted up to here)";
        ctl.terminal()
                .line(String.format(
                        "%-24s  %s #%s  %s",
                        event.path("storedAt").asText(),
                        event.path("id").asText(),
                        event.path("sequenceNr").asText(),
                        what));
    }
}
