package dev.muster.spring.problem;

import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import dev.muster.crdt.LevelNotReached;
import dev.muster.crdt.NotCaughtUp;
import dev.muster.crdt.RightsNotReceived;
import dev.muster.crdt.TooLarge;
import dev.muster.crdt.WrongType;
import dev.muster.entities.foundation.request.UnkeyedAsk;
import dev.muster.entityapi.json.FailureProblem;
import dev.muster.entityapi.json.FailureProblem.Place;
import dev.muster.entityapi.json.ProblemType;
import dev.muster.membership.log.OneLineLogger;
import dev.muster.membership.wire.Unicode;
import dev.muster.runtime.InvalidPageToken;
import dev.muster.runtime.ViewUnavailable;
import dev.muster.runtime.coordination.NotAcquired;
import dev.muster.runtime.http.IdempotencyHeaders;
import dev.muster.runtime.web.RetryStream;
import dev.muster.sharding.AskTimeout;
import dev.muster.sharding.EntityException;
import dev.muster.sharding.FailureReason;
import dev.muster.sharding.NotOwner;
import dev.muster.sharding.RequestOutcome;
import dev.muster.sharding.RequestRejected;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.function.BiConsumer;
import java.util.function.Function;
import java.util.function.Supplier;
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
record Problem(
        int status, String outcome, String detail, @Nullable String code, Throwable failure) {
    private static final Logger LOG = OneLineLogger.of(Problem.class);

    private static final int MAX_REASON_CHARS = 1000;

    /** What is sent to the client. */
    @SuppressWarnings("ArrayRecordComponent") // Never compared.
    record Response(int status, Map<String, String> headers, byte[] body) {}

    /** Like {@link #of(Throwable, Supplier)}, if no status is mapped. */
    static @Nullable Problem of(Throwable thrown) {
        return of(thrown, Map::of);
    }

    /**
     * Returns the problem, or null if {@code thrown} is not a Muster failure.
     *
     * @param rejectionStatuses called only for a rejection with a code, so that no other failure depends on the node
     */
    static @Nullable Problem of(Throwable thrown, Supplier<Map<String, Integer>> rejectionStatuses) {
        Throwable failure = FailureProblem.unwrap(thrown);
        if (failure instanceof EntityException typed) {
            boolean hasCode =
                    typed instanceof RequestRejected rejected && rejected.code().isPresent();
            return of(
                    FailureProblem.of(typed, Place.CONTROLLER, hasCode ? rejectionStatuses.get() : Map.of()), failure);
        }
        return classify(failure);
    }

    private static Problem of(FailureProblem problem, Throwable failure) {
        return new Problem(
                problem.status(),
                problem.outcomeText(),
                Unicode.truncate(problem.detail(), MAX_REASON_CHARS),
                problem.code(),
                failure);
    }

    boolean isOutcomeUnknown() {
        return outcome.equals(ProblemType.outcomeText(true));
    }

    private static @Nullable Problem classify(Throwable failure) {
        if (failure instanceof NotCaughtUp notCaughtUp && notCaughtUp.isLost()) {
            return new Problem(
                    409,
                    ProblemType.outcomeText(false),
                    "Data that this session has seen is lost. Start a new session.",
                    null,
                    failure);
        } else if (failure instanceof TooLarge tooLarge) {
            return new Problem(
                    413,
                    ProblemType.outcomeText(false),
                    "A key or value is larger than " + tooLarge.most() + " bytes.",
                    null,
                    failure);
        } else if (failure instanceof InvalidPageToken) {
            return new Problem(
                    400,
                    ProblemType.outcomeText(false),
                    "The page token is not valid for this list. Start again from the first page.",
                    null,
                    failure);
        } else if (failure instanceof ViewUnavailable) {
            return new Problem(
                    503, ProblemType.outcomeText(false), "The list is temporarily unavailable.", null, failure);
        } else if (failure instanceof NotAcquired
                || failure instanceof NotCaughtUp
                || failure instanceof RightsNotReceived) {
            return like(new NotOwner(""), failure);
        } else if (failure instanceof WrongType) {
            return like(EntityException.of(FailureReason.ENTITY_FAILED, RequestOutcome.NOT_APPLIED, ""), failure);
        } else if (failure instanceof LevelNotReached) {
            return like(new AskTimeout(new AskTimeout.Circumstances("", "", Duration.ZERO, "", null, "")), failure);
        }
        return null;
    }

    /** Reports a failure of replicated data or of a lock like the failure of an ask that means the same to a client. */
    private static Problem like(EntityException equivalent, Throwable failure) {
        return of(FailureProblem.of(equivalent, Place.CONTROLLER, Map.of()), failure);
    }

    /**
     * Returns the problem document, or a {@link RetryStream} if a browser's {@code EventSource} should try again.
     *
     * @param accept the request's {@code Accept} header, or null
     */
    Response toResponse(String method, @Nullable String accept) {
        return RetryStream.replaces(status, method, accept)
                ? new Response(
                        200,
                        Map.of("Content-Type", RetryStream.MEDIA_TYPE, "Cache-Control", "no-store"),
                        RetryStream.body(new String(body(), StandardCharsets.UTF_8)))
                : new Response(status, headers(), body());
    }

    /** Keeps a page from repeating a keyed call whose controller or ask has not used the key. */
    void markIgnoredKey(
            Function<String, @Nullable String> requestHeader, boolean isKeyUsed, BiConsumer<String, String> addHeader) {
        if (requestHeader.apply(IdempotencyHeaders.KEY) != null
                && (!isKeyUsed || UnkeyedAsk.marks(failure) || failure instanceof LevelNotReached)) {
            addHeader.accept(IdempotencyHeaders.KEY_IGNORED, "1");
            addHeader.accept("Access-Control-Expose-Headers", IdempotencyHeaders.KEY_IGNORED);
        }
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
        ObjectNode document = JsonNodeFactory.instance
                .objectNode()
                .put("type", "about:blank")
                .put("title", HttpStatus.valueOf(status).getReasonPhrase())
                .put("status", status)
                .put("detail", detail)
                .put("outcome", outcome);
        if (code != null) {
            document.put("code", code);
        }
        return document.toString().getBytes(StandardCharsets.UTF_8);
    }

    /**
     * Logs the failure, because the web server will not see it. Rejections and back-pressure are normal and may be
     * frequent, so they are logged at DEBUG.
     */
    void log(String method, String path) {
        if (status == 500 || status == 502) {
            LOG.error("Responding with {} to [{} {}]", status, method, path, failure);
        } else if (isOutcomeUnknown()) {
            LOG.warn("Responding with {} to [{} {}]: {}", status, method, path, failure.toString());
        } else {
            LOG.debug("Responding with {} to [{} {}]: {}", status, method, path, failure.toString());
        }
    }
}
