package dev.muster.runtime.api;

import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.fasterxml.jackson.databind.util.RawValue;
import dev.muster.entityapi.json.FailureProblem;
import dev.muster.entityapi.json.InvalidJsonException;
import dev.muster.entityapi.json.ProblemType;
import dev.muster.entityapi.spi.WorkflowRuntime;
import dev.muster.membership.log.OneLineLogger;
import dev.muster.membership.wire.Unicode;
import dev.muster.runtime.web.HttpProblem;
import dev.muster.runtime.web.Json;
import dev.muster.sharding.EntityException;
import dev.muster.sharding.FailureReason;
import dev.muster.sharding.NotOwner;
import dev.muster.sharding.RequestOutcome;
import dev.muster.sharding.RequestRejected;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.event.Level;

/** A failure of a call to the HTTP API, with a message that is safe to send to the caller. */
public final class ApiProblem extends RuntimeException {
    private static final long serialVersionUID = 1L;

    private static final Logger LOG = OneLineLogger.of(ApiProblem.class);
    private static final int MAX_DETAIL_CHARS = 10_000;
    private static final String KEY_ADVICE = "Retry it only with the same Idempotency-Key.";
    private static final String KEY_EXPIRED_ADVICE = "This attempt did not run, but an earlier one may have.";

    private final ProblemType type;
    private final int status;
    private final @Nullable String code;
    private final String field;
    private final boolean isOutcomeUnknown;
    private final String outcome;

    /** What a failure reveals about the effect of a request. */
    enum Effects {
        /** The request can change something, so the failure decides. */
        POSSIBLE,
        /** The request is a query. */
        NONE,
        /** The request is a query, but the caller has not asked for the outcome {@code not-applied}. */
        NONE_UNSTATED
    }

    public ApiProblem(ProblemType type, String detail) {
        this(type, detail, "");
    }

    private ApiProblem(ProblemType type, String detail, String field) {
        this(
                new FailureProblem(
                        type,
                        type.status(),
                        null,
                        detail,
                        type.isOutcomeUnknown() ? RequestOutcome.UNKNOWN : RequestOutcome.NOT_APPLIED),
                detail,
                field);
    }

    private ApiProblem(FailureProblem problem, String detail, String field) {
        super(Unicode.abbreviate(detail, MAX_DETAIL_CHARS), null, false, false);
        this.type = problem.type();
        this.status = problem.status();
        this.code = problem.code();
        this.field = field;
        this.isOutcomeUnknown = problem.isOutcomeUnknown();
        this.outcome = problem.outcomeText();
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
    public static ApiProblem ofUnsent(Throwable thrown) {
        Throwable failure = FailureProblem.unwrap(thrown);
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

    /** Converts the failure of a request that can change something, if no status is mapped. */
    static ApiProblem ofSent(Throwable thrown) {
        return ofSent(thrown, Effects.POSSIBLE, Map.of());
    }

    /** Converts the failure of an ask or a watch, and logs it unless the entity's owner has. */
    static ApiProblem ofSent(Throwable thrown, Effects effects, Map<String, Integer> rejectionStatuses) {
        Throwable failure = FailureProblem.unwrap(thrown);
        FailureProblem problem;
        if (failure instanceof ApiProblem own) {
            if (effects == Effects.POSSIBLE || !own.isOutcomeUnknown) {
                return own;
            }
            problem = withoutCause(own.type);
        } else if (failure instanceof EntityException typed) {
            if (typed.reason() == FailureReason.TIMEOUT) {
                LOG.debug("A call to the HTTP API timed out: {}", failure.getMessage());
            } else if (typed.reason() == FailureReason.UNSERIALIZABLE) {
                log(Level.WARN, "A call to the HTTP API failed", failure);
            }
            // Clients retry a command that was not applied only if the node reports that it is unavailable.
            boolean wasNeverSent = effects != Effects.NONE
                    && typed.reason() == FailureReason.TIMEOUT
                    && typed.outcome() == RequestOutcome.NOT_APPLIED;
            problem = FailureProblem.of(
                    wasNeverSent ? new NotOwner(String.valueOf(typed.getMessage())) : typed,
                    FailureProblem.Place.API,
                    rejectionStatuses);
        } else {
            log(Level.WARN, "A call to the HTTP API failed", failure);
            problem = withoutCause(ProblemType.ENTITY_FAILED);
        }
        FailureProblem described = effects == Effects.POSSIBLE ? problem : problem.withoutEffect();
        return new ApiProblem(effects == Effects.NONE ? described : problem, detailOf(described), "");
    }

    /** Returns the timeout of one attempt to wait for a workflow that has not started, which clients retry. */
    static ApiProblem notStartedYet(RequestRejected unknown, Effects effects) {
        FailureProblem problem = new FailureProblem(
                ProblemType.TIMEOUT,
                ProblemType.TIMEOUT.status(),
                WorkflowRuntime.UNKNOWN_CODE,
                unknown.safeMessage(),
                effects == Effects.NONE ? RequestOutcome.NOT_APPLIED : RequestOutcome.UNKNOWN);
        return new ApiProblem(problem, problem.summary(), "");
    }

    private static FailureProblem withoutCause(ProblemType type) {
        return new FailureProblem(type, type.status(), null, type.title() + ".", RequestOutcome.UNKNOWN);
    }

    private static String detailOf(FailureProblem problem) {
        if (!problem.isOutcomeUnknown() || problem.type() == ProblemType.KEY_REUSED) {
            return problem.detail();
        }
        return problem.type() == ProblemType.KEY_EXPIRED
                ? problem.summary() + " " + KEY_EXPIRED_ADVICE
                : problem.detail() + " " + KEY_ADVICE;
    }

    private static void log(Level level, String message, Throwable failure) {
        LOG.atLevel(level).setCause(failure).log(message);
    }

    /** Returns the RFC 9457 problem document, on one line. */
    String toJson() {
        ObjectNode document = JsonNodeFactory.instance
                .objectNode()
                .put("type", type.uri())
                .put("title", type.title())
                .put("status", status)
                // A detail can quote the caller's input, which may contain markup or unpaired surrogates.
                .putRawValue("detail", new RawValue(Json.quote(String.valueOf(getMessage()))))
                .put("outcome", outcome);
        if (code != null) {
            document.put("code", code);
        }
        if (!field.isEmpty()) {
            document.put("field", field);
        }
        return document.toString();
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
