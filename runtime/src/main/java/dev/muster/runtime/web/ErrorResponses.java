package dev.muster.runtime.web;

import dev.muster.membership.log.OneLineLogger;
import dev.muster.sharding.Overloaded;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ExecutionException;
import org.slf4j.Logger;

/** Converts what a route's handler throws to its response. */
final class ErrorResponses {
    private static final Logger LOG = OneLineLogger.of(HttpCall.class);

    private ErrorResponses() {}

    /** Returns the response for what a handler has thrown. */
    static WebResponse of(Throwable thrown, WebRequest request) {
        if (thrown instanceof HttpProblem problem) {
            return WebResponse.problem(problem.status(), String.valueOf(problem.getMessage()));
        } else if (thrown instanceof IllegalArgumentException) {
            return WebResponse.problem(400, String.valueOf(thrown.getMessage()));
        } else if (thrown instanceof Overloaded || isWrappedOverload(thrown)) {
            // No outcome is stated, because the handler may have changed something before this ask.
            return WebResponse.problem(503, "the service is overloaded").with("Retry-After", "1");
        } else if (thrown instanceof InterruptedException) {
            Thread.currentThread().interrupt();
            return WebResponse.problem(503, "the node is closing");
        }
        LOG.warn("The handler for [{}] [{}] failed", request.method(), request.path(), thrown);
        return WebResponse.problem(500, "the request failed; see the node's log for the cause");
    }

    private static boolean isWrappedOverload(Throwable thrown) {
        return (thrown instanceof CompletionException || thrown instanceof ExecutionException)
                && thrown.getCause() instanceof Overloaded;
    }
}
