package dev.muster.spring.web;

import dev.muster.runtime.web.Exchange;
import jakarta.servlet.http.HttpServletRequest;
import jakarta.servlet.http.HttpServletResponse;
import java.io.FilterOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;

/** Adapts a servlet request and response to the {@code Exchange} interface that the node's endpoints use. */
record ServletExchange(HttpServletRequest request, HttpServletResponse response, String rawPath) implements Exchange {
    @Override
    public String method() {
        return request.getMethod();
    }

    @Override
    public String rawQuery() {
        return Objects.requireNonNullElse(request.getQueryString(), "");
    }

    @Override
    public Optional<String> header(String name) {
        return Optional.ofNullable(request.getHeader(name));
    }

    @Override
    public InputStream body() throws IOException {
        return request.getInputStream();
    }

    @Override
    public OutputStream respond(int status, Map<String, String> headers, long bodyBytes) throws IOException {
        response.setStatus(status);
        headers.forEach(response::setHeader);
        if (bodyBytes == STREAM) {
            return new NonClosingOutputStream(response.getOutputStream());
        }
        response.setContentLengthLong(bodyBytes);
        return response.getOutputStream();
    }

    /**
     * Ignores {@code close()}. The thread that writes an event stream is stopped by an interrupt, and would break the
     * connection if it then closed the stream. The container's thread completes the response instead.
     */
    private static final class NonClosingOutputStream extends FilterOutputStream {
        NonClosingOutputStream(OutputStream body) {
            super(body);
        }

        @Override
        public void write(byte[] bytes, int offset, int length) throws IOException {
            out.write(bytes, offset, length);
        }

        @Override
        public void close() {}
    }
}
