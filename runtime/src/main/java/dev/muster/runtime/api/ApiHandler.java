package dev.muster.runtime.api;

import dev.muster.membership.threads.ContextualFuture;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/**
 * Serves a node's HTTP API, independent of any web server. The node's own API server and the Spring Boot starter are
 * adapters to this class, and you can write another:
 *
 * <pre>{@code
 * node.apiHandler().handle(new ApiRequest(method, rawPath, rawQuery, caller, body)).thenAccept(this::send);
 * }</pre>
 *
 * <p>It applies all rules of {@link Api}: access, limits, validation and the mapping of failures. Thread safe.
 */
public final class ApiHandler {
    private final ApiDispatcher dispatcher;

    ApiHandler(ApiDispatcher dispatcher) {
        this.dispatcher = dispatcher;
    }

    ApiDispatcher dispatcher() {
        return dispatcher;
    }

    /**
     * Returns the size limit of a body, {@code muster.api.max-body}. A server should stop reading one byte beyond it
     * and pass on what it has, which is then refused.
     */
    public int maxBodyBytes() {
        return dispatcher.settings().maxBodyBytes();
    }

    /**
     * Handles a request without blocking.
     *
     * @return a stage that never fails, because a failure is a response too. It may complete on an entity thread, so
     *     callbacks should not block
     */
    public CompletionStage<ApiResponse> handle(ApiRequest request) {
        return ContextualFuture.following(dispatcher.dispatch(request, new CompletableFuture<>()));
    }
}
