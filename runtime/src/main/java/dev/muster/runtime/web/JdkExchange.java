package dev.muster.runtime.web;

import com.sun.net.httpserver.HttpExchange;
import java.io.FilterOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;

/** A request to the JDK's server. */
record JdkExchange(HttpExchange exchange) implements Exchange {
    @Override
    public String method() {
        return exchange.getRequestMethod();
    }

    @Override
    public String rawPath() {
        return Objects.requireNonNullElse(exchange.getRequestURI().getRawPath(), "");
    }

    @Override
    public String rawQuery() {
        return Objects.requireNonNullElse(exchange.getRequestURI().getRawQuery(), "");
    }

    @Override
    public Optional<String> header(String name) {
        return Optional.ofNullable(exchange.getRequestHeaders().getFirst(name));
    }

    @Override
    public InputStream body() {
        return exchange.getRequestBody();
    }

    @Override
    public OutputStream respond(int status, Map<String, String> headers, long bodyBytes) throws IOException {
        headers.forEach(exchange.getResponseHeaders()::set);
        // The JDK has it the other way round: 0 is a stream, and -1 no body.
        exchange.sendResponseHeaders(status, bodyBytes == STREAM ? 0 : bodyBytes == 0 ? -1 : bodyBytes);
        return new FilterOutputStream(exchange.getResponseBody()) {
            @Override
            public void write(byte[] bytes, int offset, int length) throws IOException {
                out.write(bytes, offset, length);
            }

            @Override
            public void close() {
                exchange.close();
            }
        };
    }
}
