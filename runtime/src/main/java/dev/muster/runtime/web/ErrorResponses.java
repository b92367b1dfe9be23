package dev.muster.runtime.web;

import dev.muster.crdt.NotCaughtUp;
import dev.muster.crdt.RightsNotReceived;
import dev.muster.crdt.TooLarge;
import dev.muster.entities.foundation.request.UnkeyedAsk;
import dev.muster.entityapi.json.FailureProblem;
import dev.muster.membership.log.LogQuota;
import dev.muster.membership.log.OneLineLogger;
import dev.muster.membership.threads.ApplicationFailures;
import dev.muster.membership.wire.InvalidInputException;
import dev.muster.membership.wire.Unicode;
import dev.muster.runtime.InvalidPageToken;
import dev.muster.runtime.ViewUnavailable;
import dev.muster.sharding.EntityException;
import dev.muster.sharding.FailureReason;
import java.util.Map;
import java.util.function.BooleanSupplier;
import java.util.function.Predicate;
import org.slf4j.Logger;

/**
 * Converts what a route's handler throws to its response.
 *
 * @param rejectionStatuses the statuses that the codes of rejections have in the API
 * @param hasNodeStopped whether the node has stopped. Its server can outlast it, as after a downing
 * @param isLockBusy recognizes the failure to acquire a lock, whose package depends on this one
 */
record ErrorResponses(
        Map<String, Integer> rejectionStatuses, BooleanSupplier hasNodeStopped, Predicate<Throwable> isLockBusy) {
    static final ErrorResponses WITHOUT_NODE = new ErrorResponses(Map.of(), () -> false, failure -> false);

    private static final Logger LOG = OneLineLogger.of(HttpCall.class);
    private static final LogQuota ILLEGAL_ARGUMENT_LINES = new LogQuota();
    private static final int MAX_DETAIL_CHARS = 1000;

    /**
     * Returns the response.
     *
     * @param hadNodeStopped whether the node had stopped when the request arrived. Otherwise the request may have taken
     *     effect, and status 503 would invite a proxy to repeat it
     */
    WebResponse of(Throwable thrown, WebRequest request, boolean hadNodeStopped) {
        boolean isKeyed = ((RequestHeaders) request.headers()).isProtectedByKey();
        if (thrown instanceof HttpProblem problem) {
            return WebResponse.problem(problem.status(), String.valueOf(problem.getMessage()));
        } else if (thrown instanceof InvalidInputException
                || FailureProblem.unwrap(thrown) instanceof InvalidPageToken) {
            return WebResponse.problem(
                    400, String.valueOf(FailureProblem.unwrap(thrown).getMessage()));
        } else if (thrown instanceof TooLarge tooLarge) {
            return WebResponse.problem(400, "a key or value must have at most " + tooLarge.most() + " bytes");
        } else if (thrown instanceof IllegalArgumentException) {
            // Any library may have written the message, and may quote a secret in it.
            if (ILLEGAL_ARGUMENT_LINES.tryAcquire(System.currentTimeMillis())) {
                LOG.warn(
                        "The handler for [{}] [{}] has refused an argument; throw HttpProblem to give the client a reason",
                        request.method(),
                        request.path(),
                        thrown);
            }
            return WebResponse.problem(400, "the request has an invalid value; see the node's log for the cause");
        } else if (thrown instanceof InterruptedException) {
            Thread.currentThread().interrupt();
            return WebResponse.problem(503, "the node is closing");
        } else if (FailureProblem.unwrap(thrown) instanceof ViewUnavailable) {
            return WebResponse.problem(503, "the list is temporarily unavailable")
                    .with("Retry-After", "1");
        } else if (isLockBusy.test(FailureProblem.unwrap(thrown))) {
            return WebResponse.problem(503, "a lock is temporarily unavailable").with("Retry-After", "1");
        } else if (FailureProblem.unwrap(thrown) instanceof EntityException failure) {
            FailureProblem problem = FailureProblem.of(
                    failure,
                    isKeyed && !UnkeyedAsk.marks(failure)
                            ? FailureProblem.Place.KEYED_ROUTE
                            : FailureProblem.Place.ROUTE,
                    rejectionStatuses);
            if (problem.status() != 500) {
                if (problem.status() > 500 && failure.reason() != FailureReason.OVERLOADED) {
                    LOG.warn(
                            "The handler for [{}] [{}] failed, and its client may retry: [{}]",
                            request.method(),
                            request.path(),
                            failure.toString());
                }
                return toResponse(problem);
            }
        } else if (isKeyed && isReplicaBehind(FailureProblem.unwrap(thrown))) {
            return WebResponse.problem(503, "the data is temporarily unavailable")
                    .with("Retry-After", "1");
        }
        if (!hadNodeStopped) {
            ApplicationFailures.report("The handler for [" + request.path() + "]", thrown);
        }
        LOG.warn("The handler for [{}] [{}] failed", request.method(), request.path(), thrown);
        return hadNodeStopped
                ? WebResponse.problem(503, "this node has stopped").with("Retry-After", "1")
                : WebResponse.problem(500, "the request failed; see the node's log for the cause");
    }

    /** {@code LevelNotReached} is left out, because its update has been applied and no key keeps it from repeating. */
    private static boolean isReplicaBehind(Throwable failure) {
        return failure instanceof RightsNotReceived || (failure instanceof NotCaughtUp behind && !behind.isLost());
    }

    /** No outcome is stated, because the handler may have changed something before the ask that failed. */
    private static WebResponse toResponse(FailureProblem problem) {
        WebResponse response = WebResponse.of(problem.status(), "application/problem+json", Json.writeObject(json -> {
            json.writeNumberField("status", problem.status());
            json.writeStringField("title", problem.type().title());
            json.writeStringField("detail", Unicode.truncate(problem.summary(), MAX_DETAIL_CHARS));
            if (problem.code() != null) {
                json.writeStringField("code", problem.code());
            }
        }));
        return problem.status() == 503 ? response.with("Retry-After", "1") : response;
    }
}
