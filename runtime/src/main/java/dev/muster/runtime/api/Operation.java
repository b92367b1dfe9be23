package dev.muster.runtime.api;

import dev.muster.runtime.web.EventEncoding;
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
 * @param watchEncoding encodes the events of a watch; null unless the request is exposed as a query
 */
record Operation(
        Class<?> type,
        RequestJson json,
        @Nullable EventEncoding watchEncoding,
        Map<String, Integer> rejectionStatuses) {
    static Operation of(Class<?> type, RequestJson json, boolean isQuery, Map<String, Integer> rejectionStatuses) {
        if (isQuery && json.replyShape() == ValueShape.Scalar.VOID) {
            throw new IllegalArgumentException(json.name() + " of " + json.typeName()
                    + " has no reply to watch; list it in expose(...) instead of exposeQueries(...)");
        }
        return new Operation(
                type,
                json,
                isQuery
                        ? new EventEncoding(
                                reply -> new String(json.writeReply(reply), StandardCharsets.UTF_8),
                                failure -> ApiProblem.ofSent(failure, rejectionStatuses)
                                        .toJson())
                        : null,
                rejectionStatuses);
    }

    boolean isWatchable() {
        return watchEncoding != null;
    }

    /** Returns whether the entity stores anything, which idempotency keys require. */
    boolean acceptsIdempotencyKey() {
        return EventSourcedEntity.class.isAssignableFrom(type)
                || DurableEntity.class.isAssignableFrom(type)
                || Workflow.class.isAssignableFrom(type);
    }

    /** Converts the failure of a request that has been sent. */
    ApiProblem toProblem(Throwable failure) {
        return ApiProblem.ofSent(failure, rejectionStatuses);
    }

    ApiResponse toResponse(@Nullable Object reply) {
        return json.replyShape() == ValueShape.Scalar.VOID
                ? ApiResponse.noContent()
                : ApiResponse.json(json.writeReply(reply));
    }
}
