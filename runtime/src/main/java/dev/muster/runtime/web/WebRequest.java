package dev.muster.runtime.web;

import dev.muster.runtime.http.Utf8;
import dev.muster.sharding.Entity;
import dev.muster.sharding.EntityRef;
import dev.muster.sharding.OnceRef;
import dev.muster.sharding.bridge.OutsideCalls;
import java.util.Collections;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/**
 * An HTTP request, completely read and decoded, as a {@link Handler} receives it.
 *
 * @param method the HTTP method, in upper case
 * @param path the percent-decoded path
 * @param parameters the values of the route's {@code {name}} segments, by name
 * @param query the decoded query parameters; if a name is repeated, the last value wins
 * @param body the body as UTF-8 text of at most {@link WebServer#MAX_BODY_BYTES} bytes; empty if the request has none
 * @param headers the first value of each request header, by its name in any case
 */
public record WebRequest(
        String method,
        String path,
        Map<String, String> parameters,
        Map<String, String> query,
        String body,
        Map<String, String> headers) {
    /** Creates a request with unmodifiable copies of the maps. */
    public WebRequest {
        parameters = sortedCopy(parameters);
        query = sortedCopy(query);
        headers = new RequestHeaders(headers);
    }

    /** An open stream keeps its request, so the usual sizes get a map that is small. */
    private static Map<String, String> sortedCopy(Map<String, String> values) {
        TreeMap<String, String> sorted = new TreeMap<>(values);
        return switch (sorted.size()) {
            case 0 -> Collections.emptyMap();
            case 1 ->
                Collections.singletonMap(sorted.firstKey(), sorted.firstEntry().getValue());
            default -> Collections.unmodifiableMap(sorted);
        };
    }

    /** Creates a request without headers. */
    public WebRequest(
            String method, String path, Map<String, String> parameters, Map<String, String> query, String body) {
        this(method, path, parameters, query, body, Map.of());
    }

    /** Returns the first value of a header, or an empty value if the request does not have it. */
    public Optional<String> header(String name) {
        return Optional.ofNullable(headers.get(name));
    }

    /**
     * Returns a reference through which a request takes effect once, even if the browser or a proxy repeats this HTTP
     * request. It reads the header {@code Idempotency-Key}, which {@code call} of {@code muster-events.js} sends, and the
     * time of the first attempt as the HTTP API does. The key belongs to the contents and the context of its first
     * request, so put the user into the {@linkplain EntityRef#withContext context}.
     *
     * <p>{@code call} retries a failure only if the handler has called this method. Reading the header does not count.
     *
     * @throws HttpProblem with status 400 if the request has no valid key
     * @throws IllegalStateException if the entity type stores nothing
     */
    public <E extends Entity<E>> OnceRef<E> once(EntityRef<E> entity) {
        RequestHeaders keyed = (RequestHeaders) headers;
        OnceRef<E> reference = OutsideCalls.once(entity, keyed.requireKey(), null);
        keyed.setProtectedByKey(true);
        return reference;
    }

    /** Omits the headers, because they may contain credentials. */
    @Override
    public final String toString() {
        return "WebRequest[method=" + method + ", path=" + path + ", parameters=" + parameters + ", query=" + query
                + ", body=" + body + "]";
    }

    /**
     * Returns the value of the path segment {@code {name}} of the route. For a query parameter, use
     * {@link #query(String)}.
     *
     * @throws IllegalStateException if the route has no such segment
     */
    public String parameter(String name) {
        String value = parameters.get(name);
        if (value == null) {
            throw new IllegalStateException("the route of " + path + " has no segment {" + name
                    + "}; to read a query parameter, use query(\"" + name + "\")");
        }
        return value;
    }

    /** Returns the value of a query parameter, or an empty value if the request does not have it. */
    public Optional<String> query(String name) {
        return Optional.ofNullable(query.get(name));
    }

    /** Reads {@code a=1&b=2}; throws {@link IllegalArgumentException} if an escape is malformed or not UTF-8. */
    static Map<String, String> parseQuery(String rawQuery) {
        Map<String, String> values = new TreeMap<>();
        for (String pair : rawQuery.split("&", -1)) {
            if (!pair.isEmpty()) {
                int equals = pair.indexOf('=');
                String name = equals < 0 ? pair : pair.substring(0, equals);
                String value = equals < 0 ? "" : pair.substring(equals + 1);
                values.put(decodeQueryComponent(name), decodeQueryComponent(value));
            }
        }
        return values;
    }

    private static String decodeQueryComponent(String text) {
        return Utf8.unescape(text.replace('+', ' '), "query");
    }
}
