package dev.muster.runtime.web;

import com.sun.net.httpserver.HttpExchange;
import java.io.FilterOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.InetAddress;
import java.nio.charset.StandardCharsets;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** Adapts a request of the JDK's HTTP server to {@link Exchange}. */
final class JdkExchange implements Exchange {
    /**
     * The JDK writes the head and the body of a response separately. Without TCP_NODELAY, the body then waits about 40
     * ms for a delayed acknowledgment, unless the connection is closed behind it. The only switch for TCP_NODELAY is
     * this JVM-wide property, so setting it is left to the application.
     */
    private static final boolean HAS_NO_DELAY = Boolean.getBoolean("sun.net.httpserver.nodelay");

    private final HttpExchange exchange;

    /** The server's task that reads a request from this connection. */
    private final Runnable readTask;

    private volatile boolean isComplete;

    JdkExchange(HttpExchange exchange, Runnable readTask) {
        this.exchange = exchange;
        this.readTask = readTask;
    }

    /**
     * Ends the exchange, and drops its connection unless the whole response was sent. Call this once, from any thread.
     *
     * <p>The JDK's server forgets a broken connection only if its task for reading a request fails. After
     * {@link HttpExchange#close} alone, it keeps the connection's buffers forever. This method therefore runs that task
     * again on an interrupted thread, where its first read closes the channel and fails.
     */
    void finish() {
        if (isComplete) {
            return;
        }
        boolean wasInterrupted = Thread.interrupted();
        Thread.currentThread().interrupt();
        try {
            readTask.run();
        } finally {
            if (!wasInterrupted) {
                Thread.interrupted();
            }
        }
    }

    InetAddress remoteAddress() {
        return exchange.getRemoteAddress().getAddress();
    }

    @Override
    public String method() {
        return exchange.getRequestMethod();
    }

    @Override
    public String rawPath() {
        return escapeRawBytes(exchange.getRequestURI().getRawPath());
    }

    @Override
    public String rawQuery() {
        return escapeRawBytes(exchange.getRequestURI().getRawQuery());
    }

    @Override
    public Optional<String> header(String name) {
        return Optional.ofNullable(exchange.getRequestHeaders().getFirst(name));
    }

    @Override
    public Set<String> headerNames() {
        return exchange.getRequestHeaders().keySet();
    }

    @Override
    public InputStream body() {
        return exchange.getRequestBody();
    }

    @Override
    public OutputStream respond(int status, Map<String, String> headers, long bodyBytes) throws IOException {
        headers.forEach(exchange.getResponseHeaders()::set);
        // After a stream, a new connection lets a load balancer choose another node.
        if (bodyBytes == STREAM || (bodyBytes > 0 && !HAS_NO_DELAY)) {
            exchange.getResponseHeaders().set("Connection", "close");
        }
        // The JDK uses the opposite convention: 0 means a stream, and -1 means no body.
        exchange.sendResponseHeaders(status, bodyBytes == STREAM ? 0 : bodyBytes == 0 ? -1 : bodyBytes);
        return new FilterOutputStream(exchange.getResponseBody()) {
            private boolean hasFailed;
            private boolean isClosed;

            @Override
            public void write(int next) throws IOException {
                write(new byte[] {(byte) next}, 0, 1);
            }

            @Override
            public void write(byte[] bytes, int offset, int length) throws IOException {
                try {
                    out.write(bytes, offset, length);
                } catch (IOException e) {
                    hasFailed = true;
                    throw e;
                }
            }

            @Override
            public void flush() throws IOException {
                try {
                    out.flush();
                } catch (IOException e) {
                    hasFailed = true;
                    throw e;
                }
            }

            @Override
            public void close() throws IOException {
                if (isClosed) {
                    return;
                }
                isClosed = true;
                try {
                    if (bodyBytes != 0) {
                        out.flush(); // HttpExchange.close would hide a failure.
                    }
                } finally {
                    exchange.close();
                }
                isComplete = !hasFailed && !Thread.currentThread().isInterrupted();
            }
        };
    }

    /** The JDK reads the request line as Latin-1, but clients such as curl send unescaped UTF-8. */
    private static String escapeRawBytes(@Nullable String raw) {
        return raw == null ? "" : Utf8.escapeNonAscii(raw.getBytes(StandardCharsets.ISO_8859_1));
    }
}
