package dev.muster.runtime.web;

import dev.muster.membership.address.HostName;
import dev.muster.runtime.memory.RequestBodies;
import dev.muster.runtime.memory.UnsentResponses;
import java.io.FilterOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * The processing of one HTTP request, independent of the server that received it. The request is first
 * {@linkplain #readRequest read} and validated, and then {@linkplain #respond handled}, possibly on another thread.
 */
final class HttpCall {
    /** A response is written in slices, which shows whether its client is reading. */
    private static final int SLICE_BYTES = 16 << 10;

    private static final int MAX_DRAINED_BYTES = 1024 * 1024;

    /** The body as text, which takes up to two bytes for each of its own. */
    private static final int TEXT_BYTES_PER_BYTE = 2;

    private static final WebResponse NO_ROOM_FOR_BODY =
            WebResponse.of(429, "application/problem+json", """
            {"status":429,"title":"Too Many Requests",\
            "detail":"this node has no memory for the body now; try again later","outcome":"not-applied"}""").with("Retry-After", "1");

    private final Exchange exchange;
    private final RequestBodies.Charge bodyCharge;
    private final Routes routes;
    private final Map<String, String> headers = new TreeMap<>(String.CASE_INSENSITIVE_ORDER);
    private final String rawPath;
    private final boolean isFromAllowedOrigin;
    private Routes.@Nullable Route route;
    private @Nullable WebRequest request;

    HttpCall(Exchange exchange, Routes routes, String contentSecurityPolicy, List<HostName> allowedNames) {
        this.exchange = exchange;
        this.routes = routes;
        this.bodyCharge =
                routes.memory().bodies().open(exchange instanceof JdkExchange jdk ? jdk.remoteAddress() : null);
        this.rawPath = exchange.rawPath().isEmpty() ? "/" : exchange.rawPath();
        Optional<String> origin = exchange.header("Origin");
        Optional<String> host = exchange.header("Host").filter(name -> !name.isBlank());
        boolean isOriginAllowed =
                host.isEmpty() || HostPolicy.allowsOrigin(origin.orElse(null), host.get(), allowedNames);
        this.isFromAllowedOrigin = isOriginAllowed || isSameOriginWithoutReferrer(exchange);
        headers.put("Content-Security-Policy", contentSecurityPolicy);
        headers.put("X-Content-Type-Options", "nosniff");
        // With no-referrer, browsers would post the forms of our own pages with "Origin: null".
        headers.put("Referrer-Policy", "same-origin");
        headers.put("Cache-Control", "no-store");
        // Lets ctl distinguish a node from a gateway.
        headers.put("Muster-Response", "1");
        if (origin.isPresent() && host.isPresent() && isOriginAllowed) {
            headers.put("Access-Control-Allow-Origin", origin.get());
            headers.put("Vary", "Origin");
        }
    }

    /** A page or proxy that sets no-referrer hides the origin. Only the browser itself can set Sec-Fetch-Site. */
    private static boolean isSameOriginWithoutReferrer(Exchange exchange) {
        return exchange.header("Origin").orElse("").equals("null")
                && exchange.header("Sec-Fetch-Site").orElse("").equals("same-origin");
    }

    /** Returns whether the request is for a health or metrics route. */
    boolean isProbe() {
        try {
            Routes.Route found = routes.match(exchange.method(), rawPath).route();
            return found != null && found.isProbe();
        } catch (IllegalArgumentException malformedPath) {
            return false;
        }
    }

    /**
     * Reads and validates the complete request. Returns false if it was rejected, in which case the response has been
     * sent. Otherwise, the body stays charged until {@link #respond} has ended or {@link #abandon} is called.
     */
    boolean readRequest() throws IOException {
        try {
            return tryReadRequest();
        } finally {
            if (request == null) {
                abandon();
            }
        }
    }

    /** Releases the memory of a request that will not be handled. */
    void abandon() {
        bodyCharge.close();
    }

    private boolean tryReadRequest() throws IOException {
        try {
            Routes.Match match = routes.match(exchange.method(), rawPath);
            route = match.route();
            Optional<WebResponse> rejection = findRejection(match);
            if (rejection.isPresent()) {
                reject(rejection.get());
                return false;
            }
            byte[] body = readBody();
            if (body == null || body.length > WebServer.MAX_BODY_BYTES) {
                abandon();
                reject(body == null ? NO_ROOM_FOR_BODY : bodyTooLargeResponse());
                return false;
            }
            request = new WebRequest(
                    exchange.method(),
                    Routes.decodePath(rawPath),
                    match.parameters(),
                    WebRequest.parseQuery(exchange.rawQuery()),
                    Utf8.decode(ByteBuffer.wrap(body), "body"),
                    readHeaders());
            return true;
        } catch (IllegalArgumentException e) {
            reject(WebResponse.problem(400, "cannot read the request: " + e.getMessage()));
            return false;
        }
    }

    /** Returns null if the memory budget has no room. */
    private byte @Nullable [] readBody() throws IOException {
        int limit = WebServer.MAX_BODY_BYTES + 1;
        if (isForOperators()) {
            return exchange.body().readNBytes(limit);
        }
        byte[] body = bodyCharge.read(exchange.body(), limit);
        return body != null && bodyCharge.tryResize((long) TEXT_BYTES_PER_BYTE * body.length) ? body : null;
    }

    boolean isForOperators() {
        return route != null && route.isForOperators();
    }

    /** Charges bytes that are about to be written. Operators are not disconnected to make room. */
    UnsentResponses.Charge chargeUnsent(int bytes, Runnable disconnect) {
        return routes.memory().unsent().charge(null, bytes, isForOperators() ? () -> {} : disconnect);
    }

    private Map<String, String> readHeaders() {
        Map<String, String> values = new TreeMap<>();
        exchange.headerNames().forEach(name -> exchange.header(name).ifPresent(value -> values.put(name, value)));
        return values;
    }

    /** Returns whether the matched route's handler never blocks. Call this only after the request has been read. */
    boolean isQuick() {
        return Objects.requireNonNull(route).isQuick();
    }

    /**
     * Runs the handler and sends its response. Call this only after the request has been read.
     *
     * @param isCallerBlocked whether the calling thread will wait for the result
     * @param beforeSending runs after the handler has returned, when any further delay is the client's fault
     * @return a future that completes when the response has ended; it is already complete except for an event stream
     */
    CompletableFuture<Void> respond(OpenStreams streams, boolean isCallerBlocked, Runnable beforeSending)
            throws IOException {
        CompletableFuture<Void> ended = CompletableFuture.completedFuture(null);
        try {
            ended = startResponse(streams, isCallerBlocked, beforeSending);
            return ended;
        } finally {
            Object unused = ended.whenComplete((done, failure) -> bodyCharge.close());
        }
    }

    private CompletableFuture<Void> startResponse(OpenStreams streams, boolean isCallerBlocked, Runnable beforeSending)
            throws IOException {
        Routes.Route found = Objects.requireNonNull(route);
        WebRequest parsedRequest = Objects.requireNonNull(request);
        if (found.stream() != null && parsedRequest.method().equals("GET")) {
            return streams.accept(this, parsedRequest, found.stream(), isCallerBlocked);
        }
        WebResponse response = invokeHandler(found.handler(), parsedRequest);
        // Writing from an interrupted thread closes the connection, so clear the flag until the response has been sent.
        boolean wasInterrupted = Thread.interrupted();
        try {
            beforeSending.run();
            send(response);
        } finally {
            if (wasInterrupted) {
                Thread.currentThread().interrupt();
            }
        }
        return CompletableFuture.completedFuture(null);
    }

    /**
     * Discards a bounded amount of the request body, and then sends the rejection. Closing a connection with unread
     * bytes would reset it, and the client might never receive the response.
     */
    void reject(WebResponse rejection) throws IOException {
        InputStream body = exchange.body();
        byte[] discardBuffer = new byte[8 * 1024];
        int remainingBytes = MAX_DRAINED_BYTES;
        int read = body.read(discardBuffer);
        while (read > 0 && remainingBytes > 0) {
            remainingBytes -= read;
            read = body.read(discardBuffer);
        }
        send(rejection);
    }

    void send(WebResponse response) throws IOException {
        headers.putAll(response.headers());
        headers.put("Content-Type", response.contentType());
        boolean hasBody = !exchange.method().equals("HEAD") && response.status() != 204 && response.status() != 304;
        int bytes = hasBody ? response.body().length : 0;
        // An interrupt closes a connection of the JDK's server. The threads of other servers are not ours to interrupt.
        UnsentResponses.Charge charge = exchange instanceof JdkExchange && !isForOperators()
                ? routes.memory().unsent().chargeBlockingWrite(bytes, Thread.currentThread()::interrupt)
                : chargeUnsent(bytes, () -> {});
        try (OutputStream out = exchange.respond(response.status(), headers, bytes)) {
            byte[] body = response.body();
            for (int offset = 0; offset < bytes; offset += SLICE_BYTES) {
                out.write(body, offset, Math.min(SLICE_BYTES, bytes - offset));
                charge.onProgress();
            }
        } finally {
            charge.release();
        }
    }

    /** Starts a streaming response, which lasts until the returned stream is closed. */
    OutputStream startStream(String mediaType) throws IOException {
        headers.put("Content-Type", mediaType);
        headers.put("X-Accel-Buffering", "no"); // otherwise nginx holds events back until its buffer is full
        OutputStream out = exchange.respond(200, headers, Exchange.STREAM);
        WebToken token = Objects.requireNonNull(route).token();
        return token == null
                ? out
                : new TokenCheckingStream(
                        out, token, exchange.header("Authorization").orElse(""));
    }

    private Optional<WebResponse> findRejection(Routes.Match match) {
        if (!isFromAllowedOrigin) {
            return Optional.of(WebResponse.problem(
                    403,
                    "this node rejects requests from pages of another site; if the site is "
                            + "yours, add its name to muster.web-names"));
        } else if (exchange.header("Content-Length")
                        .map(HttpCall::parseContentLength)
                        .orElse(0)
                > WebServer.MAX_BODY_BYTES) {
            return Optional.of(bodyTooLargeResponse());
        } else if (route == null) {
            return Optional.of(noRouteResponse(match));
        }
        return route.token() == null ? Optional.empty() : route.token().findRejection(exchange.header("Authorization"));
    }

    /** Released versions of ctl recognize an unknown route by the start of the 404 text, so it must not change. */
    private WebResponse noRouteResponse(Routes.Match match) {
        return match.allowedMethods().isEmpty()
                ? WebResponse.problem(404, "nothing is served at " + Routes.decodePath(rawPath))
                : WebResponse.problem(405, "this path supports only " + String.join(", ", match.allowedMethods()))
                        .with("Allow", String.join(", ", match.allowedMethods()));
    }

    private static WebResponse bodyTooLargeResponse() {
        return WebResponse.problem(413, "a body may have at most " + WebServer.MAX_BODY_BYTES + " bytes");
    }

    private static int parseContentLength(String length) {
        try {
            return Integer.parseInt(length.strip());
        } catch (NumberFormatException e) {
            return Integer.MAX_VALUE;
        }
    }

    private static WebResponse invokeHandler(Handler handler, WebRequest request) {
        try {
            return Objects.requireNonNull(handler.handle(request), "the handler returned null");
        } catch (Throwable e) {
            return ErrorResponses.of(e, request);
        }
    }

    /**
     * A response stream that fails once the request's token is no longer valid, so that replacing the token also ends
     * open streams. The token is rechecked at most every five seconds. Not thread safe.
     */
    private static final class TokenCheckingStream extends FilterOutputStream {
        private static final long CHECK_INTERVAL_NANOS = TimeUnit.SECONDS.toNanos(5);

        private final WebToken token;
        private final String authorization;
        private long lastCheckNanos = System.nanoTime();

        TokenCheckingStream(OutputStream out, WebToken token, String authorization) {
            super(out);
            this.token = token;
            this.authorization = authorization;
        }

        @Override
        public void write(byte[] bytes, int offset, int length) throws IOException {
            long nowNanos = System.nanoTime();
            if (nowNanos - lastCheckNanos > CHECK_INTERVAL_NANOS) {
                if (token.findRejection(Optional.of(authorization)).isPresent()) {
                    throw new IOException("the node's token has changed");
                }
                lastCheckNanos = nowNanos;
            }
            out.write(bytes, offset, length);
        }
    }
}
