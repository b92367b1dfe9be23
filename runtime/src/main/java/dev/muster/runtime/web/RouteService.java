package dev.muster.runtime.web;

import dev.muster.entities.foundation.threads.AdaptivePool;
import dev.muster.membership.threads.NodeThreads;
import dev.muster.runtime.http.HttpService;
import dev.muster.runtime.http.Refusal;
import dev.muster.runtime.http.RequestHead;
import dev.muster.runtime.http.Responder;
import dev.muster.runtime.http.Response;
import dev.muster.runtime.memory.RequestBodies;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.jspecify.annotations.Nullable;

/** Serves {@link Routes} on the node's own server: checks the host name, and passes each request to its pool. */
final class RouteService implements HttpService {
    private static final int HANDLER_THREADS = 16;
    private static final int MAX_QUEUED_REQUESTS = 256;

    private static final int MIN_QUICK_THREADS = 4;

    /** Quick handlers must not block, but health checks should survive some that do. */
    private static final int MAX_QUICK_THREADS = 512;

    private final Routes routes;
    private final HostPolicy policy;
    private final SiteHeaders site;
    private final OpenStreams streams;
    private final AsyncRequests asyncRequests;
    private final ThreadPoolExecutor handlers;
    private final ThreadPoolExecutor operatorHandlers;
    private final AdaptivePool quickHandlers;

    /** The responses that {@link #drain} waits for. */
    private final Set<Responder> inProgress = ConcurrentHashMap.newKeySet();

    RouteService(Routes routes, HostPolicy policy, Pages pages) {
        this.routes = routes;
        this.policy = policy;
        this.site = new SiteHeaders(policy.contentSecurityPolicy(), policy.names());
        this.streams = pages.streams();
        this.asyncRequests = pages.asyncRequests();
        NodeThreads threads = pages.threads();
        this.handlers = threads.newFixedPool(threads.named("muster-web-handler"), HANDLER_THREADS, MAX_QUEUED_REQUESTS);
        this.operatorHandlers =
                threads.newFixedPool(threads.named("muster-web-operator"), HANDLER_THREADS, MAX_QUEUED_REQUESTS);
        this.quickHandlers = new AdaptivePool("muster-web-quick", MIN_QUICK_THREADS, MAX_QUICK_THREADS, threads);
    }

    @Override
    public RequestBodies admit(RequestHead head, boolean isOverLimit) {
        Routes.Route route = findRoute(head);
        if (isOverLimit && (route == null || !(route.isForOperators() || route.isProbe()))) {
            throw Refusal.tooManyConnections();
        }
        return route == null ? routes.memory().bodies() : routes.bodiesOf(route);
    }

    @Override
    public String socketPath() {
        return "/muster/socket";
    }

    @Override
    public @Nullable Map<String, String> admitToSocket(RequestHead head) {
        return (head.rawPath().equals(socketPath()) || isForSockets(head))
                        && policy.allowsHost(head.header("Host").orElse(null))
                        && site.isFromAllowedOrigin(head)
                ? site.finish(WebResponse.noContent(), head).headers()
                : null;
    }

    /** A proxy may send any other path elsewhere, or block it. */
    private boolean isForSockets(RequestHead head) {
        Routes.Route found = findRoute(head);
        return found != null && !found.isForOperators();
    }

    private Routes.@Nullable Route findRoute(RequestHead head) {
        try {
            return routes.match(head.method(), head.rawPath()).route();
        } catch (IllegalArgumentException malformedPath) {
            return null;
        }
    }

    @Override
    public Response refuse(Refusal refusal, @Nullable RequestHead head) {
        String detail = String.valueOf(refusal.getMessage());
        WebResponse response = switch (refusal.reason()) {
            case MALFORMED -> WebResponse.problem(400, detail);
            case HEAD_TOO_LARGE -> WebResponse.problem(431, detail);
            case BODY_TOO_LARGE -> HttpCall.BODY_TOO_LARGE;
            case NO_SOCKET -> WebResponse.problem(403, detail);
            case TOO_SLOW -> WebResponse.problem(408, detail);
            case NO_MEMORY -> HttpCall.NO_ROOM_FOR_BODY;
            case TOO_MANY_CONNECTIONS -> unavailable(detail);
        };
        return site.finish(HttpCall.markNotRun(response, head), head);
    }

    @Override
    public void serve(RequestHead head, byte[] body, Responder responder) {
        if (responder.isOnSocket() && !isForSockets(head)) {
            responder.send(Response.USE_HTTP);
            return;
        }
        HttpCall call = new HttpCall(head, routes, site, responder);
        // A request on a socket has the host of a handshake or an offer, which the node that got it has checked.
        WebResponse rejection = responder.isOnSocket() ? null : checkHostHeader(head);
        if (rejection != null) {
            call.send(rejection);
            return;
        }
        Routes.Route route = call.findRoute();
        if (route == null || !call.accept(body, name -> true)) {
            return;
        }
        try {
            if (call.stream() != null && route.token() == null) {
                handle(call); // Only queues the route.
            } else if (route.kind() == Routes.Kind.BLOCKING) {
                enqueue(call, route.isForOperators() ? operatorHandlers : handlers);
            } else if (route.kind() == Routes.Kind.ASYNC) {
                startAsync(call);
            } else {
                quickHandlers.execute(() -> handle(call));
            }
        } catch (RejectedExecutionException e) {
            call.send(unavailable(
                    handlers.isShutdown() ? "the node is closing" : "too many requests are already waiting"));
        }
    }

    private void startAsync(HttpCall call) {
        awaitWhenDraining(call.responder());
        if (handlers.isShutdown()) {
            call.send(unavailable("the node is closing"));
        } else {
            asyncRequests.start(call);
        }
    }

    private void awaitWhenDraining(Responder responder) {
        inProgress.add(responder);
        Object unused = responder.ended().thenRun(() -> inProgress.remove(responder));
    }

    /** A request whose client goes while it waits for a thread gives up its place, and does not run. */
    private void enqueue(HttpCall call, ThreadPoolExecutor pool) {
        Runnable task = () -> handle(call);
        awaitWhenDraining(call.responder());
        Object unused = call.responder().ended().thenRun(() -> pool.remove(task));
        pool.execute(task);
    }

    private void handle(HttpCall call) {
        if (!call.checkToken()) {
            return;
        }
        StreamRoute stream = call.stream();
        if (stream == null) {
            call.respond();
        } else {
            Object unused = streams.accept(call, stream, /* isCallerBlocked= */ false);
        }
    }

    private static WebResponse unavailable(String reason) {
        return WebResponse.problem(503, reason).with("Retry-After", "5");
    }

    private @Nullable WebResponse checkHostHeader(RequestHead head) {
        String host = head.header("Host").orElse("");
        if (host.isBlank()) {
            // Load balancers send health checks without a Host header. That is safe to allow, because a browser always
            // sends one.
            Routes.Route route = findRoute(head);
            return route != null && route.isProbe() ? null : WebResponse.problem(400, "the request has no Host header");
        }
        return policy.allowsHost(host) ? null : WebResponse.problem(403, NodeRoutes.describeRefusedHost(host));
    }

    /** Refuses requests that would run a handler of the application, and waits for those in progress. */
    void drain(Duration timeout) throws InterruptedException {
        long deadlineNanos = System.nanoTime() + timeout.toNanos();
        handlers.shutdown();
        operatorHandlers.shutdown();
        handlers.awaitTermination(deadlineNanos - System.nanoTime(), TimeUnit.NANOSECONDS);
        operatorHandlers.awaitTermination(deadlineNanos - System.nanoTime(), TimeUnit.NANOSECONDS);
        try {
            CompletableFuture.allOf(inProgress.stream().map(Responder::ended).toArray(CompletableFuture<?>[]::new))
                    .get(deadlineNanos - System.nanoTime(), TimeUnit.NANOSECONDS);
        } catch (ExecutionException | TimeoutException e) {
            // Closing the server disconnects the remaining clients.
        }
    }

    /** Interrupts the handlers that are running. */
    void close() {
        List.of(handlers, operatorHandlers).forEach(ExecutorService::shutdownNow);
        quickHandlers.shutdown();
    }
}
