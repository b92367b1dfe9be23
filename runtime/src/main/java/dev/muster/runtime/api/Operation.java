package dev.muster.runtime.api;

import dev.muster.runtime.web.EventEncoding;
import dev.muster.runtime.web.RetryStream;
import dev.muster.sharding.DurableEntity;
import dev.muster.sharding.EventSourcedEntity;
import dev.muster.sharding.Workflow;
import dev.muster.sharding.bridge.RequestJson;
import dev.muster.sharding.foundation.schema.ValueShape;
import java.nio.charset.StandardCharsets;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * One exposed version of a request.
 *
 * @param isWatchable whether the request is exposed as a query
 * @param rejectionStatuses the statuses that the application has given to the codes of rejections
 */
record Operation(
        Class<?> type,
        RequestJson json,
        boolean isWatchable,
        ApiProblem.Effects effects,
        Map<String, Integer> rejectionStatuses) {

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
                exposure.isQuery(),
                onlyReads ? ApiProblem.Effects.NONE : ApiProblem.Effects.POSSIBLE,
                rejectionStatuses);
    }

    /** Returns the operation with the outcomes that the caller understands. */
    Operation forCaller(Caller caller) {
        return effects == ApiProblem.Effects.NONE && isEarlierJavaClient(caller)
                ? new Operation(type, json, isWatchable, ApiProblem.Effects.NONE_UNSTATED, rejectionStatuses)
                : this;
    }

    /**
     * Earlier releases of the Java client take a timeout or a failed entity with the outcome {@code not-applied} for a
     * refusal, so they would throw another exception and stop retrying. They send no header of their own, so they are
     * recognized by those of the JDK's client without HTTP/2, and by not accepting problem documents.
     */
    private static boolean isEarlierJavaClient(Caller caller) {
        String accept = caller.header("Accept").orElse("");
        return caller.header("User-Agent").orElse("").startsWith("Java-http-client/")
                && caller.header("Upgrade").isEmpty()
                && (accept.equals(RetryStream.MEDIA_TYPE)
                        || (accept.isEmpty()
                                && caller.header(RequestParser.TIMEOUT_HEADER).isPresent()));
    }

    /** Returns the encoding of a watch's events. */
    EventEncoding watchEncoding() {
        return new EventEncoding(
                reply -> new String(json.writeReply(reply), StandardCharsets.UTF_8),
                failure -> toProblem(failure).toJson());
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
        return ApiProblem.ofSent(failure, effects, rejectionStatuses);
    }

    ApiResponse toResponse(@Nullable Object reply) {
        return json.replyShape() == ValueShape.Scalar.VOID
                ? ApiResponse.noContent()
                : ApiResponse.json(json.writeReply(reply));
    }
}
