package dev.muster.runtime.web;

import dev.muster.membership.marker.Internal;
import dev.muster.membership.risk.Risk;
import dev.muster.runtime.http.Utf8;
import dev.muster.runtime.memory.HttpMemory;
import dev.muster.runtime.memory.RequestBodies;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The routing table of a web server. A node passes one to the callback of {@code Node.Builder.web}:
 *
 * <pre>{@code
 * routes.get("/hello/{name}", request -> WebResponse.text("Hello, " + request.parameter("name")));
 * routes.withToken().post("/reset", request -> WebResponse.noContent());
 * }</pre>
 *
 * <p>A path must start with {@code /}, or an {@link IllegalArgumentException} is thrown. It is matched literally,
 * except that a segment such as {@code {id}} matches any one non-empty segment. The first matching route handles a
 * request.
 *
 * <p>This class is not thread safe. Add all routes from one thread, before the server starts.
 */
public final class Routes {

    private static final String POLICY_HEADER = "Content-Security-Policy";

    private final List<Route> routes;
    private final List<EventStream> streams;
    private final StreamLimit streamLimit;
    private final WebToken token;
    private final HttpMemory memory;
    private final ErrorResponses errors;
    private final List<Risk> risks;
    private final RouteAccess access;
    private final boolean isForOperators;
    private final @Nullable String securityPolicy;

    /** Creates an empty table without a token, so that routes added through {@link #withToken} reject every request. */
    @Internal
    public Routes() {
        this(WebToken.NONE, HttpMemory.standalone());
    }

    Routes(WebToken token, HttpMemory memory) {
        this(token, memory, ErrorResponses.WITHOUT_NODE);
    }

    Routes(WebToken token, HttpMemory memory, ErrorResponses errors) {
        this(
                new ArrayList<>(),
                new ArrayList<>(),
                new StreamLimit(),
                token,
                memory,
                errors,
                new ArrayList<>(),
                RouteAccess.UNDECLARED,
                false,
                null);
    }

    private Routes(
            List<Route> routes,
            List<EventStream> streams,
            StreamLimit streamLimit,
            WebToken token,
            HttpMemory memory,
            ErrorResponses errors,
            List<Risk> risks,
            RouteAccess access,
            boolean isForOperators,
            @Nullable String securityPolicy) {
        this.securityPolicy = securityPolicy;
        this.routes = routes;
        this.streams = streams;
        this.streamLimit = streamLimit;
        this.token = token;
        this.memory = memory;
        this.errors = errors;
        this.risks = risks;
        this.access = access;
        this.isForOperators = isForOperators;
    }

    /**
     * Returns a view of this table whose added routes require the token in {@code muster.web-token-file}, sent as
     * {@code Authorization: Bearer TOKEN}. Other requests to those routes get status 401, or 403 if the node has no
     * token. Routes that are added to this object directly are not affected.
     */
    public Routes withToken() {
        return view(access.withToken(), isForOperators, securityPolicy);
    }

    /**
     * Returns a view of this table whose added routes serve only requests that pass a check, in addition to any that this
     * view has. Other requests get status 403, and their handler does not run.
     *
     * <pre>{@code
     * routes.withAccessCheck(request -> sessions.isSignedIn(request.header("Cookie"))).events("/prices", prices);
     * }</pre>
     *
     * <p>For an open stream, the check is repeated with the original request {@linkplain
     * ServerSentEvents#withAccessCheckEvery about once a minute}. Once it returns false, fails or takes 30 seconds, the
     * stream ends, and the client reconnects with its current credentials.
     *
     * @param isAllowed must be thread safe and have no side effects. It may block, and throw {@link HttpProblem} to
     *     choose the status
     */
    public Routes withAccessCheck(Predicate<WebRequest> isAllowed) {
        Objects.requireNonNull(isAllowed, "the check must not be null");
        return view(access.withCheck(isAllowed), isForOperators, securityPolicy);
    }

    /**
     * Returns a view of this table whose added streams need no access check, because everyone who can reach the server
     * may receive them. This removes neither a check nor the token from a view that has one.
     */
    public Routes withPublicAccess() {
        return view(access.asPublic(), isForOperators, securityPolicy);
    }

    /**
     * Returns a view of this table whose added routes send another content security policy. The default allows only
     * files from the page's own origin, so it blocks inline scripts and styles. A response's own header takes
     * precedence.
     *
     * @param policy such as {@code default-src 'self'; style-src 'self' 'unsafe-inline'}
     * @throws IllegalArgumentException if the policy contains a control character such as a line break
     */
    public Routes withContentSecurityPolicy(String policy) {
        String checked =
                WebResponse.noContent().with(POLICY_HEADER, policy).headers().get(POLICY_HEADER);
        return view(access, isForOperators, checked);
    }

    Routes forOperators() {
        return view(access, /* servesOperators= */ true, securityPolicy);
    }

    private Routes view(RouteAccess newAccess, boolean servesOperators, @Nullable String policy) {
        return new Routes(
                routes, streams, streamLimit, token, memory, errors, risks, newAccess, servesOperators, policy);
    }

    /** Returns the reasons why a node must not serve this table. */
    List<Risk> risks() {
        return List.copyOf(risks);
    }

    HttpMemory memory() {
        return memory;
    }

    ErrorResponses errors() {
        return errors;
    }

    /** Returns the account for the bodies of a route's requests. */
    RequestBodies bodiesOf(Route route) {
        return route.isForOperators() ? memory.operatorBodies() : memory.bodies();
    }

    /**
     * Adds a route for GET and HEAD requests, and returns this table. The handler may block, but then occupies one of 16
     * threads, so use {@link #getAsync} to wait for an entity.
     */
    public Routes get(String path, Handler handler) {
        return addRoute("GET", path, Kind.BLOCKING, completed(handler), null);
    }

    /** Adds a route for GET and HEAD requests whose handler returns a stage, and returns this table. */
    public Routes getAsync(String path, AsyncHandler handler) {
        return addRoute("GET", path, Kind.ASYNC, handler, null);
    }

    /**
     * Adds a route for GET and HEAD requests that is served even while all handler threads are blocked, and returns
     * this table. This is meant for health checks and monitoring, so the route also accepts HTTP/1.0 requests without a
     * Host header.
     *
     * @param handler must not block
     */
    @Internal
    public Routes quick(String path, Handler handler) {
        return addRoute("GET", path, Kind.PROBE, completed(handler), null);
    }

    /**
     * Adds a route for POST requests, and returns this table. The handler may block, but then occupies one of 16 threads,
     * so use {@link #postAsync} to wait for an entity.
     */
    public Routes post(String path, Handler handler) {
        return addRoute("POST", path, Kind.BLOCKING, completed(handler), null);
    }

    /** Adds a route for POST requests whose handler returns a stage, and returns this table. */
    public Routes postAsync(String path, AsyncHandler handler) {
        return addRoute("POST", path, Kind.ASYNC, handler, null);
    }

    /**
     * Adds a route that serves a class path resource, and returns this table. The resource is read once, by this
     * method, and its media type is derived from its file extension. Its requests never wait for other handlers.
     *
     * @param classpathResource the resource name, without a leading slash
     * @throws IllegalArgumentException if the resource does not exist
     */
    public Routes resource(String path, String classpathResource) {
        byte[] content = readResource(classpathResource);
        String type = mediaTypeOf(classpathResource);
        WebResponse file = new WebResponse(200, type, content, Map.of("Cache-Control", "no-cache"));
        return addRoute("GET", path, Kind.FILE, completed(request -> file), null);
    }

    /**
     * Adds a route that streams a watch, the events of an entity or a topic to browsers, and returns this table. Call
     * it on the result of {@link #withAccessCheck}, {@link #withToken} or {@link #withPublicAccess}; otherwise the node
     * does not start.
     *
     * <pre>{@code
     * routes.withPublicAccess().events("/orders/{id}/status", request -> ServerSentEvents.of(
     *         node.entity(Order.class, request.parameter("id")).watch(new Order.GetStatus())));
     * }</pre>
     *
     * <p>An open stream occupies no thread. The subscription advances only as fast as the client reads, and is canceled
     * when the client has gone, or has accepted no data for five seconds. A client beyond the {@linkplain #limitStreams
     * limit} gets status 503, except for a browser's {@code EventSource}, which is instructed to retry. A client that
     * cannot set the {@code Last-Event-ID} header may send the query parameter {@code lastEventId} instead.
     */
    public Routes events(String path, EventsHandler handler) {
        StreamRoute.Source source = (request, isOnSocket, pool) -> {
            ServerSentEvents events = Objects.requireNonNull(handler.open(request), "the handler returned null");
            AccessCheck check = access.checkOf(request);
            StreamClient client = new StreamClient(
                    ((RequestHeaders) request.headers())::getOriginal,
                    name -> request.query(name).orElse(null));
            return client.open(
                    check == null ? events.withPublicAccess() : events.withPassedCheck(check), isOnSocket, pool);
        };
        return addStreamRoute(path, new StreamRoute(source, false, new AtomicLong()));
    }

    /**
     * Adds a route that serves server-sent events. Each client receives the supplier's value as an event named
     * {@code snapshot} when it connects, and again whenever the value changes. Its access must be declared as for
     * {@link #events(String, EventsHandler)}, and is checked every five seconds.
     *
     * @param snapshot supplies the current state and should return quickly. It is called on a background thread when a
     *     client connects, and polled five times per second while any client is connected.
     * @return the stream, on which further events can be published
     */
    public EventStream events(String path, Supplier<String> snapshot) {
        return events(path, snapshot, request -> () -> {});
    }

    /**
     * Adds a route like {@link #events(String, Supplier)}, with a callback for clients that connect and disconnect.
     *
     * @param onConnect called on a background thread when a client has connected; the returned resource is closed when
     *     the client disconnects
     * @return the stream, on which further events can be published
     */
    public EventStream events(String path, Supplier<String> snapshot, Function<WebRequest, AutoCloseable> onConnect) {
        EventStream stream = new EventStream(snapshot, onConnect);
        streams.add(stream);
        addStreamRoute(path, stream.toRoute());
        return stream;
    }

    /**
     * Sets how many event streams may be open on all routes together, and returns this table. The default is 10,000; a
     * node sets it to {@code muster.web-max-streams}.
     *
     * @throws IllegalArgumentException if the number is not positive
     */
    @Internal
    public Routes limitStreams(int max) {
        if (max < 1) {
            throw new IllegalArgumentException("the limit of open streams must be positive, was " + max);
        }
        streamLimit.setMax(max);
        return this;
    }

    /** Returns the number of open event streams on all routes. Thread safe. */
    @Internal
    public int openStreamCount() {
        return streamLimit.open();
    }

    /** Returns how many clients of event streams were disconnected because they stopped reading. Thread safe. */
    @Internal
    public long cutOffStreamCount() {
        return routes.stream()
                .map(Route::stream)
                .filter(Objects::nonNull)
                .mapToLong(stream -> stream.cutOff().get())
                .sum();
    }

    StreamLimit streamLimit() {
        return streamLimit;
    }

    /** The route's ordinary handler serves only HEAD requests. */
    private Routes addStreamRoute(String path, StreamRoute stream) {
        if (!access.isDeclared()) {
            risks.add(
                    Risk.unacceptable("the stream [" + path + "] has no access check, so it could outlast its client's"
                            + " access; add it with routes.withAccessCheck(request -> ...).events(...), or with"
                            + " routes.withPublicAccess().events(...) if everyone may receive it"));
        }
        return addRoute(
                "GET",
                path,
                Kind.STREAM,
                completed(request -> WebResponse.of(200, RetryStream.MEDIA_TYPE, "")),
                stream);
    }

    private static AsyncHandler completed(Handler handler) {
        return request -> CompletableFuture.completedFuture(handler.handle(request));
    }

    private Routes addRoute(String method, String path, Kind kind, AsyncHandler handler, @Nullable StreamRoute stream) {
        if (!path.startsWith("/")) {
            throw new IllegalArgumentException("path must start with '/', was " + path);
        }
        Route added = new Route(
                method,
                List.of(path.split("/", -1)),
                kind,
                handler,
                stream,
                securityPolicy,
                isForOperators,
                access.needsToken() ? token : null,
                access);
        if (!isForOperators) {
            findShadow(added)
                    .ifPresent(
                            earlier -> risks.add(
                                    new Risk(
                                            "hidden-routes",
                                            "the route [" + method + " " + path
                                                    + "] can never be reached, because the earlier route ["
                                                    + String.join("/", earlier.segments())
                                                    + "] would serve all its requests, without its checks; add it before that route, or give it another path")));
        }
        routes.add(added);
        return this;
    }

    /** A parameter of the later route matches only a parameter, because no literal segment is in braces. */
    private Optional<Route> findShadow(Route later) {
        return routes.stream()
                .filter(earlier -> earlier.method().equals(later.method())
                        && earlier.matchSegments(later.segments()).isPresent())
                .findFirst();
    }

    /** Returns the streams that {@link #events(String, Supplier)} has added to this table. */
    @Internal
    public List<EventStream> streams() {
        return List.copyOf(streams);
    }

    /** Finds the first route for the method and path. */
    Match match(String method, String rawPath) {
        String effectiveMethod = method.equals("HEAD") ? "GET" : method;
        // Decode after splitting, so that an escaped slash stays inside its segment.
        List<String> segments =
                Stream.of(rawPath.split("/", -1)).map(Routes::decodePath).toList();
        List<String> allowedMethods = new ArrayList<>();
        for (Route route : routes) {
            Optional<Map<String, String>> parameters = route.matchSegments(segments);
            if (parameters.isPresent()) {
                if (route.method.equals(effectiveMethod)) {
                    return new Match(route, parameters.get(), List.of());
                }
                allowedMethods.add(route.method);
            }
        }
        return new Match(null, Map.of(), allowedMethods);
    }

    /** Decodes a path or a segment; throws {@link IllegalArgumentException} if an escape is malformed or not UTF-8. */
    static String decodePath(String raw) {
        return Utf8.unescape(raw, "path");
    }

    private static byte[] readResource(String classpathResource) {
        ClassLoader context = Thread.currentThread().getContextClassLoader();
        ClassLoader loader = context == null ? Routes.class.getClassLoader() : context;
        try (InputStream in = loader.getResourceAsStream(classpathResource)) {
            if (in == null) {
                throw new IllegalArgumentException("no resource " + classpathResource + " on the class path");
            }
            return in.readAllBytes();
        } catch (IOException e) {
            throw new UncheckedIOException("cannot read the resource " + classpathResource, e);
        }
    }

    private static String mediaTypeOf(String name) {
        String extension = name.substring(name.lastIndexOf('.') + 1);
        return switch (extension) {
            case "html" -> "text/html; charset=utf-8";
            case "css" -> "text/css; charset=utf-8";
            case "js", "mjs" -> "text/javascript; charset=utf-8";
            case "json" -> "application/json";
            case "svg" -> "image/svg+xml";
            case "png" -> "image/png";
            case "txt" -> "text/plain; charset=utf-8";
            default -> "application/octet-stream";
        };
    }

    /**
     * The result of a lookup. If no route matches, {@code route} is null and {@code allowedMethods} lists the methods
     * that the path does support.
     */
    record Match(@Nullable Route route, Map<String, String> parameters, List<String> allowedMethods) {}

    /** Decides on which threads a route's handler runs. */
    enum Kind {
        BLOCKING,
        ASYNC,
        /** For health checks and monitoring, as opposed to browsers. Its handler never blocks. */
        PROBE,
        FILE,
        STREAM
    }

    /** One entry of the table. {@code securityPolicy} and {@code token} are null unless the route has its own. */
    record Route(
            String method,
            List<String> segments,
            Kind kind,
            AsyncHandler handler,
            @Nullable StreamRoute stream,
            @Nullable String securityPolicy,
            boolean isForOperators,
            @Nullable WebToken token,
            RouteAccess access) {
        boolean isProbe() {
            return kind == Kind.PROBE;
        }

        /** A response's own header takes precedence. */
        WebResponse withPolicy(WebResponse response) {
            return securityPolicy == null || response.headers().containsKey(POLICY_HEADER)
                    ? response
                    : response.with(POLICY_HEADER, securityPolicy);
        }

        Optional<Map<String, String>> matchSegments(List<String> requestSegments) {
            if (requestSegments.size() != segments.size()) {
                return Optional.empty();
            }
            Map<String, String> found = new TreeMap<>();
            for (int i = 0; i < requestSegments.size(); i++) {
                String pattern = segments.get(i);
                if (pattern.startsWith("{")
                        && pattern.endsWith("}")
                        && !requestSegments.get(i).isEmpty()) {
                    found.put(pattern.substring(1, pattern.length() - 1), requestSegments.get(i));
                } else if (!pattern.equals(requestSegments.get(i))) {
                    return Optional.empty();
                }
            }
            return Optional.of(found);
        }
    }
}
