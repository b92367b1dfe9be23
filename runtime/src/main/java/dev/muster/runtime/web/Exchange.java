package dev.muster.runtime.web;

import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/**
 * An HTTP request and the means to respond to it, independent of any web server. Implement this interface as an adapter
 * for your own server, and pass it to {@link Pages#serve}. Every method may block.
 */
public interface Exchange {
    /** The body length to pass to {@link #respond} for a streaming response, which lasts until its stream is closed. */
    long STREAM = -1;

    /** Returns the HTTP method in upper case. */
    String method();

    /**
     * Returns the request path, still percent-encoded, without any prefix under which the server has mounted the
     * routes.
     */
    String rawPath();

    /** Returns the query string, still percent-encoded and without the {@code ?}; empty if there is none. */
    String rawQuery();

    /** Returns the first value of a request header, or an empty value if the header is absent. */
    Optional<String> header(String name);

    /**
     * Returns the names of the request headers that handlers can read. By default, these are {@code Authorization},
     * {@code Cookie}, {@code Idempotency-Age-Ms}, {@code Idempotency-First-Tried}, {@code Idempotency-Key},
     * {@code Last-Event-ID} and {@code User-Agent}.
     */
    default Set<String> headerNames() {
        return Set.of(
                "Authorization",
                "Cookie",
                "Idempotency-Age-Ms",
                "Idempotency-First-Tried",
                "Idempotency-Key",
                "Last-Event-ID",
                "User-Agent");
    }

    /** Returns the stream from which to read the request body. */
    InputStream body() throws IOException;

    /**
     * Sends the status and the headers. Muster calls this method once per request, possibly from another thread.
     *
     * @param bodyBytes the length of the body, or {@link #STREAM}
     * @return the stream for the response body; Muster may write to it from another thread, and closes it when the
     *     response is complete
     */
    OutputStream respond(int status, Map<String, String> headers, long bodyBytes) throws IOException;
}
