package dev.muster.spring.sse;

import static java.util.Objects.requireNonNull;

import dev.muster.runtime.http.EventSink;
import dev.muster.runtime.web.EventWriter;
import dev.muster.runtime.web.ServerSentEvent;
import dev.muster.runtime.web.ServerSentEvents;
import dev.muster.runtime.web.StreamClient;
import jakarta.servlet.ServletOutputStream;
import jakarta.servlet.WriteListener;
import jakarta.servlet.http.HttpServletRequest;
import jakarta.servlet.http.HttpServletResponse;
import java.io.IOException;
import java.util.List;
import java.util.concurrent.Flow;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;
import org.springframework.core.MethodParameter;
import org.springframework.http.MediaType;
import org.springframework.http.ResponseEntity;
import org.springframework.web.context.request.NativeWebRequest;
import org.springframework.web.context.request.async.DeferredResult;
import org.springframework.web.context.request.async.WebAsyncUtils;
import org.springframework.web.filter.ShallowEtagHeaderFilter;
import org.springframework.web.method.support.AsyncHandlerMethodReturnValueHandler;
import org.springframework.web.method.support.HandlerMethodReturnValueHandler;
import org.springframework.web.method.support.ModelAndViewContainer;
import org.springframework.web.servlet.config.annotation.WebMvcConfigurer;

/**
 * Writes {@link ServerSentEvents} for Spring MVC. It uses the servlet API's non-blocking output, because Spring's
 * {@code SseEmitter} blocks a thread for as long as a client does not read.
 *
 * <p>Spring consults asynchronous handlers before the one for {@code @ResponseBody}, which would write JSON.
 */
public final class ServletEventsHandler implements AsyncHandlerMethodReturnValueHandler, WebMvcConfigurer {
    private static final long NO_TIMEOUT = -1;

    private final ClientStreams streams;

    ServletEventsHandler(ClientStreams streams) {
        this.streams = streams;
    }

    @Override
    public void addReturnValueHandlers(List<HandlerMethodReturnValueHandler> handlers) {
        handlers.add(this);
    }

    @Override
    public boolean isAsyncReturnValue(@Nullable Object value, MethodParameter type) {
        return bodyOf(value) instanceof ServerSentEvents;
    }

    /** Other response entities do not get here, because Spring's own handler for them comes first. */
    @Override
    public boolean supportsReturnType(MethodParameter type) {
        return ServerSentEvents.class.isAssignableFrom(type.getParameterType())
                || ResponseEntity.class.isAssignableFrom(type.getParameterType());
    }

    @Override
    public void handleReturnValue(
            @Nullable Object value, MethodParameter type, ModelAndViewContainer container, NativeWebRequest webRequest)
            throws Exception {
        container.setRequestHandled(true);
        if (!(bodyOf(value) instanceof ServerSentEvents source)) {
            return;
        }
        HttpServletResponse response = requireNonNull(webRequest.getNativeResponse(HttpServletResponse.class));
        ClientStreams.HEADERS.forEach(response::setHeader);
        if (value instanceof ResponseEntity<?> entity) {
            response.setStatus(entity.getStatusCode().value());
            entity.getHeaders().forEach((name, values) -> values.forEach(each -> response.addHeader(name, each)));
        }
        send(source, webRequest, container);
    }

    /**
     * Streams events as the body of a response whose status and headers are set. When the stream ends, the request is
     * dispatched again with a null result.
     *
     * @param processingContext what Spring keeps for that dispatch
     */
    public void send(ServerSentEvents source, NativeWebRequest webRequest, Object... processingContext)
            throws Exception {
        HttpServletRequest request = requireNonNull(webRequest.getNativeRequest(HttpServletRequest.class));
        HttpServletResponse response = requireNonNull(webRequest.getNativeResponse(HttpServletResponse.class));
        Flow.Publisher<ServerSentEvent> events = streams.open(
                source, new StreamClient(request::getHeader, request::getParameter), ServletSessions.checkOf(request));

        response.setContentType(MediaType.TEXT_EVENT_STREAM_VALUE);
        response.setCharacterEncoding("UTF-8");
        if (request.getMethod().equals("HEAD")) {
            return;
        }
        ShallowEtagHeaderFilter.disableContentCaching(request);
        SessionCopyFilter.markAsStream(request);
        ServletConnection connection = new ServletConnection(response.getOutputStream(), events);
        WebAsyncUtils.getAsyncManager(webRequest).startDeferredResultProcessing(connection.result, processingContext);
        // Commit on this thread, so that filters that add headers, like Spring Security's, do not race with an event.
        response.flushBuffer();
        connection.listen();
    }

    private static @Nullable Object bodyOf(@Nullable Object value) {
        return value instanceof ResponseEntity<?> entity ? entity.getBody() : value;
    }

    private final class ServletConnection implements EventSink, WriteListener {
        /** Setting the result ends the request in Spring's usual way, so interceptors release their resources. */
        private final DeferredResult<@Nullable Object> result = new DeferredResult<>(NO_TIMEOUT);

        private final ServletOutputStream out;
        private final Flow.Publisher<ServerSentEvent> events;
        private final EventWriter stream;
        private final AtomicBoolean isStarted = new AtomicBoolean();
        private boolean needsFlush;

        ServletConnection(ServletOutputStream out, Flow.Publisher<ServerSentEvent> events) {
            this.out = out;
            this.events = events;
            this.stream = streams.create(this);
            result.onError(this::onError);
            result.onCompletion(stream::onDisconnected);
        }

        void listen() {
            try {
                out.setWriteListener(this);
            } catch (UnsupportedOperationException mockMvc) {
                // MockMvc has no listeners, and its output is always ready.
                onWritePossible();
            }
        }

        @Override
        public void onWritePossible() {
            if (isStarted.compareAndSet(false, true)) {
                stream.start(events);
            }
            stream.drain();
        }

        /** A client that leaves is the normal end of a stream, so the application's error handlers do not see it. */
        @Override
        public void onError(Throwable failure) {
            stream.onDisconnected();
            result.setResult(null);
        }

        @Override
        public boolean isReady() throws IOException {
            if (!out.isReady()) {
                return false;
            }
            if (!needsFlush) {
                return true;
            }
            needsFlush = false;
            out.flush();
            return out.isReady();
        }

        @Override
        public void write(byte[] bytes, int offset, int length) throws IOException {
            needsFlush = true;
            out.write(bytes, offset, length);
        }

        @Override
        public boolean canDropClient() {
            return false;
        }

        @Override
        public void end(Ending ending) {
            result.setResult(null);
        }
    }
}
