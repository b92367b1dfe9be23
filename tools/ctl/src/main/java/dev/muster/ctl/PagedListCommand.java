package dev.muster.ctl;

import com.fasterxml.jackson.databind.JsonNode;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** A subcommand that prints a list of names page by page. Each page has the cursor of the next, valid on any node. */
abstract class PagedListCommand extends Subcommand {
    private static final int MAX_PAGE_SIZE = 1000;

    @Option(names = "--limit", paramLabel = "N", description = "Stops after this many. Default: all.")
    private long limit = Long.MAX_VALUE;

    @Option(
            names = "--after",
            paramLabel = "CURSOR",
            description = "Resumes at the cursor that an earlier run printed.")
    private @Nullable String startCursor;

    /** Returns what is listed, in the plural. It is also the name of the route and of the list in its response. */
    abstract String listName();

    /** Adds the parameters that select the list. */
    abstract CtlRequest select(CtlRequest request);

    @Override
    CtlExitCode run(Ctl ctl) {
        if (limit < 1) {
            throw new CtlException(CtlExitCode.USAGE_ERROR, "--limit must be at least 1, was " + limit);
        }
        long remaining = limit;
        JsonNode page = fetchPage(ctl, startCursor, remaining);
        while (true) {
            printPage(ctl, page);
            remaining -= page.path(listName()).size();
            if (ctl.terminal().isOutputClosed() || !page.hasNonNull("next")) {
                return CtlExitCode.OK;
            }
            String cursor = page.path("next").asText();
            if (remaining <= 0) {
                ctl.terminal().warn("more " + listName() + " may follow; continue with --after " + cursor);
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
                select(CtlRequest.getWithToken(listName()))
                        .withParameter("limit", Math.min(remaining, MAX_PAGE_SIZE))
                        .withParameter("after", cursor),
                listName());
    }

    private void printPage(Ctl ctl, JsonNode page) {
        if (ctl.isJson()) {
            ctl.terminal().printJsonLine(page);
        } else {
            page.path(listName()).forEach(id -> ctl.terminal().printLine(id.asText()));
        }
    }
}
