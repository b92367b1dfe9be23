package dev.muster.runtime.api;

import dev.muster.entityapi.client.RequestJson;
import dev.muster.entityapi.json.FailureProblem;
import dev.muster.entityapi.schema.ValueShape;
import dev.muster.entityapi.spi.WorkflowRuntime;
import dev.muster.runtime.http.IdempotencyHeaders;
import dev.muster.runtime.web.EventEncoding;
import dev.muster.sharding.DurableEntity;
import dev.muster.sharding.EventSourcedEntity;
import dev.muster.sharding.RequestRejected;
import dev.muster.sharding.Workflow;
import java.nio.charset.StandardCharsets;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * One exposed version of a request.
 *
 * @param watchEncodings the encodings that all watches share; empty unless the request is exposed as a query
 * @param rejectionStatuses the statuses that the application has given to the codes of rejections
 * @param isRepeatableWait whether this is a wait for a workflow with an idempotency key. Its timeout is that of one
 *     attempt, so it must not end with a rejection, which is final for the key
 */
record Operation(
        Class<?> type,
        RequestJson json,
        Map<ApiProblem.Effects, EventEncoding> watchEncodings,
        ApiProblem.Effects effects,
        Map<String, Integer> rejectionStatuses,
        boolean isRepeatableWait) {
    static Operation of(Api.Exposure exposure, RequestJson json, Map<String, Integer> rejectionStatuses) {
        if (exposure.isQuery() && json.replyShape() == ValueShape.Scalar.VOID) {
            throw new IllegalArgumentException(json.name() + " of " + json.typeName()
                    + " has no reply to watch; list it in expose(...) instead of exposeQueries(...)");
        }
        boolean onlyReads =
                exposure.isQuery() || exposure.request() == Workflow.end().getClass();
        return new Operation(
                exposure.type(),
                json,
                exposure.isQuery() ? createWatchEncodings(json, rejectionStatuses) : Map.of(),
                onlyReads ? ApiProblem.Effects.NONE : ApiProblem.Effects.POSSIBLE,
                rejectionStatuses,
                false);
    }

    private static Map<ApiProblem.Effects, EventEncoding> createWatchEncodings(
            RequestJson json, Map<String, Integer> rejectionStatuses) {
        EventEncoding stated = new EventEncoding(
                reply -> new String(json.writeReply(reply), StandardCharsets.UTF_8),
                failure -> ApiProblem.ofSent(failure, ApiProblem.Effects.NONE, rejectionStatuses)
                        .toJson());
        EventEncoding unstated = stated.withFailuresAs(
                failure -> ApiProblem.ofSent(failure, ApiProblem.Effects.NONE_UNSTATED, rejectionStatuses)
                        .toJson());
        return Map.of(ApiProblem.Effects.NONE, stated, ApiProblem.Effects.NONE_UNSTATED, unstated);
    }

    boolean isWatchable() {
        return !watchEncodings.isEmpty();
    }

    /**
     * Returns the operation as this caller has asked for it. The outcome {@code not-applied} of a failed query needs an
     * opt-in, because clients that were written for earlier releases take it for a refusal and stop retrying.
     */
    Operation forCaller(Caller caller) {
        if (effects == ApiProblem.Effects.POSSIBLE) {
            return this;
        }
        boolean acceptsProblems =
                caller.header("Accept").orElse("").toLowerCase(Locale.ROOT).contains("application/problem+json");
        return new Operation(
                type,
                json,
                watchEncodings,
                acceptsProblems ? ApiProblem.Effects.NONE : ApiProblem.Effects.NONE_UNSTATED,
                rejectionStatuses,
                !isWatchable() && caller.header(IdempotencyHeaders.KEY).isPresent());
    }

    /** Returns the encoding of a watch's events. */
    EventEncoding watchEncoding() {
        return Objects.requireNonNull(watchEncodings.get(effects));
    }

    /** Returns the JSON of the query in the URL of a watch. */
    byte[] readWatchedQuery(String rawQuery) {
        byte[] query = RequestParser.readWatchedQuery(rawQuery);
        if (query.length == 0 && json.bodyShape() instanceof ValueShape.Struct record) {
            RequestParser.refuseFieldsAsParameters(rawQuery, record.properties().keySet());
        }
        return query;
    }

    /** Returns whether the entity stores anything, which idempotency keys require. */
    boolean acceptsIdempotencyKey() {
        return EventSourcedEntity.class.isAssignableFrom(type)
                || DurableEntity.class.isAssignableFrom(type)
                || Workflow.class.isAssignableFrom(type);
    }

    /** Converts the failure of a request that has been sent. */
    ApiProblem toProblem(Throwable failure) {
        if (isRepeatableWait
                && FailureProblem.unwrap(failure) instanceof RequestRejected rejected
                && rejected.code().filter(WorkflowRuntime.UNKNOWN_CODE::equals).isPresent()) {
            return ApiProblem.notStartedYet(rejected, effects);
        }
        return ApiProblem.ofSent(failure, effects, rejectionStatuses);
    }

    ApiResponse toResponse(@Nullable Object reply) {
        return json.replyShape() == ValueShape.Scalar.VOID
                ? ApiResponse.noContent()
                : ApiResponse.json(json.writeReply(reply));
    }
}
