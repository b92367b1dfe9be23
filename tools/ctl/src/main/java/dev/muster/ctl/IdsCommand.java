package dev.muster.ctl;

import com.fasterxml.jackson.databind.JsonNode;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** The {@code ids} subcommand, which reads page by page. Each page has the cursor of the next, valid on any node. */
@Command(name = "ids", description = "Prints the ids of the stored entities of a type, without activating them.")
final class IdsCommand extends Subcommand {
    private static final int MAX_IDS_PER_PAGE = 1000;

    @Parameters(paramLabel = "TYPE", description = "An event-sourced entity type, a durable one or a workflow type.")
    private String type = "";

    @Option(names = "--limit", paramLabel = "N", description = "Stops after this many ids. Default: all.")
    private long limit = Long.MAX_VALUE;

    @Option(
            names = "--after",
            paramLabel = "CURSOR",
            description = "Resumes at the cursor that an earlier run printed.")
    private @Nullable String startCursor;

    @Override
    CtlExitCode run(Ctl ctl) {
        if (limit < 1) {
            throw new CtlException(CtlExitCode.USAGE_ERROR, "--limit must be at least 1, was " + limit);
        }
        long remaining = limit;
        JsonNode page = fetchPage(ctl, startCursor, remaining);
        while (true) {
            printPage(ctl, page);
            remaining -= page.path("ids").size();
            if (ctl.terminal().isOutputClosed() || !page.hasNonNull("next")) {
                return CtlExitCode.OK;
            }
            String cursor = page.path("next").asText();
            if (remaining <= 0) {
                ctl.terminal().warn("more ids may follow; continue with --after " + cursor);
                return CtlExitCode.OK;
            }
            try {
                page = fetchPage(ctl, cursor, remaining);
            } catch (CtlException failure) {
                throw new CtlException(
                        failure.exitCode(), failure.getMessage() + "; resume on any node with --after " + cursor);
            }
        }
    }

    private JsonNode fetchPage(Ctl ctl, @Nullable String cursor, long remaining) {
        return ctl.send(
                CtlRequest.getWithToken("ids")
                        .withParameter("type", type)
                        .withParameter("limit", Math.min(remaining, MAX_IDS_PER_PAGE))
                        .withParameter("after", cursor),
                "ids");
    }

    private static void printPage(Ctl ctl, JsonNode page) {
        if (ctl.isJson()) {
            ctl.terminal().printJsonLine(page);
        } else {
            page.path("ids").forEach(id -> ctl.terminal().printLine(id.asText()));
        }
    }
}
