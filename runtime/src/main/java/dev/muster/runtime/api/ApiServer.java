package dev.muster.runtime.api;

import dev.muster.entityapi.json.ProblemType;
import dev.muster.membership.threads.NodeThreads;
import dev.muster.runtime.http.HttpServer;
import dev.muster.runtime.http.HttpService;
import dev.muster.runtime.http.NodeSockets;
import dev.muster.runtime.http.Quota;
import dev.muster.runtime.http.Refusal;
import dev.muster.runtime.http.RequestHead;
import dev.muster.runtime.http.Responder;
import dev.muster.runtime.http.Response;
import dev.muster.runtime.http.ServerSettings;
import dev.muster.runtime.memory.RequestBodies;
import dev.muster.runtime.web.EventWriters;
import dev.muster.runtime.web.ServerSentEvents;
import java.io.IOException;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.function.Supplier;
import javax.net.ssl.SSLEngine;
import org.jspecify.annotations.Nullable;

/** Serves the HTTP API on a port of the node's own. Thread safe. */
public final class ApiServer implements HttpService, AutoCloseable {
    /** Fits an id of 1 KiB in percent escapes, and a watched query of more than 4 KiB. */
    private static final int MAX_HEAD_BYTES = 16 << 10;

    private static final Duration MAX_KEEP_ALIVE_INTERVAL = Duration.ofSeconds(15);

    private final ApiDispatcher dispatcher;
    private final NodeThreads threads;
    private final Quota watches = new Quota();
    private final EventWriters writers;
    private final HttpServer server;

    /**
     * Creates a server that does not listen yet.
     *
     * @param tls creates the engine for each connection; null for plain HTTP
     */
    public ApiServer(
            ApiDispatcher dispatcher, @Nullable Supplier<SSLEngine> tls, NodeThreads threads, NodeSockets sockets) {
        ApiSettings.Server limits = dispatcher.settings().server();
        Duration keepAlive = Collections.min(List.of(MAX_KEEP_ALIVE_INTERVAL, limits.idleTimeout()));
        this.dispatcher = dispatcher;
        this.threads = threads;
        this.writers = new EventWriters(count -> keepAlive, limits.transferTimeout(), dispatcher::memory, threads);
        ServerSettings settings = new ServerSettings(
                limits::maxConnections,
                MAX_HEAD_BYTES,
                dispatcher.settings().maxBodyBytes(),
                limits.transferTimeout(),
                limits.transferTimeout(),
                limits.idleTimeout(),
                /* acceptsBareLineFeeds= */ false,
                dispatcher.settings().sockets(),
                ServerSettings.PING_INTERVAL);
        this.server = new HttpServer(settings, this, dispatcher.memory(), sockets, tls);
    }

    /**
     * Starts to listen, and returns the port that was bound.
     *
     * @throws IOException if the address cannot be bound
     */
    public int listen() throws IOException {
        ApiSettings settings = dispatcher.settings();
        return server.listen(settings.host(), settings.port(), threads, "muster-api-io", /* isDaemon= */ true);
    }

    @Override
    public RequestBodies admit(RequestHead head, boolean isOverLimit) {
        if (isOverLimit) {
            throw Refusal.tooManyConnections();
        }
        return dispatcher.memory().bodies();
    }

    @Override
    public Response refuse(Refusal refusal, @Nullable RequestHead head) {
        ProblemType type = switch (refusal.reason()) {
            case MALFORMED -> ProblemType.INVALID_REQUEST;
            case HEAD_TOO_LARGE -> ProblemType.HEADERS_TOO_LARGE;
            case BODY_TOO_LARGE -> ProblemType.BODY_TOO_LARGE;
            case NO_SOCKET -> ProblemType.FORBIDDEN;
            case TOO_SLOW -> ProblemType.REQUEST_TIMEOUT;
            case NO_MEMORY, TOO_MANY_CONNECTIONS -> ProblemType.OVERLOADED;
        };
        ApiProblem problem = new ApiProblem(type, String.valueOf(refusal.getMessage()));
        return toResponse(
                head == null ? dispatcher.refuse(problem) : dispatcher.refuse(problem, head.method(), callerOf(head)));
    }

    /** HEAD becomes GET, and the connection then omits the body of the response. */
    @Override
    public void serve(RequestHead head, byte[] body, Responder responder) {
        boolean isHead = head.method().equals("HEAD");
        Caller caller = callerOf(head);
        ApiRequest request =
                new ApiRequest(isHead ? "GET" : head.method(), head.rawPath(), head.rawQuery(), caller, body);
        Object unused = dispatcher
                .dispatchFromEventLoop(request, responder.ended())
                .thenAccept(response -> {
                    ServerSentEvents events = response.events();
                    if (events == null || isHead) {
                        responder.send(toResponse(dispatcher.countIfWatch(response)));
                    } else {
                        startWatch(response, events, caller, responder);
                    }
                });
    }

    /** Under the prefix that a proxy already sends to this port. */
    @Override
    public String socketPath() {
        return "/entities/socket";
    }

    @Override
    public @Nullable Map<String, String> admitToSocket(RequestHead head) {
        return dispatcher.admitToSocket(callerOf(head));
    }

    private void startWatch(ApiResponse response, ServerSentEvents events, Caller caller, Responder responder) {
        if (!watches.tryAcquire(dispatcher.settings().server().maxWatches())) {
            ApiProblem full =
                    new ApiProblem(ProblemType.OVERLOADED, "This node has reached its limit of open watches.");
            responder.send(toResponse(dispatcher.refuse(full, "GET", caller)));
            return;
        }
        Object unused = responder.ended().thenRun(watches::release);
        writers.stream(responder, dispatcher.countIfWatch(response).headers(), events.open(null), () -> {});
    }

    private static Caller callerOf(RequestHead head) {
        return Caller.of(head.address(), head.headers()).withCertificates(head.certificates());
    }

    private static Response toResponse(ApiResponse response) {
        return new Response(response.status(), response.headers(), response.body());
    }

    /** Stops listening, ends the watches, and waits until the requests in progress have been answered. */
    public void drain() throws InterruptedException {
        server.beginDrain();
        Object unused = writers.stop();
        dispatcher.drain();
        server.awaitDrained();
    }

    /** Closes all connections and stops the threads. */
    @Override
    public void close() {
        server.close();
        writers.close();
    }
}
