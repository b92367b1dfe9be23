package dev.muster.runtime.api;

import dev.muster.membership.log.OneLineLogger;
import dev.muster.membership.wire.Unicode;
import dev.muster.runtime.web.HttpProblem;
import dev.muster.runtime.web.Json;
import dev.muster.sharding.EntityException;
import dev.muster.sharding.FailureReason;
import dev.muster.sharding.RequestOutcome;
import dev.muster.sharding.RequestRejected;
import dev.muster.sharding.foundation.json.InvalidJsonException;
import dev.muster.sharding.foundation.json.ProblemType;
import java.util.Map;
import java.util.concurrent.CompletionException;
import org.slf4j.Logger;
import org.slf4j.event.Level;

/** A failure of a call to the HTTP API, with a message that is safe to send to the caller. */
public final class ApiProblem extends RuntimeException {
    private static final long serialVersionUID = 1L;

    private static final Logger LOG = OneLineLogger.of(ApiProblem.class);
    private static final int MAX_DETAIL_CHARS = 10_000;
    private static final String UNKNOWN_OUTCOME_DETAIL =
            "The request may or may not have taken effect. Retry it only with the same Idempotency-Key.";

    private final ProblemType type;
    private final int status;
    private final String code;
    private final String field;
    private final boolean isOutcomeUnknown;

    public ApiProblem(ProblemType type, String detail) {
        this(type, detail, "", type.isOutcomeUnknown());
    }

    private ApiProblem(ProblemType type, String detail, String field, boolean isOutcomeUnknown) {
        this(type, type.status(), "", detail, field, isOutcomeUnknown);
    }

    private ApiProblem(
            ProblemType type, int status, String code, String detail, String field, boolean isOutcomeUnknown) {
        super(Unicode.abbreviate(detail, MAX_DETAIL_CHARS), null, false, false);
        this.type = type;
        this.status = status;
        this.code = code;
        this.field = field;
        this.isOutcomeUnknown = isOutcomeUnknown;
    }

    ProblemType type() {
        return type;
    }

    /** Returns the refusal of a body for which the memory budget has no room. */
    public static ApiProblem noRoomForBody() {
        return new ApiProblem(ProblemType.OVERLOADED, "This node has no memory for the body now. Try again later.");
    }

    static ApiProblem invalid(String detail) {
        return new ApiProblem(ProblemType.INVALID_REQUEST, detail);
    }

    /** Converts what was thrown before the request was sent, and logs it if it is a fault of the application. */
    static ApiProblem ofUnsent(Throwable thrown) {
        Throwable failure = unwrap(thrown);
        if (failure instanceof ApiProblem problem) {
            return problem;
        } else if (failure instanceof InvalidJsonException invalid) {
            if (invalid.getCause() != null) {
                log(Level.DEBUG, "The application's code refused a request to the HTTP API", invalid);
            }
            return new ApiProblem(
                    ProblemType.INVALID_REQUEST, String.valueOf(invalid.getMessage()), invalid.field(), false);
        } else if (failure instanceof HttpProblem refusal) {
            return new ApiProblem(closestTypeTo(refusal.status()), String.valueOf(refusal.getMessage()));
        }
        log(Level.WARN, "Failed to prepare a call to the HTTP API", failure);
        return new ApiProblem(
                ProblemType.INTERNAL_ERROR, "The request was not sent; see the node's log for the cause.");
    }

    /** A hook must not imitate a problem that clients would attribute to the entity. */
    private static ProblemType closestTypeTo(int status) {
        return switch (status) {
            case 400 -> ProblemType.INVALID_REQUEST;
            case 401 -> ProblemType.UNAUTHENTICATED;
            case 429 -> ProblemType.OVERLOADED;
            default -> status < 500 ? ProblemType.FORBIDDEN : ProblemType.UNAVAILABLE;
        };
    }

    /**
     * Converts the failure of an ask or a watch. Its message contains member addresses and the text of other
     * exceptions, so it is only logged, unless it is a rejection, which an entity writes for its caller.
     */
    static ApiProblem ofSent(Throwable thrown) {
        return ofSent(thrown, Map.of());
    }

    static ApiProblem ofSent(Throwable thrown, Map<String, Integer> rejectionStatuses) {
        Throwable failure = unwrap(thrown);
        if (failure instanceof ApiProblem problem) {
            return problem;
        } else if (failure instanceof RequestRejected rejected
                && rejected.code().isPresent()) {
            String code = rejected.code().get();
            return new ApiProblem(
                    ProblemType.REJECTED,
                    rejectionStatuses.getOrDefault(code, ProblemType.REJECTED.status()),
                    code,
                    rejected.safeMessage(),
                    "",
                    false);
        } else if (failure instanceof EntityException typed) {
            return ofEntityFailure(typed);
        }
        log(Level.WARN, "A call to the HTTP API failed", failure);
        return new ApiProblem(ProblemType.ENTITY_FAILED, UNKNOWN_OUTCOME_DETAIL);
    }

    private static ApiProblem ofEntityFailure(EntityException failure) {
        // The entity's owner has logged the cause of a failed handler or write.
        if (failure.reason() == FailureReason.TIMEOUT) {
            LOG.debug("A call to the HTTP API timed out: {}", failure.getMessage());
        } else if (failure.reason() == FailureReason.UNSERIALIZABLE) {
            log(Level.WARN, "A call to the HTTP API failed", failure);
        }
        // The documents have no outcome "applied", and "unknown" calls for the same caution.
        boolean mayHaveRun = failure.outcome() != RequestOutcome.NOT_APPLIED;
        return new ApiProblem(typeOf(failure.reason()), detailOf(failure, mayHaveRun), "", mayHaveRun);
    }

    private static ProblemType typeOf(FailureReason reason) {
        return switch (reason) {
            case REJECTED -> ProblemType.REJECTED;
            case KEY_REUSED -> ProblemType.KEY_REUSED;
            case KEY_EXPIRED -> ProblemType.KEY_EXPIRED;
            case OVERLOADED -> ProblemType.OVERLOADED;
            // The key's time has passed this node's check, so the clocks of the nodes differ and a retry can succeed.
            case UNAVAILABLE, OVERTAKEN, KEY_FROM_THE_FUTURE -> ProblemType.UNAVAILABLE;
            case ENTITY_FAILED -> ProblemType.ENTITY_FAILED;
            case UNSERIALIZABLE -> ProblemType.UNSERIALIZABLE;
            case WRITE_FAILED -> ProblemType.WRITE_FAILED;
            case TIMEOUT -> ProblemType.TIMEOUT;
        };
    }

    private static String detailOf(EntityException failure, boolean mayHaveRun) {
        return switch (failure.reason()) {
            case REJECTED -> failure.safeMessage();
            case KEY_REUSED ->
                "This entity has already received the Idempotency-Key with another request or another body.";
            case KEY_EXPIRED ->
                "The request did not run now, but an earlier attempt may have. Check the entity's state.";
            case KEY_FROM_THE_FUTURE ->
                mayHaveRun
                        ? UNKNOWN_OUTCOME_DETAIL
                        : "The time of the first attempt is more than a minute ahead of the entity's clock. Try again later.";
            case OVERLOADED -> mayHaveRun ? UNKNOWN_OUTCOME_DETAIL : failure.safeMessage() + " Try again later.";
            case UNAVAILABLE, OVERTAKEN -> mayHaveRun ? UNKNOWN_OUTCOME_DETAIL : failure.safeMessage() + " Try again.";
            case ENTITY_FAILED, UNSERIALIZABLE, WRITE_FAILED, TIMEOUT -> UNKNOWN_OUTCOME_DETAIL;
        };
    }

    /** Logging calls methods of the exception, which the application may have overridden. */
    private static void log(Level level, String message, Throwable failure) {
        try {
            LOG.atLevel(level).setCause(failure).log(message);
        } catch (RuntimeException | StackOverflowError unprintable) {
            LOG.atLevel(level)
                    .log(
                            "{}: [{}], which cannot be printed",
                            message,
                            failure.getClass().getName());
        }
    }

    private static Throwable unwrap(Throwable thrown) {
        return thrown instanceof CompletionException && thrown.getCause() != null ? thrown.getCause() : thrown;
    }

    /** Returns the RFC 9457 problem document, on one line. */
    String toJson() {
        return "{\"type\":" + Json.quote(type.uri()) + ",\"title\":" + Json.quote(type.title()) + ",\"status\":"
                + status + (code.isEmpty() ? "" : ",\"code\":" + Json.quote(code))
                + ",\"detail\":" + Json.quote(String.valueOf(getMessage())) + ",\"outcome\":"
                + Json.quote(ProblemType.outcomeText(isOutcomeUnknown))
                + (field.isEmpty() ? "" : ",\"field\":" + Json.quote(field)) + "}";
    }

    public ApiResponse toResponse() {
        ApiResponse response = ApiResponse.problem(status, toJson());
        return switch (type) {
            case OVERLOADED, UNAVAILABLE -> response.with("Retry-After", "1");
            case UNAUTHENTICATED -> response.with("WWW-Authenticate", "Bearer");
            default -> response;
        };
    }
}
