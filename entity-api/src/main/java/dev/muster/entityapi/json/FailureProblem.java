package dev.muster.entityapi.json;

import com.fasterxml.jackson.core.exc.StreamConstraintsException;
import dev.muster.sharding.EntityException;
import dev.muster.sharding.FailureReason;
import dev.muster.sharding.RequestOutcome;
import dev.muster.sharding.RequestRejected;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ExecutionException;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * What an HTTP client learns about a failed request to an entity. The HTTP API, a node's routes and Spring's controllers
 * all derive their error responses from this record. The exception's message is not part of it, because it contains
 * member addresses and the text of other exceptions.
 *
 * @param code the code of a rejection; null if there is none
 * @param summary what failed, without advice
 */
public record FailureProblem(
        ProblemType type, int status, @Nullable String code, String summary, RequestOutcome outcome) {
    public static final String UNKNOWN_OUTCOME = "The operation may or may not have taken effect.";
    public static final String RETRY_ADVICE = "Try again later.";

    /** The {@code outcome} of the run of a workflow that has been undone. */
    public static final String APPLIED = "applied";

    private static final int MAX_UNWRAP_DEPTH = 16;

    /** Where a failure becomes a response. Each place has documented statuses of its own, which must not change. */
    public enum Place {
        /** Uses the statuses of {@link ProblemType}. */
        API(Map.of(), null),
        CONTROLLER(
                Map.of(
                        FailureReason.KEY_REUSED, 409,
                        FailureReason.KEY_FROM_THE_FUTURE, 409,
                        FailureReason.WRITE_FAILED, 502,
                        FailureReason.OVERLOADED, 503),
                null),
        ROUTE(Map.of(FailureReason.OVERLOADED, 503, FailureReason.KEY_REUSED, 422), 500),
        /** A route whose handler has read the idempotency key, so that the client may retry every temporary failure. */
        KEYED_ROUTE(
                Map.of(
                        FailureReason.OVERLOADED,
                        503,
                        FailureReason.UNAVAILABLE,
                        503,
                        FailureReason.OVERTAKEN,
                        503,
                        FailureReason.KEY_FROM_THE_FUTURE,
                        503,
                        FailureReason.WRITE_FAILED,
                        503,
                        FailureReason.TIMEOUT,
                        504,
                        FailureReason.KEY_REUSED,
                        422),
                500);

        @SuppressWarnings("ImmutableEnumChecker") // It comes from Map.of.
        private final Map<FailureReason, Integer> differences;

        /** The status of all other failures, or null to use that of the API. */
        private final @Nullable Integer otherwise;

        Place(Map<FailureReason, Integer> differences, @Nullable Integer otherwise) {
            this.differences = differences;
            this.otherwise = otherwise;
        }

        private int statusOf(FailureReason reason) {
            return differences.getOrDefault(
                    reason, otherwise == null ? typeOf(reason).status() : otherwise);
        }
    }

    /**
     * Describes a failure. A rejection with a code has the same status in every place.
     *
     * @param rejectionStatuses the statuses that the application has given to the codes of rejections
     */
    public static FailureProblem of(EntityException failure, Place place, Map<String, Integer> rejectionStatuses) {
        if (isRequestOverLimit(failure)) {
            return new FailureProblem(
                    ProblemType.BODY_TOO_LARGE,
                    ProblemType.BODY_TOO_LARGE.status(),
                    null,
                    "The request is too large or too deeply nested.",
                    RequestOutcome.NOT_APPLIED);
        }
        ProblemType type = typeOf(failure.reason());
        String code =
                failure instanceof RequestRejected rejected ? rejected.code().orElse(null) : null;
        return new FailureProblem(
                type,
                code == null ? place.statusOf(failure.reason()) : rejectionStatuses.getOrDefault(code, type.status()),
                code,
                summaryOf(failure),
                // Earlier clients know no outcome "applied", and "unknown" calls for the same caution. They cannot run
                // a workflow.
                failure.outcome() == RequestOutcome.APPLIED && code == null
                        ? RequestOutcome.UNKNOWN
                        : failure.outcome());
    }

    private static boolean isRequestOverLimit(EntityException failure) {
        return failure.reason() == FailureReason.UNSERIALIZABLE
                && failure.outcome() == RequestOutcome.NOT_APPLIED
                && Stream.<Throwable>iterate(failure, Objects::nonNull, Throwable::getCause)
                        .limit(MAX_UNWRAP_DEPTH)
                        .anyMatch(StreamConstraintsException.class::isInstance);
    }

    public boolean isOutcomeUnknown() {
        return outcome == RequestOutcome.UNKNOWN;
    }

    /** Returns the value of a document's {@code outcome}. */
    public String outcomeText() {
        return outcome == RequestOutcome.APPLIED ? APPLIED : ProblemType.outcomeText(isOutcomeUnknown());
    }

    /**
     * Removes the wrappers that {@code join()}, {@code get()} and dependent stages add. Others remain, because an
     * application that wraps a failure in its own exception has given it another meaning.
     */
    public static Throwable unwrap(Throwable thrown) {
        Throwable failure = thrown;
        for (int depth = 0; depth < MAX_UNWRAP_DEPTH; depth++) {
            boolean isWrapper = failure instanceof CompletionException || failure instanceof ExecutionException;
            Throwable cause = isWrapper ? failure.getCause() : null;
            if (cause == null) {
                break;
            }
            failure = cause;
        }
        return failure;
    }

    private static ProblemType typeOf(FailureReason reason) {
        return switch (reason) {
            case REJECTED -> ProblemType.REJECTED;
            case KEY_REUSED -> ProblemType.KEY_REUSED;
            case KEY_EXPIRED -> ProblemType.KEY_EXPIRED;
            case OVERLOADED -> ProblemType.OVERLOADED;
            // The API has checked the key's time, so the clocks of the nodes differ and a retry can succeed.
            case UNAVAILABLE, OVERTAKEN, KEY_FROM_THE_FUTURE -> ProblemType.UNAVAILABLE;
            case ENTITY_FAILED -> ProblemType.ENTITY_FAILED;
            case UNSERIALIZABLE -> ProblemType.UNSERIALIZABLE;
            case WRITE_FAILED -> ProblemType.WRITE_FAILED;
            case TIMEOUT -> ProblemType.TIMEOUT;
        };
    }

    /** Muster's own rejections name the entity. */
    private static String summaryOf(EntityException failure) {
        return switch (failure.reason()) {
            case KEY_FROM_THE_FUTURE ->
                "The time of the first attempt is more than a minute ahead of the server's clock.";
            default -> failure.safeMessage();
        };
    }

    /** Returns the problem for a request that cannot change anything. The first use of its key may have. */
    public FailureProblem withoutEffect() {
        return type == ProblemType.KEY_REUSED
                ? this
                : new FailureProblem(type, status, code, summary, RequestOutcome.NOT_APPLIED);
    }

    /** Returns the summary, followed by what it means for a retry. */
    public String detail() {
        if (isOutcomeUnknown() && type != ProblemType.KEY_REUSED) { // Its summary states the outcome.
            return summary + " " + UNKNOWN_OUTCOME;
        }
        return type == ProblemType.OVERLOADED || type == ProblemType.UNAVAILABLE || type == ProblemType.TIMEOUT
                ? summary + " " + RETRY_ADVICE
                : summary;
    }
}
