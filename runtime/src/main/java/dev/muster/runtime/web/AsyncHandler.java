package dev.muster.runtime.web;

import java.util.concurrent.CompletionStage;

/**
 * Handles an HTTP request to a route, and holds no thread while its response is pending. It must be thread safe, and
 * should return without waiting.
 *
 * <pre>{@code
 * routes.getAsync("/carts/{id}", request -> node.entity(Cart.class, request.parameter("id"))
 *         .ask(new Cart.Show())
 *         .thenApply(cart -> WebResponse.json(Json.of(cart))));
 * }</pre>
 */
@FunctionalInterface
public interface AsyncHandler {
    /**
     * Starts to handle a request. If the stage has not completed after 30 seconds, the client gets status 504.
     *
     * @return the response. A failure of the stage is treated like an exception of this method
     * @throws Exception which is treated as {@link Handler#handle} describes
     */
    CompletionStage<WebResponse> handle(WebRequest request) throws Exception;
}
