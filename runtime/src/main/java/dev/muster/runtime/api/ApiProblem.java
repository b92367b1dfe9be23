package dev.muster.runtime.api;

import dev.muster.membership.log.OneLineLogger;
import dev.muster.membership.wire.Unicode;
import dev.muster.runtime.web.HttpProblem;
import dev.muster.runtime.web.Json;
import dev.muster.sharding.AskTimeout;
import dev.muster.sharding.EntityFailed;
import dev.muster.sharding.NotOwner;
import dev.muster.sharding.Overloaded;
import dev.muster.sharding.RequestForgotten;
import dev.muster.sharding.RequestRejected;
import dev.muster.sharding.UnserializableMessage;
import dev.muster.sharding.WorkflowStatus;
import dev.muster.sharding.WriteFailed;
import dev.muster.sharding.foundation.json.InvalidJsonException;
import dev.muster.sharding.foundation.json.ProblemType;
import java.util.Objects;
import java.util.concurrent.CompletionException;
import org.slf4j.Logger;
import org.slf4j.event.Level;

/** A failure of a call to the HTTP API, with a message that is safe to send to the caller. */
public final class ApiProblem extends RuntimeException {
    private static final long serialVersionUID = 1L;

    private static final Logger LOG = OneLineLogger.of(ApiProblem.class);
    private static final int MAX_DETAIL_CHARS = 10_000;

    /** A workflow appends its status to a rejection, and the status may quote the exception of a failed step. */
    private static final String WORKFLOW_STATUS_MARKER = ": " + WorkflowStatus.class.getSimpleName() + "[";

    private final ProblemType type;
    private final String field;

    public ApiProblem(ProblemType type, String detail) {
        this(type, detail, "");
    }

    private ApiProblem(ProblemType type, String detail, String field) {
        super(Unicode.abbreviate(detail, MAX_DETAIL_CHARS), null, false, false);
        this.type = type;
        this.field = field;
    }

    ProblemType type() {
        return type;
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
            return new ApiProblem(ProblemType.INVALID_REQUEST, String.valueOf(invalid.getMessage()), invalid.field());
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
        Throwable failure = unwrap(thrown);
        if (failure instanceof ApiProblem problem) {
            return problem;
        } else if (failure instanceof RequestRejected) {
            String reason = Objects.requireNonNullElse(failure.getMessage(), "");
            int statusIndex = reason.indexOf(WORKFLOW_STATUS_MARKER);
            return new ApiProblem(ProblemType.REJECTED, statusIndex < 0 ? reason : reason.substring(0, statusIndex));
        } else if (failure instanceof Overloaded) {
            return new ApiProblem(
                    ProblemType.OVERLOADED, "Too many requests are waiting for this entity. Try again later.");
        } else if (failure instanceof NotOwner) {
            return new ApiProblem(ProblemType.UNAVAILABLE, "The entity is temporarily unavailable. Try again.");
        } else if (failure instanceof RequestForgotten) {
            return new ApiProblem(
                    ProblemType.KEY_EXPIRED,
                    "The request did not run now, but an earlier attempt may have. Check the entity's state.");
        } else if (failure instanceof AskTimeout) {
            LOG.debug("A call to the HTTP API timed out: {}", failure.getMessage());
            return unknownOutcome(ProblemType.TIMEOUT);
        } else if (failure instanceof WriteFailed || failure instanceof EntityFailed) {
            // The entity's owner has logged the cause.
            return unknownOutcome(
                    failure instanceof WriteFailed ? ProblemType.WRITE_FAILED : ProblemType.ENTITY_FAILED);
        }
        log(Level.WARN, "A call to the HTTP API failed", failure);
        return unknownOutcome(
                failure instanceof UnserializableMessage ? ProblemType.UNSERIALIZABLE : ProblemType.ENTITY_FAILED);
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

    private static ApiProblem unknownOutcome(ProblemType type) {
        return new ApiProblem(
                type, "The request may or may not have taken effect. Retry it only with the same Idempotency-Key.");
    }

    private static Throwable unwrap(Throwable thrown) {
        return thrown instanceof CompletionException && thrown.getCause() != null ? thrown.getCause() : thrown;
    }

    /** Returns the RFC 9457 problem document, on one line. */
    String toJson() {
        return "{\"type\":" + Json.quote(type.uri()) + ",\"title\":" + Json.quote(type.title()) + ",\"status\":"
                + type.status()
                + ",\"detail\":" + Json.quote(String.valueOf(getMessage())) + ",\"outcome\":"
                + Json.quote(type.outcome())
                + (field.isEmpty() ? "" : ",\"field\":" + Json.quote(field)) + "}";
    }

    public ApiResponse toResponse() {
        ApiResponse response = ApiResponse.problem(type.status(), toJson());
        return switch (type) {
            case OVERLOADED, UNAVAILABLE -> response.with("Retry-After", "1");
            case UNAUTHENTICATED -> response.with("WWW-Authenticate", "Bearer");
            default -> response;
        };
    }
}
