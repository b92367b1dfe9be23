package dev.muster.ctl;

import com.fasterxml.jackson.databind.JsonNode;
import org.jspecify.annotations.Nullable;

/** Fetches the stored workflows that match a filter, one page at a time, and warns about unreadable ones. */
final class WorkflowPages {
    static final String PHASE_HELP = "Selects workflows in one of these comma-separated phases: new, running, waiting, "
            + "undoing, stuck, done or undone.";

    private static final int MAX_ROWS_PER_PAGE = 200;

    private final Ctl ctl;
    private final CtlRequest request;
    private final long limit;
    private @Nullable String cursor;
    private boolean isAtEnd;
    private long matchCount;
    private boolean hasUnreadable;

    WorkflowPages(
            Ctl ctl, String type, @Nullable String phases, @Nullable String step, @Nullable String cursor, long limit) {
        if (limit < 1) {
            throw new CtlException(CtlExitCode.USAGE_ERROR, "--limit must be at least 1, was " + limit);
        }
        this.ctl = ctl;
        this.request = CtlRequest.getWithToken("workflows")
                .withParameter("type", type)
                .withParameter("phase", phases)
                .withParameter("step", step);
        this.cursor = cursor;
        this.limit = limit;
    }

    boolean hasNext() {
        return !isAtEnd && matchCount < limit;
    }

    /** Returns the next page, which may have no rows even though more follow. */
    JsonNode next() {
        JsonNode page;
        try {
            page = ctl.send(
                    request.withParameter("limit", Math.min(limit - matchCount, MAX_ROWS_PER_PAGE))
                            .withParameter("after", cursor),
                    "rows");
        } catch (CtlException failure) {
            throw cursor == null || failure.exitCode() != CtlExitCode.UNAVAILABLE
                    ? failure
                    : new CtlException(
                            failure.exitCode(), failure.getMessage() + "; resume on any node with --after " + cursor);
        }
        matchCount += page.path("rows").size();
        isAtEnd = !page.hasNonNull("next");
        cursor = page.path("next").asText();
        for (JsonNode id : page.path("unreadable")) {
            hasUnreadable = true;
            ctl.terminal()
                    .warn("left out " + page.path("type").asText() + " [" + id.asText()
                            + "], because the node cannot decode its state; the entity command shows it as stored");
        }
        return page;
    }

    long matchCount() {
        return matchCount;
    }

    boolean hasUnreadable() {
        return hasUnreadable;
    }

    void warnIfLimited() {
        if (!isAtEnd && matchCount >= limit) {
            ctl.terminal().warn("more workflows may match; continue with --after " + cursor);
        }
    }
}
