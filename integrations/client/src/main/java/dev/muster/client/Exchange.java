package dev.muster.client;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Flow;
import java.util.concurrent.Future;
import org.jspecify.annotations.Nullable;

/** One HTTP request, whose response is limited in size and which can be aborted at any point. Thread safe. */
final class Exchange {
    /** Problem documents and the error pages of proxies may have at most this size. */
    private static final int MAX_ERROR_BYTES = 128 << 10;

    private final int maxBytes;
    private final @Nullable StreamReader streamReader;
    private final CompletableFuture<Response> response = new CompletableFuture<>();

    /** Consumes the body of a {@code text/event-stream} response as it arrives. */
    interface StreamReader {
        void read(ByteBuffer chunk) throws IOException;
    }

    /** A response, whose body is empty if it was passed to a {@link StreamReader}. */
    @SuppressWarnings("ArrayRecordComponent") // Responses are never compared.
    record Response(int status, String mediaType, ResponseOrigin origin, byte[] body) {
        boolean isJson() {
            return status == 200 && mediaType.equals("application/json");
        }

        boolean isEventStream() {
            return status == 200 && mediaType.equals("text/event-stream");
        }
    }

    /** Indicates that a reply or an event exceeds the limit. */
    static final class TooLargeException extends IOException {
        private static final long serialVersionUID = 1L;

        TooLargeException(int maxBytes) {
            super("the reply has more than " + maxBytes + " bytes; see maxResponseBytes(...)");
        }
    }

    Exchange(int maxBytes, @Nullable StreamReader streamReader) {
        this.maxBytes = maxBytes;
        this.streamReader = streamReader;
    }

    /** Returns a stage that completes when the response has ended. */
    CompletionStage<Response> response() {
        return response;
    }

    void send(HttpClient http, HttpRequest request) {
        // After a redirect, even a node's response is about another request than the one that may have run.
        boolean mayBeRedirected = streamReader == null && http.followRedirects() != HttpClient.Redirect.NEVER;
        CompletableFuture<Response> received = mayBeRedirected ? new CompletableFuture<>() : response;
        whenAborted(() -> received.cancel(false));
        CompletableFuture<HttpResponse<Response>> sending;
        try {
            sending = http.sendAsync(request, info -> new BodyReader(info, received));
        } catch (RuntimeException e) {
            abort(e);
            return;
        }
        Future<?> unused = sending.whenComplete((last, failure) -> {
            if (failure != null) {
                abort(
                        failure instanceof CompletionException && failure.getCause() != null
                                ? failure.getCause()
                                : failure);
            } else if (mayBeRedirected && last.previousResponse().isPresent()) {
                abort(new IOException("the request was redirected"));
            } else {
                response.complete(last.body());
            }
        });
        whenAborted(() -> sending.cancel(true));
    }

    /** Fails the response and closes the connection, unless the response has already ended. */
    void abort(Throwable cause) {
        response.completeExceptionally(cause);
    }

    private void whenAborted(Runnable action) {
        Future<?> unused = response.whenComplete((ignored, failure) -> {
            if (failure != null) {
                action.run();
            }
        });
    }

    /** Completes the response itself, because the future of {@code sendAsync} has to wait for the common pool. */
    private final class BodyReader implements HttpResponse.BodySubscriber<Response> {
        private final CompletableFuture<Response> received;
        private final Response head;
        private final ByteArrayOutputStream body = new ByteArrayOutputStream();

        BodyReader(HttpResponse.ResponseInfo info, CompletableFuture<Response> received) {
            this.received = received;
            String contentType = info.headers().firstValue("Content-Type").orElse("");
            this.head = new Response(
                    info.statusCode(),
                    contentType.split(";", 2)[0].strip().toLowerCase(Locale.ROOT),
                    ResponseOrigin.of(info.headers()),
                    new byte[0]);
        }

        @Override
        public void onSubscribe(Flow.Subscription subscription) {
            whenAborted(subscription::cancel);
            subscription.request(Long.MAX_VALUE);
        }

        @Override
        public void onNext(List<ByteBuffer> chunks) {
            try {
                for (ByteBuffer chunk : chunks) {
                    if (response.isDone()) {
                        return;
                    } else if (streamReader != null && head.isEventStream()) {
                        streamReader.read(chunk);
                    } else {
                        append(chunk);
                    }
                }
            } catch (IOException e) {
                abort(e);
            }
        }

        private void append(ByteBuffer chunk) throws IOException {
            boolean isReply = head.isJson();
            if (chunk.remaining() > (isReply ? maxBytes : MAX_ERROR_BYTES) - body.size()) {
                throw isReply && head.origin() != ResponseOrigin.UNMARKED
                        ? new TooLargeException(maxBytes)
                        : new IOException("the response with status " + head.status() + " is too large");
            }
            byte[] bytes = new byte[chunk.remaining()];
            chunk.get(bytes);
            body.writeBytes(bytes);
        }

        @Override
        public void onError(Throwable failure) {
            abort(failure);
        }

        @Override
        public void onComplete() {
            received.complete(new Response(head.status(), head.mediaType(), head.origin(), body.toByteArray()));
        }

        @Override
        public CompletionStage<Response> getBody() {
            return received.copy();
        }
    }
}
