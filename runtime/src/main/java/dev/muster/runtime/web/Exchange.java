package dev.muster.runtime.web;

import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.util.Map;
import java.util.Optional;

/** One request as some web server has received it, and the way to its answer. Every method may block. */
public interface Exchange {
    /** The length of an answer that goes on until it is closed. */
    long STREAM = -1;

    /** The method, in upper case. */
    String method();

    /** The path with its percent escapes, without the prefix under which the server has put the pages. */
    String rawPath();

    /** What stands behind the {@code ?}, with its percent escapes; empty if nothing does. */
    String rawQuery();

    /** The first value of a header of the request. */
    Optional<String> header(String name);

    /** The body of the request. */
    InputStream body() throws IOException;

    /**
     * Sends status and headers; called once.
     *
     * @param bodyBytes the length of the body, or {@link #STREAM}
     * @return where the body is written, perhaps by another thread; it is closed when the answer is whole
     */
    OutputStream respond(int status, Map<String, String> headers, long bodyBytes) throws IOException;
}
