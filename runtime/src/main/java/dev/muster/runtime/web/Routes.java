package dev.muster.runtime.web;

import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * What a web server answers to. Filled before the server starts, by one thread; the first route that matches wins.
 *
 * <p>A path is literal but for segments like {@code {id}}, which match any one segment that is not empty.
 */
public final class Routes {
    private final List<Route> routes;
    private final List<EventStream> streams;
    private final WebToken token;
    private final boolean needsToken;

    /** No routes yet, and no token. */
    public Routes() {
        this(WebToken.NONE);
    }

    Routes(WebToken token) {
        this(new ArrayList<>(), new ArrayList<>(), token, false);
    }

    private Routes(List<Route> routes, List<EventStream> streams, WebToken token, boolean needsToken) {
        this.routes = routes;
        this.streams = streams;
        this.token = token;
        this.needsToken = needsToken;
    }

    /**
     * The same routes; but what is added through the result answers only to requests with the token of {@code muster.web-token-file}, sent as
     * {@code Authorization: Bearer TOKEN}. Others get 401, or 403 if the node has no token.
     */
    public Routes withToken() {
        return new Routes(routes, streams, token, true);
    }

    /** Answers GET and HEAD on {@code path}. */
    public Routes get(String path, Handler handler) {
        return addRoute("GET", path, handler, null, false);
    }

    /**
     * Answers GET and HEAD on {@code path}, however many other handlers block: for whoever watches the node, also by HTTP/1.0 without a Host.
     *
     * @param handler must not wait for anything
     */
    public Routes quick(String path, Handler handler) {
        return addRoute("GET", path, handler, null, true);
    }

    /** Answers POST on {@code path}. */
    public Routes post(String path, Handler handler) {
        return addRoute("POST", path, handler, null, false);
    }

    /**
     * Serves a file of the class path on {@code path}; its media type follows from its name.
     *
     * @throws IllegalArgumentException if there is no such file
     */
    public Routes resource(String path, String classpathResource) {
        byte[] content = readResource(classpathResource);
        String type = mediaTypeOf(classpathResource);
        return get(path, request -> new WebResponse(200, type, content, Map.of("Cache-Control", "no-cache")));
    }

    /**
     * Serves server-sent events on {@code path}. A client gets {@code snapshot} as the event {@code snapshot} at once, and
     * again whenever it has changed; it is asked for at most five times a second, and only while someone listens.
     *
     * @param snapshot called on the stream's own thread; must be quick
     * @return the stream, to publish further events on
     */
    public EventStream events(String path, Supplier<String> snapshot) {
        return events(path, snapshot, request -> () -> {});
    }

    /**
     * Serves server-sent events as {@link #events(String, Supplier)} does, and tells when a client comes and goes.
     *
     * @param onConnect called when a client has connected, on its own thread; what it returns is closed when the client is gone
     */
    public EventStream events(String path, Supplier<String> snapshot, Function<WebRequest, AutoCloseable> onConnect) {
        EventStream stream = new EventStream(snapshot, onConnect);
        streams.add(stream);
        addRoute("GET", path, request -> WebResponse.of(200, EventStream.MEDIA_TYPE, ""), stream, true);
        return stream;
    }

    private Routes addRoute(
            String method, String path, Handler handler, @Nullable EventStream stream, boolean isQuick) {
        if (!path.startsWith("/")) {
            throw new IllegalArgumentException("path must start with '/', was " + path);
        }
        routes.add(
                new Route(method, List.of(path.split("/", -1)), handler, stream, isQuick, needsToken ? token : null));
        return this;
    }

    /** The event streams among the routes. */
    public List<EventStream> streams() {
        return List.copyOf(streams);
    }

    /** The first route for the path and method; if only other methods fit, they are in {@code allowed}. */
    Match match(String method, String rawPath) {
        String effectiveMethod = method.equals("HEAD") ? "GET" : method;
        // Decoded only after the split, so that an escaped slash stays inside its segment.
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

    /** What the path led to. */
    record Match(@Nullable Route route, Map<String, String> parameters, List<String> allowedMethods) {}

    /** One path with its method; {@code isQuick} if its handler never waits, and a {@code token} if it needs one. */
    record Route(
            String method,
            List<String> segments,
            Handler handler,
            @Nullable EventStream stream,
            boolean isQuick,
            @Nullable WebToken token) {
        /** Whether it is for those who watch the node, and not for browsers. */
        boolean isProbe() {
            return isQuick && stream == null;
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
