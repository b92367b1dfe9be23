package dev.muster.spring.web;

import dev.muster.runtime.web.Exchange;
import dev.muster.runtime.web.Pages;
import jakarta.servlet.AsyncContext;
import jakarta.servlet.AsyncEvent;
import jakarta.servlet.AsyncListener;
import jakarta.servlet.http.HttpServletRequest;
import jakarta.servlet.http.HttpServletResponse;
import java.io.FilterOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.util.Collections;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;

/** Adapts a servlet request and response to the {@code Exchange} interface that the node's endpoints use. */
final class ServletExchange implements Exchange {
    private final HttpServletRequest request;
    private final HttpServletResponse response;
    private final String rawPath;
    private final CompletableFuture<Void> streamStarted = new CompletableFuture<>();

    /** Whether the response is back with the container, which may reuse it for another request. */
    private final AtomicBoolean isReleased = new AtomicBoolean();

    ServletExchange(HttpServletRequest request, HttpServletResponse response, String rawPath) {
        this.request = request;
        this.response = response;
        this.rawPath = rawPath;
    }

    HttpServletRequest request() {
        return request;
    }

    /**
     * Serves the request. An event stream continues asynchronously, so that it does not hold the container's thread.
     */
    void serve(Pages pages) throws IOException {
        if (!request.isAsyncSupported()) {
            pages.serve(this);
            return;
        }
        CompletableFuture<Void> ended = pages.serveAsync(this).toCompletableFuture();
        // Filters may set headers on their way out, which must not race with the thread that sends them.
        CompletableFuture.anyOf(ended, streamStarted).join();
        if (!ended.isDone()) {
            AsyncContext context = request.startAsync();
            context.setTimeout(0);
            context.addListener(new ReleaseListener());
            Object unused = ended.whenComplete((done, failure) -> release(context));
        }
    }

    private void release(AsyncContext context) {
        if (!isReleased.getAndSet(true)) {
            context.complete();
        }
    }

    @Override
    public String method() {
        return request.getMethod();
    }

    @Override
    public String rawPath() {
        return rawPath;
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
    public Set<String> headerNames() {
        return Set.copyOf(Collections.list(request.getHeaderNames()));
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
            OutputStream body = new StreamBody(response.getOutputStream());
            response.flushBuffer();
            streamStarted.complete(null);
            return body;
        }
        response.setContentLengthLong(bodyBytes);
        return response.getOutputStream();
    }

    /** Completes a broken stream, which the container would otherwise dispatch to its error page. */
    private final class ReleaseListener implements AsyncListener {
        @Override
        public void onComplete(AsyncEvent event) {
            isReleased.set(true);
        }

        @Override
        public void onTimeout(AsyncEvent event) {
            release(event.getAsyncContext());
        }

        @Override
        public void onError(AsyncEvent event) {
            release(event.getAsyncContext());
        }

        @Override
        public void onStartAsync(AsyncEvent event) {}
    }

    /**
     * Ignores {@code close()}. The thread that writes an event stream may have been interrupted, and would break the
     * connection if it then closed the stream. The container completes the response instead.
     */
    private final class StreamBody extends FilterOutputStream {
        StreamBody(OutputStream body) {
            super(body);
        }

        @Override
        public void write(byte[] bytes, int offset, int length) throws IOException {
            requireOpen();
            out.write(bytes, offset, length);
        }

        @Override
        public void flush() throws IOException {
            requireOpen();
            out.flush();
        }

        private void requireOpen() throws IOException {
            if (isReleased.get()) {
                throw new IOException("the container has ended the response");
            }
        }

        @Override
        public void close() {}
    }
}
