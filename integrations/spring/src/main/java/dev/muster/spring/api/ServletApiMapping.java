package dev.muster.spring.api;

import static java.util.Objects.requireNonNullElse;

import dev.muster.entityapi.json.ProblemType;
import dev.muster.runtime.api.ApiDispatcher;
import dev.muster.runtime.api.ApiHandler;
import dev.muster.runtime.api.ApiProblem;
import dev.muster.runtime.api.ApiRequest;
import dev.muster.runtime.api.ApiResponse;
import dev.muster.runtime.api.Caller;
import dev.muster.runtime.memory.RequestBodies;
import dev.muster.runtime.memory.UnsentResponses;
import dev.muster.runtime.web.ServerSentEvents;
import dev.muster.spring.sse.ServletEventsHandler;
import jakarta.servlet.ServletException;
import jakarta.servlet.http.HttpServletRequest;
import jakarta.servlet.http.HttpServletResponse;
import java.io.IOException;
import java.security.cert.X509Certificate;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.springframework.core.Ordered;
import org.springframework.http.server.RequestPath;
import org.springframework.web.HttpRequestHandler;
import org.springframework.web.context.request.async.AsyncWebRequest;
import org.springframework.web.context.request.async.DeferredResult;
import org.springframework.web.context.request.async.WebAsyncManager;
import org.springframework.web.context.request.async.WebAsyncUtils;
import org.springframework.web.servlet.HandlerExecutionChain;
import org.springframework.web.servlet.HandlerMapping;
import org.springframework.web.util.ServletRequestPathUtils;

/**
 * Adapts Spring MVC to an {@link ApiHandler}. A separate management port does not consult this mapping.
 *
 * <p>A call takes two dispatches, like one to a controller that returns a future. The first sends the request and
 * releases its thread. The reply only schedules the second, so a container thread writes the response, through the
 * application's filters.
 */
final class ServletApiMapping implements HandlerMapping, Ordered {
    /** The API has its own timeouts, which report the outcome correctly. */
    private static final long NO_TIMEOUT = -1;

    private static final String CERTIFICATES_ATTRIBUTE = "jakarta.servlet.request.X509Certificate";

    /** For a request that the container ends regardless, as it does when a shutdown runs out of time. */
    private static final ApiResponse ABANDONED = new ApiProblem(
                    ProblemType.TIMEOUT,
                    "The web server stopped waiting for the reply. The request may or may not have taken effect.")
            .toResponse();

    private final ApiMount mount;
    private final ServletEventsHandler eventsHandler;

    ServletApiMapping(ApiMount mount, ServletEventsHandler eventsHandler) {
        this.mount = mount;
        this.eventsHandler = eventsHandler;
    }

    @Override
    public int getOrder() {
        return ApiMount.MAPPING_ORDER;
    }

    @Override
    public @Nullable HandlerExecutionChain getHandler(HttpServletRequest request) {
        ApiHandler api = mount.handler();
        if (api == null) {
            return null;
        }
        String path = findApiPath(request);
        if (path == null) {
            return null;
        }
        HttpRequestHandler handler = (filteredRequest, response) -> serve(api, path, filteredRequest, response);
        return new HandlerExecutionChain(handler);
    }

    /** Answers a request that has failed before its dispatch. Returns false if its path is not one of the API's. */
    boolean tryRefuse(HttpServletRequest request, HttpServletResponse response, Throwable failure) throws IOException {
        ApiHandler api = mount.handler();
        if (api == null || findApiPath(request) == null) {
            return false;
        }
        ApiResponse refusal =
                ApiDispatcher.of(api).refuse(ApiProblem.ofUnsent(failure), request.getMethod(), readCaller(request));
        writeHead(refusal, response);
        writeBody(refusal, response);
        return true;
    }

    private @Nullable String findApiPath(HttpServletRequest request) {
        RequestPath requestPath = ServletRequestPathUtils.hasParsedRequestPath(request)
                ? ServletRequestPathUtils.getParsedRequestPath(request)
                : ServletRequestPathUtils.parseAndCache(request);
        return mount.toApiPath(requestPath.pathWithinApplication().value());
    }

    private void serve(ApiHandler api, String path, HttpServletRequest request, HttpServletResponse response)
            throws IOException, ServletException {
        WebAsyncManager async = WebAsyncUtils.getAsyncManager(request);
        AsyncWebRequest webRequest = WebAsyncUtils.createAsyncWebRequest(request, response);
        async.setAsyncWebRequest(webRequest);
        try {
            if (async.hasConcurrentResult()) {
                resume(async, webRequest, response);
                return;
            }
            SecuritySupport.keepAuthentication(request);
            Caller caller = readCaller(request);
            CompletableFuture<Boolean> gone = new CompletableFuture<>();
            CompletableFuture<ApiResponse> reply = readAndHandle(api, path, caller, request, gone);
            Function<ApiResponse, UnsentReply> hold = unsent -> new UnsentReply(unsent, caller, api);
            if (reply.isDone() || !request.isAsyncSupported()) {
                write(hold.apply(reply.join()), webRequest, response);
                return;
            }
            DeferredResult<Object> result = new DeferredResult<>(NO_TIMEOUT, ABANDONED);
            async.startDeferredResultProcessing(result);
            CompletableFuture<UnsentReply> held = reply.thenApply(hold);
            result.onCompletion(() -> {
                gone.complete(true);
                Object unused = held.thenAccept(unsent -> unsent.charge.release());
            });
            Object unused = held.thenAccept(result::setResult);
        } catch (IOException | RuntimeException e) {
            throw e;
        } catch (Exception e) {
            throw new ServletException("Failed to start the asynchronous processing of a call to the HTTP API", e);
        }
    }

    /** The result is a response, the failure of the connection, or null at the end of an event stream. */
    private void resume(WebAsyncManager async, AsyncWebRequest webRequest, HttpServletResponse response)
            throws Exception {
        Object result = async.getConcurrentResult();
        async.clearConcurrentResult();
        if (result != null && !response.isCommitted()) {
            if (result instanceof UnsentReply reply) {
                write(reply, webRequest, response);
            } else {
                write(ABANDONED, webRequest, response);
            }
        }
    }

    private static Caller readCaller(HttpServletRequest request) {
        return ServletPeers.of(request)
                .toCaller(ServletPeers.headersOf(request, name -> true), request.getUserPrincipal(), (X509Certificate[])
                        request.getAttribute(CERTIFICATES_ATTRIBUTE))
                .withContext(CurrentContextFilter.contextOf(request));
    }

    private static CompletableFuture<ApiResponse> readAndHandle(
            ApiHandler api, String path, Caller caller, HttpServletRequest request, CompletableFuture<?> gone)
            throws IOException {
        ApiDispatcher dispatcher = ApiDispatcher.of(api);
        byte[] body = readBody(dispatcher, caller, request);
        if (body == null) {
            return CompletableFuture.completedFuture(
                    dispatcher.refuse(ApiProblem.noRoomForBody(), request.getMethod(), caller));
        }
        String query = requireNonNullElse(request.getQueryString(), "");
        return dispatcher
                .dispatch(new ApiRequest(request.getMethod(), path, query, caller, body), gone)
                .toCompletableFuture();
    }

    /** Returns null if the memory budget has no room. */
    private static byte @Nullable [] readBody(ApiDispatcher dispatcher, Caller caller, HttpServletRequest request)
            throws IOException {
        long length = request.getContentLengthLong();
        if (ConsumedBodies.isForm(request.getContentType(), length)) {
            return ConsumedBodies.placeholder();
        }
        try (RequestBodies.Charge charge =
                dispatcher.memory().bodies().open(caller.address().orElse(null))) {
            byte[] body =
                    charge.read(request.getInputStream(), dispatcher.settings().maxBodyBytes() + 1);
            return body == null ? null : ConsumedBodies.replaceIfConsumed(body, length, request::getHeader);
        }
    }

    /**
     * A response that is charged to the memory budget. The servlet API cannot drop a connection, so making room only
     * discards a response that still waits for a container thread.
     */
    private static final class UnsentReply {
        private final AtomicReference<ApiResponse> response;
        private final UnsentResponses.Charge charge;

        UnsentReply(ApiResponse unsent, Caller caller, ApiHandler api) {
            AtomicReference<ApiResponse> current = new AtomicReference<>(unsent);
            this.response = current;
            this.charge = ApiDispatcher.of(api)
                    .memory()
                    .unsent()
                    .charge(caller.address().orElse(null), unsent.body().length, () -> current.set(ABANDONED));
        }
    }

    private void write(UnsentReply reply, AsyncWebRequest webRequest, HttpServletResponse response) throws Exception {
        try {
            write(requireNonNullElse(reply.response.get(), ABANDONED), webRequest, response);
        } finally {
            reply.charge.release();
        }
    }

    private void write(ApiResponse reply, AsyncWebRequest webRequest, HttpServletResponse response) throws Exception {
        writeHead(reply, response);
        ServerSentEvents events = reply.events();
        if (events != null) {
            eventsHandler.send(events, webRequest);
        } else {
            writeBody(reply, response);
        }
    }

    private static void writeHead(ApiResponse reply, HttpServletResponse response) {
        response.setStatus(reply.status());
        reply.headers().forEach((name, value) -> {
            if (name.equals("Vary")) {
                response.addHeader(name, value);
            } else {
                response.setHeader(name, value);
            }
        });
    }

    private static void writeBody(ApiResponse reply, HttpServletResponse response) throws IOException {
        if (reply.body().length > 0) {
            response.setContentLength(reply.body().length);
            response.getOutputStream().write(reply.body());
        }
    }
}
