package dev.muster.runtime.http;

import dev.muster.runtime.memory.UnsentResponses;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;

/** Passes the response to one request from any thread to the event loop of its connection. */
final class ConnectionResponder implements Responder {
    private final ResponseChannel connection;
    private final boolean isOnSocket;
    private final HttpServer server;
    private final CompletableFuture<Void> ended = new CompletableFuture<>();
    private final AtomicBoolean hasResponded = new AtomicBoolean();

    private volatile Runnable onStreamStarted = () -> {};

    ConnectionResponder(ResponseChannel connection, HttpServer server, boolean isOnSocket) {
        this.isOnSocket = isOnSocket;
        this.connection = connection;
        this.server = server;
    }

    @Override
    public void send(Response response) {
        send(response, response.body().length, /* isAwaited= */ false);
    }

    @Override
    public void sendShared(Response response) {
        send(response, Math.min(response.body().length, Connection.SLICE_BYTES), /* isAwaited= */ false);
    }

    /** Charges the body before it is queued, so that responses cannot pile up in front of the event loop. */
    private void send(Response response, int bytes, boolean isAwaited) {
        if (hasResponded.getAndSet(true) || ended.isDone()) {
            return;
        }
        UnsentResponses unsent = server.memory().unsent();
        AtomicReference<@Nullable Response> queued = new AtomicReference<>(response);
        Runnable drop = () -> {
            queued.set(null); // A busy event loop may not get to it for a while.
            execute(() -> connection.disconnect("its unread response takes memory that others need"));
        };
        UnsentResponses.Charge charge =
                isAwaited ? unsent.chargeSparingReader(bytes, drop) : unsent.charge(null, bytes, drop);
        Object unused = ended.whenComplete((done, failure) -> charge.release());
        execute(() -> {
            Response kept = queued.getAndSet(null);
            if (kept != null) {
                connection.respond(kept, charge::onProgress);
            }
        });
    }

    @Override
    public void sendAndWait(Response response) {
        send(response, response.body().length, /* isAwaited= */ true);
        try {
            ended.get();
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        } catch (ExecutionException e) {
            throw new AssertionError("the end of a response never fails", e);
        }
    }

    @Override
    public EventSink startStream(Map<String, String> headers, Runnable onReady) {
        Sink sink = new Sink(onReady, /* isDetached= */ hasResponded.getAndSet(true));
        if (!sink.isDetached) {
            onStreamStarted.run();
            execute(() -> connection.startStream(headers, sink));
        }
        return sink;
    }

    void whenStreamStarts(Runnable action) {
        onStreamStarted = action;
    }

    @Override
    public boolean isOnSocket() {
        return isOnSocket;
    }

    @Override
    public CompletableFuture<Void> ended() {
        return ended;
    }

    /** Runs a task on the event loop, unless the connection has closed or moved on to its next request. */
    private void execute(Runnable task) {
        connection.execute(() -> {
            if (!ended.isDone()) {
                task.run();
            }
        });
    }

    /** Has at most one write in progress. It runs as a callback when the socket has taken that write. */
    private final class Sink implements EventSink, Runnable {
        private final Runnable onReady;

        /** Whether another response came first. The sink then never becomes ready. */
        private final boolean isDetached;

        private volatile boolean isReady;

        Sink(Runnable onReady, boolean isDetached) {
            this.onReady = onReady;
            this.isDetached = isDetached;
        }

        @Override
        public boolean isReady() {
            return isReady;
        }

        @Override
        public boolean needsKeepAlive() {
            return !isOnSocket;
        }

        @Override
        public boolean mayBeGone() {
            return connection.isInputHidden();
        }

        @Override
        public void write(byte[] bytes, int offset, int length) {
            isReady = false;
            execute(() -> connection.writeChunk(bytes, offset, length, this));
        }

        @Override
        public void run() {
            isReady = true;
            connection.execute(onReady); // Behind the writes to other clients, which asking for more would delay.
        }

        @Override
        public void end(Ending ending) {
            if (!isDetached) {
                execute(
                        ending == Ending.COMPLETED
                                ? connection::endStream
                                : () -> connection.disconnect("its event stream was cut off"));
            }
        }
    }
}
