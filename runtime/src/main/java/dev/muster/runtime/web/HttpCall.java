package dev.muster.runtime.web;

import dev.muster.entities.foundation.request.UnkeyedAsk;
import dev.muster.entityapi.json.FailureProblem;
import dev.muster.runtime.http.IdempotencyHeaders;
import dev.muster.runtime.http.RequestHead;
import dev.muster.runtime.http.Responder;
import dev.muster.runtime.http.Response;
import dev.muster.runtime.http.Utf8;
import dev.muster.runtime.memory.RequestBodies;
import java.nio.ByteBuffer;
import java.time.Instant;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.Flow;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * The processing of one request to {@link Routes}, independent of the server that received it. The request is first
 * {@linkplain #findRoute routed} and {@linkplain #accept accepted}, which never blocks, and then {@linkplain #respond
 * handled}, possibly on another thread. A step that fails sends the response itself.
 */
final class HttpCall {
    /** The body as text, which takes up to two bytes for each of its own. */
    private static final int TEXT_BYTES_PER_BYTE = 2;

    /** A handler keeps its thread while a larger response is sent, so that downloads cannot pile up in memory. */
    private static final int MAX_UNAWAITED_BYTES = 128 << 10;

    static final WebResponse NO_ROOM_FOR_BODY =
            WebResponse.of(429, "application/problem+json", """
            {"status":429,"title":"Too Many Requests",\
            "detail":"this node has no memory for the body now; try again later","outcome":"not-applied"}""").with("Retry-After", "1");

    static final WebResponse BODY_TOO_LARGE =
            WebResponse.problem(413, "a body may have at most " + WebServer.MAX_BODY_BYTES + " bytes");

    private final RequestHead head;
    private final Routes routes;
    private final SiteHeaders site;
    private final Responder responder;
    private final boolean hadNodeStopped;
    private Routes.@Nullable Match match;
    private @Nullable WebRequest request;
    private volatile @Nullable Instant handlerStartedAt;

    HttpCall(RequestHead head, Routes routes, SiteHeaders site, Responder responder) {
        this.head = head;
        this.routes = routes;
        this.site = site;
        this.responder = responder;
        this.hadNodeStopped = routes.errors().hasNodeStopped().getAsBoolean();
    }

    Responder responder() {
        return responder;
    }

    /** Returns the route, or null if the request has been refused. */
    Routes.@Nullable Route findRoute() {
        try {
            Routes.Match found = routes.match(head.method(), head.rawPath());
            if (!site.isFromAllowedOrigin(head)) {
                send(WebResponse.problem(
                        403,
                        "this node rejects requests from pages of another site, here ["
                                + HostPolicy.quote(head.header("Origin").orElse(""))
                                + "]; if the site is yours, add its name to muster.web-names"));
            } else if (isPreflight() && !found.allowedMethods().isEmpty()) {
                send(preflightResponse(found));
            } else if (found.route() == null) {
                send(noRouteResponse(found));
            } else {
                match = found;
                return found.route();
            }
        } catch (IllegalArgumentException e) {
            sendUnreadable(e);
        }
        return null;
    }

    private boolean isPreflight() {
        return head.method().equals("OPTIONS") && head.header("Origin").isPresent();
    }

    private WebResponse preflightResponse(Routes.Match found) {
        return WebResponse.noContent()
                .with("Access-Control-Allow-Methods", String.join(", ", found.allowedMethods()))
                .with(
                        "Access-Control-Allow-Headers",
                        head.header("Access-Control-Request-Headers").orElse("Content-Type"))
                .with("Access-Control-Max-Age", "600");
    }

    /** Released versions of ctl recognize an unknown route by the start of the 404 text, so it must not change. */
    private WebResponse noRouteResponse(Routes.Match found) {
        return found.allowedMethods().isEmpty()
                ? WebResponse.problem(404, "nothing is served at " + Routes.decodePath(head.rawPath()))
                : WebResponse.problem(405, "this path supports only " + String.join(", ", found.allowedMethods()))
                        .with("Allow", String.join(", ", found.allowedMethods()));
    }

    /**
     * Decodes the request, which stays charged until its response has ended. Returns false if it has been refused.
     *
     * @param isVisible selects the headers that the handler gets
     */
    boolean accept(byte[] body, Predicate<String> isVisible) {
        RequestBodies.Charge charge = routes.bodiesOf(route()).open(head.address());
        if (body.length > 0) {
            Object unused = responder.ended().thenRun(charge::close);
            if (!charge.tryResize((long) TEXT_BYTES_PER_BYTE * body.length)) {
                send(NO_ROOM_FOR_BODY);
                return false;
            }
        }
        Map<String, String> headers = new TreeMap<>();
        head.headers().forEach((name, values) -> {
            if (isVisible.test(name)) {
                headers.put(name, values.get(0));
            }
        });
        try {
            request = new WebRequest(
                    head.method(),
                    Routes.decodePath(head.rawPath()),
                    Objects.requireNonNull(match).parameters(),
                    WebRequest.parseQuery(head.rawQuery()),
                    body.length == 0 ? "" : Utf8.decode(ByteBuffer.wrap(body), "body"),
                    headers);
            return true;
        } catch (IllegalArgumentException e) {
            sendUnreadable(e);
            return false;
        }
    }

    private void sendUnreadable(IllegalArgumentException failure) {
        send(WebResponse.problem(400, "cannot read the request: " + failure.getMessage()));
    }

    /** Returns false if the route needs the token and the request has been refused. Reads a file, so it may block. */
    boolean checkToken() {
        WebToken token = route().token();
        Optional<WebResponse> rejection =
                token == null ? Optional.empty() : token.findRejection(head.header("Authorization"));
        rejection.ifPresent(this::send);
        return rejection.isEmpty();
    }

    /** Returns a test of whether the request's token is still valid, or null if the route needs none. */
    @Nullable
    BooleanSupplier tokenCheck() {
        WebToken token = route().token();
        Optional<String> authorization = head.header("Authorization");
        return token == null ? null : () -> token.findRejection(authorization).isEmpty();
    }

    /** Returns the route's check of this request, or null if it has none. */
    @Nullable
    AccessCheck accessCheck() {
        return route().access().checkOf(Objects.requireNonNull(request));
    }

    boolean isAsync() {
        return route().kind() == Routes.Kind.ASYNC;
    }

    /** Returns the method and the path. */
    @Override
    public String toString() {
        return head.toString();
    }

    boolean isForOperators() {
        return route().isForOperators();
    }

    /** Returns the stream that the request opens, or null if it is for the route's handler. */
    @Nullable
    StreamRoute stream() {
        return head.method().equals("GET") ? route().stream() : null;
    }

    /** Runs a handler that does not return a stage, and sends its response. Both may block. */
    void respond() {
        runHandler()
                .handle((response, failure) -> {
                    finish(response, failure, isLarge(response) && route().kind() == Routes.Kind.BLOCKING);
                    return true;
                })
                .join();
    }

    /** Runs the handler, which may block. Whatever it throws fails the result, which the caller may complete too. */
    CompletableFuture<@Nullable WebResponse> runHandler() {
        handlerStartedAt = Instant.now();
        CompletableFuture<@Nullable WebResponse> result = new CompletableFuture<>();
        try {
            route().access().requireAllowed(Objects.requireNonNull(request));
            Object unused = Objects.requireNonNull(
                            route().handler().handle(Objects.requireNonNull(request)), "the handler returned null")
                    .whenComplete((response, failure) -> {
                        if (failure == null) {
                            result.complete(response);
                        } else {
                            result.completeExceptionally(FailureProblem.unwrap(failure));
                        }
                    });
        } catch (Throwable thrown) {
            result.completeExceptionally(thrown);
        }
        return result;
    }

    static boolean isLarge(@Nullable WebResponse response) {
        return response != null && response.body().length > MAX_UNAWAITED_BYTES;
    }

    /** Sends the outcome of the handler, which may block. With {@code isAwaited}, it waits until the client has read it. */
    void finish(@Nullable WebResponse response, @Nullable Throwable failure, boolean isAwaited) {
        if (response == null) {
            sendFailure(
                    failure == null ? new NullPointerException("the handler returned null") : failure,
                    Objects.requireNonNull(request));
            return;
        }
        Consumer<Response> sender = route().kind() == Routes.Kind.FILE ? responder::sendShared : responder::send;
        send(route().withPolicy(response), isAwaited ? responder::sendAndWait : sender);
    }

    /** Runs the route, which may block. Returns null if the client has gone or has been refused. */
    Flow.@Nullable Publisher<ServerSentEvent> openEvents(StreamRoute stream, Executor pool) {
        WebRequest parsed = Objects.requireNonNull(request);
        try {
            if (responder.ended().isDone()) {
                return null;
            }
            route().access().requireAllowed(parsed);
            return stream.source().open(parsed, responder.isOnSocket(), pool);
        } catch (Throwable thrown) {
            sendFailure(thrown, parsed);
            return null;
        }
    }

    private void sendFailure(Throwable thrown, WebRequest parsed) {
        WebResponse response;
        try {
            if (UnkeyedAsk.marks(FailureProblem.unwrap(thrown))) {
                ((RequestHeaders) parsed.headers()).setProtectedByKey(false);
            }
            response = routes.errors().of(thrown, parsed, hadNodeStopped);
        } catch (Throwable unprintable) { // The exception's own methods are user code.
            response = WebResponse.problem(500, "the request failed");
        }
        send(response);
    }

    Map<String, String> streamHeaders() {
        return site.forStream(head);
    }

    void send(WebResponse response) {
        send(response, responder::send);
    }

    private void send(WebResponse response, Consumer<Response> sender) {
        // A write from an interrupted thread would close the connection of another server.
        boolean wasInterrupted = Thread.interrupted();
        try {
            sender.accept(site.finish(addKeyHeaders(response), head));
        } finally {
            if (wasInterrupted) {
                Thread.currentThread().interrupt();
            }
        }
    }

    /**
     * A page dates its next keys by the node's clock. It must not retry if the handler has ignored the key, because that
     * may have taken effect before it failed, and would do so again.
     */
    private WebResponse addKeyHeaders(WebResponse response) {
        Instant startedAt = handlerStartedAt;
        if (startedAt == null) {
            return markNotRun(response, head);
        } else if (head.header(IdempotencyHeaders.KEY).isEmpty()) {
            return response;
        }
        WebResponse dated = withExposed(response, IdempotencyHeaders.NODE_TIME, IdempotencyHeaders.nodeTime(startedAt));
        if (((RequestHeaders) Objects.requireNonNull(request).headers()).isProtectedByKey()) {
            return withExposed(dated, IdempotencyHeaders.KEY_USED, "1");
        }
        return response.status() >= 400 ? withExposed(dated, IdempotencyHeaders.KEY_IGNORED, "1") : dated;
    }

    /** Lets a page repeat a call that has been turned away before its handler could run. */
    static WebResponse markNotRun(WebResponse refusal, @Nullable RequestHead head) {
        return head != null && head.header(IdempotencyHeaders.KEY).isPresent()
                ? withExposed(refusal, IdempotencyHeaders.NOT_RUN, "1")
                : refusal;
    }

    private static WebResponse withExposed(WebResponse response, String name, String value) {
        String exposed = response.headers().get("Access-Control-Expose-Headers");
        return response.with(name, value)
                .with("Access-Control-Expose-Headers", exposed == null ? name : exposed + ", " + name);
    }

    private Routes.Route route() {
        return Objects.requireNonNull(Objects.requireNonNull(match).route());
    }
}
