package dev.muster.spring.problem;

import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import dev.muster.crdt.LevelNotReached;
import dev.muster.crdt.NotCaughtUp;
import dev.muster.crdt.RightsNotReceived;
import dev.muster.crdt.TooLarge;
import dev.muster.crdt.WrongType;
import dev.muster.membership.log.OneLineLogger;
import dev.muster.membership.wire.Unicode;
import dev.muster.runtime.coordination.NotAcquired;
import dev.muster.sharding.EntityException;
import dev.muster.sharding.RequestOutcome;
import java.nio.charset.StandardCharsets;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ExecutionException;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.springframework.http.HttpStatus;

/**
 * The RFC 9457 problem response for a Muster failure, shared by Spring MVC and WebFlux.
 *
 * <p>Exception messages contain entity ids, member addresses and the text of other exceptions, so they are logged and
 * not sent to the client. The exception is the reason for a rejection, which an entity writes for its caller. The
 * status follows from the reason of a failure, and the {@code outcome} shows whether a retry is safe.
 */
record Problem(int status, Outcome outcome, String detail, Throwable failure) {
    private static final Logger LOG = OneLineLogger.of(Problem.class);
    private static final int MAX_UNWRAP_DEPTH = 16;
    private static final int MAX_REASON_CHARS = 1000;
    private static final String UNAVAILABLE_DETAIL = "The resource is temporarily unavailable.";
    private static final String RETRY_ADVICE = " Try again later.";

    /** Whether the failed operation is known to have had no effect, or may have been applied. */
    enum Outcome {
        NOT_APPLIED("not-applied"),
        UNKNOWN("unknown");

        private final String text;

        Outcome(String text) {
            this.text = text;
        }
    }

    /**
     * Returns the response, or null if {@code thrown} is not a Muster failure. Only {@code CompletionException} and
     * {@code ExecutionException} are unwrapped, because an application that wraps a failure in its own exception has
     * given it another meaning.
     */
    static @Nullable Problem of(Throwable thrown) {
        Throwable failure = thrown;
        for (int depth = 0; depth < MAX_UNWRAP_DEPTH; depth++) {
            Throwable cause = failure.getCause();
            if (cause == null || !(failure instanceof CompletionException || failure instanceof ExecutionException)) {
                return classify(failure);
            }
            failure = cause;
        }
        return null;
    }

    private static @Nullable Problem classify(Throwable failure) {
        if (failure instanceof EntityException typed) {
            return ofEntityFailure(typed);
        } else if (failure instanceof NotCaughtUp notCaughtUp && notCaughtUp.isLost()) {
            return notApplied(409, "Data that this session has seen is lost. Start a new session.", failure);
        } else if (failure instanceof TooLarge tooLarge) {
            return notApplied(413, "A key or value is larger than " + tooLarge.most() + " bytes.", failure);
        } else if (failure instanceof NotAcquired
                || failure instanceof NotCaughtUp
                || failure instanceof RightsNotReceived) {
            return notApplied(503, UNAVAILABLE_DETAIL + RETRY_ADVICE, failure);
        } else if (failure instanceof WrongType) {
            return notApplied(500, "The operation failed because of an internal error.", failure);
        } else if (failure instanceof LevelNotReached) {
            return unknownOutcome(504, "The operation was not confirmed in time.", failure);
        }
        return null;
    }

    private static Problem ofEntityFailure(EntityException failure) {
        int status = switch (failure.reason()) {
            case REJECTED, KEY_REUSED, KEY_FROM_THE_FUTURE -> 409;
            case KEY_EXPIRED -> 410;
            case ENTITY_FAILED, UNSERIALIZABLE -> 500;
            case WRITE_FAILED -> 502;
            case OVERLOADED, UNAVAILABLE, OVERTAKEN -> 503;
            case TIMEOUT -> 504;
        };
        // The application's clients do not know about entities.
        String detail = switch (failure.reason()) {
            case OVERLOADED -> "The service is overloaded.";
            case UNAVAILABLE, OVERTAKEN -> UNAVAILABLE_DETAIL;
            default -> Unicode.truncate(failure.safeMessage(), MAX_REASON_CHARS);
        };
        return failure.outcome() == RequestOutcome.NOT_APPLIED
                ? notApplied(status, status == 503 ? detail + RETRY_ADVICE : detail, failure)
                : unknownOutcome(status, detail, failure);
    }

    private static Problem notApplied(int status, String detail, Throwable failure) {
        return new Problem(status, Outcome.NOT_APPLIED, detail, failure);
    }

    private static Problem unknownOutcome(int status, String detail, Throwable failure) {
        return new Problem(
                status, Outcome.UNKNOWN, detail + " The operation may or may not have taken effect.", failure);
    }

    Map<String, String> headers() {
        Map<String, String> headers = new LinkedHashMap<>();
        headers.put("Content-Type", "application/problem+json");
        headers.put("Cache-Control", "no-store");
        if (status == 503) {
            headers.put("Retry-After", "1");
        }
        return headers;
    }

    /**
     * Returns the JSON body. It is written with Muster's own Jackson, so that it does not depend on the application's
     * converters or on the {@code Accept} header.
     */
    byte[] body() {
        return JsonNodeFactory.instance
                .objectNode()
                .put("type", "about:blank")
                .put("title", HttpStatus.valueOf(status).getReasonPhrase())
                .put("status", status)
                .put("detail", detail)
                .put("outcome", outcome.text)
                .toString()
                .getBytes(StandardCharsets.UTF_8);
    }

    /**
     * Logs the failure, because the web server will not see it. Rejections and back-pressure are normal and may be
     * frequent, so they are logged at DEBUG.
     */
    void log(String method, String path) {
        if (status == 500 || status == 502) {
            LOG.error("Responding with {} to [{} {}]", status, method, path, failure);
        } else if (outcome == Outcome.UNKNOWN) {
            LOG.warn("Responding with {} to [{} {}]: {}", status, method, path, failure.toString());
        } else {
            LOG.debug("Responding with {} to [{} {}]: {}", status, method, path, failure.toString());
        }
    }
}
