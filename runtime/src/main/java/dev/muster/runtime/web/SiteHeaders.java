package dev.muster.runtime.web;

import dev.muster.membership.address.HostName;
import dev.muster.runtime.http.RequestHead;
import dev.muster.runtime.http.Response;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Gives every response of a node's routes its headers, and decides which pages may send requests.
 *
 * @param names the host names whose pages may send requests, besides those of the host itself
 */
record SiteHeaders(String contentSecurityPolicy, List<HostName> names) {
    boolean isFromAllowedOrigin(RequestHead request) {
        return hostOf(request).isEmpty() || isOriginAllowed(request) || isSameOriginWithoutReferrer(request);
    }

    /** Returns the response to send; {@code request} is null if it could not be read. */
    Response finish(WebResponse response, @Nullable RequestHead request) {
        Map<String, String> headers = commonHeaders(request);
        headers.putAll(response.headers());
        if (request != null
                && RetryStream.replaces(
                        response.status(),
                        request.method(),
                        request.header("Accept").orElse(null))) {
            headers.put("Content-Type", RetryStream.MEDIA_TYPE);
            return new Response(200, headers, RetryStream.body(new String(response.body(), StandardCharsets.UTF_8)));
        }
        headers.put("Content-Type", response.contentType());
        return new Response(response.status(), headers, response.body());
    }

    Map<String, String> forStream(RequestHead request) {
        Map<String, String> headers = commonHeaders(request);
        headers.put("Content-Type", RetryStream.MEDIA_TYPE);
        headers.put("X-Accel-Buffering", "no"); // Otherwise nginx holds events back until its buffer is full.
        return headers;
    }

    private Map<String, String> commonHeaders(@Nullable RequestHead request) {
        Map<String, String> headers = new TreeMap<>(String.CASE_INSENSITIVE_ORDER);
        headers.put("Content-Security-Policy", contentSecurityPolicy);
        headers.put("X-Content-Type-Options", "nosniff");
        // With no-referrer, browsers would post the forms of our own pages with "Origin: null".
        headers.put("Referrer-Policy", "same-origin");
        headers.put("Cache-Control", "no-store");
        // Lets ctl distinguish a node from a gateway.
        headers.put("Muster-Response", "1");
        if (request != null && isOriginAllowed(request)) {
            request.header("Origin").ifPresent(origin -> {
                headers.put("Access-Control-Allow-Origin", origin);
                headers.put("Vary", "Origin");
            });
        }
        return headers;
    }

    private boolean isOriginAllowed(RequestHead request) {
        return hostOf(request)
                .filter(host -> HostPolicy.allowsOrigin(request.header("Origin").orElse(null), host, names))
                .isPresent();
    }

    private static Optional<String> hostOf(RequestHead request) {
        return request.header("Host").filter(name -> !name.isBlank());
    }

    /** A page or proxy that sets no-referrer hides the origin. Only the browser itself can set Sec-Fetch-Site. */
    private static boolean isSameOriginWithoutReferrer(RequestHead request) {
        return request.header("Origin").orElse("").equals("null")
                && request.header("Sec-Fetch-Site").orElse("").equals("same-origin");
    }
}
