package dev.muster.runtime.web;

import dev.muster.membership.log.OneLineLogger;
import dev.muster.runtime.http.EventSink;
import dev.muster.runtime.http.EventSink.Ending;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Flow;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;

/**
 * Copies server-sent events to one client, on any web server. It requests an event only when the connection has taken
 * the previous one, so it holds at most one, which is how back-pressure reaches the source. It has no thread, and no
 * method blocks.
 *
 * <p>Signals come from the source, the web server and a timer. Each sets a field and calls {@link #drain}, in which one
 * thread at a time does the work. There is no lock, because a web server may call back while holding its own.
 *
 * <p>The source may be user code, so {@link #callSource} makes all calls to it on a pool, one after the other.
 */
public final class EventWriter {
    private static final Logger LOG = OneLineLogger.of(EventWriter.class);
    private static final byte[] KEEP_ALIVE = ": keep-alive\n\n".getBytes(StandardCharsets.UTF_8);

    /** The most that a stalled connection holds. The stall timeout applies to each slice, for clients on slow links. */
    private static final int SLICE_BYTES = 16 << 10;

    /** How long a call that subscribes or requests may keep its thread after the client has gone, before it is interrupted. */
    private static final long MAX_CANCEL_DELAY_NANOS = TimeUnit.SECONDS.toNanos(2);

    private final EventWriters owner;
    private final EventSink sink;
    private final Runnable onStalled;
    private final Interruptible sourceCalls = new Interruptible();
    private final CompletableFuture<Void> canceled = new CompletableFuture<>();
    private final AtomicReference<EventBytes.@Nullable Lease> next = new AtomicReference<>();

    /** Starts at 1, so that nothing happens before {@link #start}. */
    private final AtomicInteger signals = new AtomicInteger(1);

    private final AtomicInteger sourceSignals = new AtomicInteger();

    private volatile Flow.@Nullable Publisher<ServerSentEvent> unsubscribed;
    private volatile Flow.@Nullable Subscription subscription;
    private volatile boolean isRequestDue;
    private volatile boolean isComplete;
    private volatile boolean isStopping;
    private volatile boolean isAborted;
    private volatile boolean isDisconnected;
    private volatile boolean isEvicted;
    private volatile boolean isKeepAliveDue;
    private volatile boolean isClosed;

    /** Whether the sink was not ready when last asked. */
    private volatile boolean isWaiting;

    private volatile long lastWriteNanos = System.nanoTime();

    // Only the draining thread uses these.
    private boolean isRequested;
    private boolean hasSentRetry;
    private EventBytes.@Nullable Lease current;
    private int writtenBytes;

    EventWriter(EventWriters owner, Function<Runnable, EventSink> openSink, Runnable onStalled) {
        this.owner = owner;
        this.onStalled = onStalled;
        this.sink = openSink.apply(this::drain);
    }

    /** Subscribes, unless the client has gone or the server is stopping. Call this once. */
    public void start(Flow.Publisher<ServerSentEvent> events) {
        unsubscribed = events;
        lastWriteNanos = System.nanoTime();
        owner.register(this);
        drainSignals();
        signalSource();
    }

    /** Cancels the subscription after the web server has ended the response. */
    public void onDisconnected() {
        isDisconnected = true;
        drain();
    }

    /** Ends the response after the current event, with a time after which the client should reconnect. */
    void stop() {
        isStopping = true;
        drain();
    }

    /** Ends the response without waiting for the client, and interrupts a source that blocks. */
    void abort() {
        sourceCalls.interrupt();
        isAborted = true;
        drain();
    }

    /** Returns a future that completes when the writer has closed and its subscription is canceled. */
    CompletableFuture<Void> canceled() {
        return canceled;
    }

    /** A comment keeps proxies from closing an idle connection, and reveals a client that has gone. */
    void tick(long nowNanos, long keepAliveNanos) {
        long silentNanos = nowNanos - lastWriteNanos;
        if (isClosed) {
            if (silentNanos >= MAX_CANCEL_DELAY_NANOS) {
                sourceCalls.interrupt();
            }
        } else if (isWaiting
                ? silentNanos >= owner.stallTimeoutNanos()
                : ((silentNanos >= keepAliveNanos && sink.needsKeepAlive()) || sink.mayBeGone())) {
            isKeepAliveDue = true;
            drain();
        }
    }

    /** Does all the work that is possible now, or leaves it to the thread that is already draining. */
    public void drain() {
        if (signals.getAndIncrement() == 0) {
            drainSignals();
        }
    }

    private void drainSignals() {
        for (int seen = signals.get(); seen > 0; seen = signals.addAndGet(-seen)) {
            try {
                advance();
            } catch (IOException e) {
                LOG.debug("Failed to write to an event stream; canceling its subscription: [{}]", e.toString());
                close();
            } catch (RuntimeException e) {
                LOG.debug("Failed to continue an event stream; ending it", e);
                end(Ending.ABORTED);
            }
            if (isClosed) {
                releaseEvents();
            }
        }
    }

    private void advance() throws IOException {
        while (!isClosed) {
            if (isDisconnected) {
                close();
            } else if (isAborted) {
                end(Ending.ABORTED);
            } else if (!sink.isReady()) {
                isWaiting = true;
                endIfStalled();
                return;
            } else {
                isWaiting = false;
                if (!takeStep()) {
                    return;
                }
            }
        }
    }

    private void endIfStalled() {
        if (isEvicted) {
            releaseEvents();
        }
        if ((isEvicted && sink.canDropClient()) || System.nanoTime() - lastWriteNanos >= owner.stallTimeoutNanos()) {
            onStalled.run();
            end(Ending.STALLED);
        }
    }

    /** Takes one step on a sink that is ready. Returns false if there is nothing to do. */
    private boolean takeStep() throws IOException {
        boolean wasComplete = isComplete; // Read first, so that the last event cannot arrive unseen.
        EventBytes.Lease event = current;
        if (isEvicted) {
            onStalled.run();
            end(Ending.ABORTED); // A client discards an incomplete event, and reconnects.
        } else if (event != null) {
            continueEvent(event);
        } else if (next.get() != null && !hasSentRetry) {
            current = next.getAndSet(null);
            writtenBytes = 0;
            isRequested = false;
        } else if (wasComplete || hasSentRetry) {
            end(Ending.COMPLETED);
        } else if (isStopping) {
            hasSentRetry = true;
            write(RetryStream.body("this node is closing"));
        } else if (isKeepAliveDue) {
            write(KEEP_ALIVE);
        } else if (!isRequested) {
            isRequested = true;
            isRequestDue = true;
            signalSource();
        } else {
            return false;
        }
        return true;
    }

    private void continueEvent(EventBytes.Lease event) throws IOException {
        byte[] bytes = event.bytes();
        if (writtenBytes == bytes.length) {
            current = null;
            event.release();
            return;
        }
        if (writtenBytes > 0) {
            event.onProgress();
        }
        int offset = writtenBytes;
        writtenBytes = Math.min(bytes.length, offset + SLICE_BYTES);
        write(bytes, offset, writtenBytes - offset);
    }

    private void write(byte[] bytes) throws IOException {
        write(bytes, 0, bytes.length);
    }

    private void write(byte[] bytes, int offset, int length) throws IOException {
        isKeepAliveDue = false;
        lastWriteNanos = System.nanoTime();
        sink.write(bytes, offset, length);
    }

    private void end(Ending ending) {
        close();
        try {
            sink.end(ending);
        } catch (RuntimeException e) { // It must not reach the timer, which serves all streams.
            LOG.debug("Failed to end an event stream", e);
        }
    }

    private void close() {
        if (!isClosed) {
            lastWriteNanos = System.nanoTime();
            isClosed = true;
            signalSource();
        }
    }

    private void releaseEvents() {
        if (current != null) {
            current.release();
            current = null;
        }
        EventBytes.Lease unstarted = next.getAndSet(null);
        if (unstarted != null) {
            unstarted.release();
        }
    }

    private void signalSource() {
        if (sourceSignals.getAndIncrement() == 0) {
            owner.pool().execute(this::callSource);
        }
    }

    /** Makes one call, so that a source that always has an event does not keep the thread. */
    private void callSource() {
        int seen = sourceSignals.get();
        try {
            if (isClosed) {
                cancel(); // Never interrupted, because the source may be releasing a resource.
            } else {
                sourceCalls.run(this::subscribeOrRequest);
            }
        } catch (Throwable thrown) {
            endAfter(thrown);
        }
        if (sourceSignals.addAndGet(-seen) != 0) {
            owner.pool().execute(this::callSource);
        }
    }

    private void cancel() {
        Flow.Subscription source = subscription;
        unsubscribed = null;
        subscription = null;
        try {
            if (source != null) {
                source.cancel();
            }
        } finally {
            owner.unregister(this);
            canceled.complete(null);
        }
    }

    private void subscribeOrRequest() {
        Flow.Publisher<ServerSentEvent> events = unsubscribed;
        Flow.Subscription source = subscription;
        unsubscribed = null;
        if (events != null && !isStopping) {
            events.subscribe(new Receiver());
        } else if (source != null && isRequestDue) {
            isRequestDue = false;
            source.request(1);
        }
    }

    private void endAfter(Throwable failure) {
        LOG.warn("The source of an event stream failed; its client may reconnect", failure);
        isComplete = true;
        drain();
    }

    private final class Receiver implements Flow.Subscriber<ServerSentEvent> {
        @Override
        public void onSubscribe(Flow.Subscription newSubscription) {
            subscription = newSubscription;
            signalSource();
        }

        @Override
        public void onNext(ServerSentEvent event) {
            if (!isClosed) {
                next.set(owner.bytes().lease(event, this::evict));
                drain();
            }
        }

        private void evict() {
            isEvicted = true;
            owner.pool().execute(EventWriter.this::drain);
        }

        @Override
        public void onError(Throwable failure) {
            endAfter(failure);
        }

        @Override
        public void onComplete() {
            isComplete = true;
            drain();
        }
    }
}
