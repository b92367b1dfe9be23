package dev.muster.runtime.web;

import dev.muster.membership.log.OneLineLogger;
import dev.muster.runtime.memory.UnsentResponses;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.charset.StandardCharsets;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.Flow;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;

/**
 * Writes one stream of server-sent events to one client.
 *
 * <p>It has no thread and no queue. Each signal schedules a task, of which one runs at a time and writes at most one
 * event. The next event is requested only after that write, which is how back-pressure reaches the source.
 *
 * <p>A stalled client is disconnected by interrupting the thread that is blocked in its write, which closes the
 * connection's channel. Closing the response from another thread would not work, because it waits for that write.
 */
final class EventStreamClient implements Flow.Subscriber<ServerSentEvent> {
    private static final Logger LOG = OneLineLogger.of(EventStreamClient.class);
    private static final long WRITE_TIMEOUT_NANOS = TimeUnit.SECONDS.toNanos(5);
    private static final String KEEP_ALIVE = ": still here\n\n";

    /** The timeout applies to each slice, so that a large event can reach a client on a slow link. */
    private static final int SLICE_BYTES = 16 * 1024;

    private final HttpCall call;
    private final WebRequest request;
    private final StreamRoute route;
    private final Executor writers;
    private final CompletableFuture<Void> ended = new CompletableFuture<>();
    private final AtomicInteger signals = new AtomicInteger();
    private final AtomicReference<@Nullable ServerSentEvent> pending = new AtomicReference<>();

    private volatile Flow.@Nullable Subscription subscription;
    private volatile boolean isSourceDone;
    private volatile boolean isStopped;
    private volatile boolean isKeepAliveDue;
    private volatile boolean isWriting;

    /** When the current write began, or else when the last one ended. */
    private volatile long lastProgressNanos = System.nanoTime();

    /** Used only by the task. */
    private @Nullable OutputStream out;

    /** Guarded by this, as is {@link #isAborted}, so that an interrupt cannot hit another client's task. */
    private @Nullable Thread worker;

    private boolean isAborted;

    EventStreamClient(HttpCall call, WebRequest request, StreamRoute route, Executor writers) {
        this.call = call;
        this.request = request;
        this.route = route;
        this.writers = writers;
    }

    static String retryMessage() {
        return new ServerSentEvent(null, null, null, EncodingSubscription.randomRetry()).toWireFormat();
    }

    /** Returns a future that completes when the response has ended and the subscription is canceled. */
    CompletableFuture<Void> ended() {
        return ended;
    }

    void start() {
        signal();
    }

    /** Ends the response after the current write. */
    void stop() {
        isStopped = true;
        signal();
    }

    /** Ends the response without waiting for the client or the route. */
    void abort() {
        synchronized (this) {
            isAborted = true;
            if (worker != null) {
                worker.interrupt();
            }
        }
        stop();
    }

    void tick(long nowNanos, long keepAliveNanos) {
        if (isWriting) {
            if (nowNanos - lastProgressNanos > WRITE_TIMEOUT_NANOS) {
                cutOff();
            }
        } else if (!isKeepAliveDue && nowNanos - lastProgressNanos > keepAliveNanos) {
            isKeepAliveDue = true;
            signal();
        }
    }

    private void cutOff() {
        if (!isStopped) {
            route.cutOff().incrementAndGet();
        }
        abort();
    }

    @Override
    public void onSubscribe(Flow.Subscription newSubscription) {
        subscription = newSubscription;
        newSubscription.request(1);
    }

    @Override
    public void onNext(ServerSentEvent event) {
        pending.set(event);
        signal();
    }

    @Override
    public void onError(Throwable failure) {
        LOG.warn("The event stream at [{}] failed", request.path(), failure);
        onComplete();
    }

    @Override
    public void onComplete() {
        isSourceDone = true;
        signal();
    }

    private void signal() {
        if (signals.getAndIncrement() == 0) {
            writers.execute(this::run);
        }
    }

    private void run() {
        int seen = signals.get();
        attachWorker();
        boolean isOpen = false;
        try {
            isOpen = out == null ? open() : writeNext(out);
        } catch (IOException e) {
            LOG.debug("An event stream ended: [{}]", e.toString());
        } catch (Throwable e) {
            LOG.warn("The event stream at [{}] failed", request.path(), e);
        }
        if (!isOpen) {
            release();
        }
        detachWorker();
        if (!isOpen) {
            ended.complete(null); // The signals stay above zero, so no further task is scheduled.
        } else if (signals.addAndGet(-seen) != 0) {
            writers.execute(this::run);
        }
    }

    private synchronized void attachWorker() {
        worker = Thread.currentThread();
        if (isAborted) {
            worker.interrupt();
        }
    }

    private synchronized void detachWorker() {
        worker = null;
        Thread.interrupted();
    }

    /** Runs the route, sends the headers and subscribes. Returns false if the response has ended instead. */
    private boolean open() throws IOException {
        if (isStopped) {
            send(WebResponse.of(200, EventStream.MEDIA_TYPE, retryMessage()));
            return false;
        }
        Flow.Publisher<ServerSentEvent> events;
        try {
            events = route.source().open(request);
        } catch (Throwable thrown) {
            WebResponse refusal = ErrorResponses.of(thrown, request);
            Thread.interrupted(); // A write from an interrupted thread would close the connection.
            send(refusal);
            return false;
        }
        beginWrite();
        out = call.startStream(EventStream.MEDIA_TYPE);
        out.flush();
        endWrite();
        events.subscribe(this);
        return true;
    }

    private void send(WebResponse response) throws IOException {
        beginWrite();
        call.send(response);
    }

    /** Returns false if the stream has reached its end. */
    private boolean writeNext(OutputStream body) throws IOException {
        boolean wasSourceDone = isSourceDone; // Read first, because a last event may precede it.
        ServerSentEvent event = pending.getAndSet(null);
        if (event != null) {
            write(body, utf8(event.toWireFormat()));
        }
        if (wasSourceDone) {
            return false;
        } else if (isStopped) {
            write(body, utf8(retryMessage()));
            return false;
        }
        Flow.Subscription source = subscription;
        if (event != null && source != null) {
            source.request(1);
        } else if (isKeepAliveDue) {
            write(body, utf8(KEEP_ALIVE));
        }
        return true;
    }

    private static byte[] utf8(String text) {
        return text.getBytes(StandardCharsets.UTF_8);
    }

    private void write(OutputStream body, byte[] bytes) throws IOException {
        UnsentResponses.Charge charge = call.chargeUnsent(bytes.length, this::cutOff);
        try {
            for (int offset = 0; offset < bytes.length; offset += SLICE_BYTES) {
                beginWrite();
                body.write(bytes, offset, Math.min(SLICE_BYTES, bytes.length - offset));
            }
            body.flush();
        } finally {
            charge.release();
        }
        endWrite();
    }

    private void beginWrite() {
        lastProgressNanos = System.nanoTime();
        isWriting = true;
    }

    private void endWrite() {
        lastProgressNanos = System.nanoTime();
        isKeepAliveDue = false;
        isWriting = false;
    }

    private void release() {
        endWrite();
        boolean wasInterrupted =
                Thread.interrupted(); // Canceling runs user code, which the interrupt is not meant for.
        try {
            Flow.Subscription source = subscription;
            if (source != null) {
                source.cancel();
            }
        } catch (Throwable e) {
            LOG.warn("Failed to cancel the source of the event stream at [{}]", request.path(), e);
        }
        try {
            if (wasInterrupted) {
                Thread.currentThread().interrupt();
            }
            if (out != null) {
                beginWrite();
                out.close();
            }
        } catch (IOException | RuntimeException e) {
            LOG.debug("Failed to close an event stream: [{}]", e.toString());
        }
    }
}
