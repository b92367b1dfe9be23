package dev.muster.runtime.web;

import dev.muster.membership.log.OneLineLogger;
import dev.muster.membership.marker.GuardedBy;
import dev.muster.runtime.http.EventSink;
import dev.muster.runtime.http.Responder;
import dev.muster.runtime.http.Response;
import dev.muster.runtime.memory.UnsentResponses;
import java.io.IOException;
import java.io.OutputStream;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;

/**
 * Responds through the {@link Exchange} of another web server. An exchange has only blocking writes, so a complete
 * response blocks the caller, and each write of a stream occupies a thread of a pool.
 */
final class ExchangeResponder implements Responder {
    private static final Logger LOG = OneLineLogger.of(Pages.class);

    private final Exchange exchange;
    private final UnsentResponses unsent;
    private final Executor pool;
    private final CompletableFuture<Void> ended = new CompletableFuture<>();
    private final AtomicBoolean hasResponded = new AtomicBoolean();

    private volatile @Nullable Exception sendFailure;

    ExchangeResponder(Exchange exchange, UnsentResponses unsent, Executor pool) {
        this.exchange = exchange;
        this.unsent = unsent;
        this.pool = pool;
    }

    @Override
    public void send(Response response) {
        if (hasResponded.getAndSet(true)) {
            return;
        }
        int length = response.allowsBody() && !exchange.method().equals("HEAD") ? response.body().length : 0;
        // The threads of other servers are not ours to interrupt.
        UnsentResponses.Charge charge = unsent.charge(null, length, () -> {});
        try (OutputStream out = exchange.respond(response.status(), response.headers(), length)) {
            if (length > 0) {
                out.write(response.body());
            }
        } catch (IOException | RuntimeException e) {
            sendFailure = e;
        } finally {
            charge.release();
            ended.complete(null);
        }
    }

    /** Throws the failure of {@link #send}, if any. */
    void requireSent() throws IOException {
        if (sendFailure instanceof IOException failure) {
            throw failure;
        } else if (sendFailure instanceof RuntimeException failure) {
            throw failure;
        }
    }

    @Override
    public EventSink startStream(Map<String, String> headers, Runnable onReady) {
        Sink sink = new Sink(onReady);
        if (!hasResponded.getAndSet(true)) {
            sink.perform(() -> {
                OutputStream body = exchange.respond(200, headers, Exchange.STREAM);
                sink.out = body;
                body.flush();
            });
        }
        return sink;
    }

    @Override
    public CompletableFuture<Void> ended() {
        return ended;
    }

    private interface Operation {
        void run() throws IOException;
    }

    /**
     * A stalled client is dropped by interrupting the thread that is blocked in its write. Closing the stream from
     * another thread would not work, because it waits for that write.
     */
    private final class Sink implements EventSink {
        private final Runnable onReady;
        private final Interruptible calls = new Interruptible();

        private volatile @Nullable OutputStream out;
        private volatile boolean isReady;
        private volatile boolean isDropped;

        // Guarded by this.
        @GuardedBy("this")
        private boolean isBusy;

        @GuardedBy("this")
        private boolean isEnding;

        Sink(Runnable onReady) {
            this.onReady = onReady;
        }

        @Override
        public boolean isReady() {
            return isReady;
        }

        @Override
        public void write(byte[] bytes, int offset, int length) {
            perform(() -> {
                OutputStream body = out;
                if (body != null) {
                    body.write(bytes, offset, length);
                    body.flush();
                }
            });
        }

        @Override
        public synchronized void end(Ending ending) {
            isEnding = true;
            if (isBusy) {
                isDropped = true;
                calls.interrupt();
            } else if (out != null) {
                pool.execute(this::close);
            }
        }

        synchronized void perform(Operation operation) {
            isReady = false;
            isBusy = true;
            pool.execute(() -> {
                calls.run(() -> attempt(operation));
                if (finishOperation()) {
                    onReady.run();
                } else {
                    close();
                }
            });
        }

        private void attempt(Operation operation) {
            try {
                if (out == null || !isEnding()) {
                    operation.run();
                }
            } catch (Throwable e) { // The exchange is the application's code.
                LOG.debug("An event stream ended: [{}]", e.toString());
                end(Ending.ABORTED);
            }
        }

        private synchronized boolean isEnding() {
            return isEnding;
        }

        /** Returns whether the stream goes on. */
        private synchronized boolean finishOperation() {
            isBusy = isEnding;
            isReady = !isEnding;
            return isReady;
        }

        private void close() {
            OutputStream body = out;
            if (isDropped) {
                Thread.currentThread().interrupt(); // Closing would otherwise wait for the client.
            }
            try {
                if (body != null) {
                    body.close();
                }
            } catch (IOException | RuntimeException e) {
                LOG.debug("Failed to close an event stream: [{}]", e.toString());
            } finally {
                Thread.interrupted();
                ended.complete(null);
            }
        }
    }
}
