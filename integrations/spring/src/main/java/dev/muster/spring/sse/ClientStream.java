package dev.muster.spring.sse;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.muster.membership.log.OneLineLogger;
import dev.muster.runtime.memory.UnsentResponses;
import dev.muster.runtime.web.ServerSentEvent;
import dev.muster.spring.sse.Connection.Ending;
import java.io.IOException;
import java.time.Duration;
import java.util.concurrent.Executor;
import java.util.concurrent.Flow;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;

/**
 * Copies events to one client, for both web stacks. It requests an event only when the connection can take one, so it
 * holds at most one, and it never blocks.
 *
 * <p>Signals come from the publisher, the web server and a timer. Each sets a field and calls {@link #drain}, in which
 * one thread at a time does the work. There is no lock, because the web server calls back while holding its own.
 */
final class ClientStream implements Flow.Subscriber<ServerSentEvent> {
    private static final Logger LOG = OneLineLogger.of(ClientStream.class);
    private static final byte[] KEEP_ALIVE = ":\n\n".getBytes(UTF_8);

    private final Connection connection;
    private final Duration stallTimeout;
    private final UnsentResponses unsent;
    private final Executor timer;
    private final Consumer<ClientStream> onClosed;
    private final AtomicInteger signals = new AtomicInteger();

    private volatile Flow.@Nullable Subscription subscription;
    private volatile @Nullable ServerSentEvent next;
    private volatile boolean isComplete;
    private volatile boolean isShuttingDown;
    private volatile boolean isDisconnected;
    private volatile boolean isClosed;
    private volatile boolean isKeepAliveDue;
    private volatile boolean isRoomNeeded;

    // Only the draining thread uses these.
    private boolean isRequested;
    private UnsentResponses.Charge lastWrite = UnsentResponses.Charge.NONE;
    private long lastReadyNanos = System.nanoTime();

    ClientStream(
            Connection connection,
            Duration stallTimeout,
            UnsentResponses unsent,
            Executor timer,
            Consumer<ClientStream> onClosed) {
        this.unsent = unsent;
        this.timer = timer;
        this.connection = connection;
        this.stallTimeout = stallTimeout;
        this.onClosed = onClosed;
    }

    @Override
    public void onSubscribe(Flow.Subscription subscription) {
        this.subscription = subscription;
        drain();
    }

    @Override
    public void onNext(ServerSentEvent event) {
        next = event;
        drain();
    }

    @Override
    public void onError(Throwable failure) {
        LOG.debug("The source of an event stream has ended; the client may reconnect", failure);
        onComplete();
    }

    @Override
    public void onComplete() {
        isComplete = true;
        drain();
    }

    /** Sends a comment, which keeps proxies from closing the connection and reveals a client that has left. */
    void keepAlive() {
        isKeepAliveDue = true;
        drain();
    }

    boolean isClosed() {
        return isClosed;
    }

    void shutDown() {
        isShuttingDown = true;
        drain();
    }

    /** Cancels the subscription after the web server has ended the response. */
    void onDisconnected() {
        isDisconnected = true;
        drain();
    }

    /** Does all the work that is possible now, or leaves it to the thread that is already draining. */
    void drain() {
        int seen = signals.incrementAndGet();
        if (seen > 1) {
            return;
        }
        while (seen > 0) {
            try {
                advance();
            } catch (IOException e) {
                // The web server ends a response whose write has failed.
                LOG.debug("Failed to write to an event stream; canceling its subscription", e);
                close();
            } catch (RuntimeException e) {
                LOG.debug("Failed to continue an event stream; ending it", e);
                quietly(() -> end(Ending.ABORTED));
            }
            Flow.Subscription current = subscription;
            if (isClosed && current != null) {
                subscription = null;
                quietly(current::cancel);
            }
            seen = signals.addAndGet(-seen);
        }
    }

    /** Keeps one stream's failure from reaching the timer, which serves all streams. */
    private static void quietly(Runnable cleanup) {
        try {
            cleanup.run();
        } catch (RuntimeException e) {
            LOG.debug("Failed to clean up after an event stream", e);
        }
    }

    private void advance() throws IOException {
        while (!isClosed) {
            if (isDisconnected) {
                close();
            } else if (isShuttingDown) {
                end(Ending.ABORTED);
            } else if (connection.isReady()) {
                lastReadyNanos = System.nanoTime();
                lastWrite.release();
                isRoomNeeded = false;
                if (!writeOrRequest()) {
                    return;
                }
            } else if (isRoomNeeded
                    || Duration.ofNanos(System.nanoTime() - lastReadyNanos).compareTo(stallTimeout) > 0) {
                end(Ending.STALLED);
            } else {
                return;
            }
        }
    }

    /** Takes one step on a connection that is ready. Returns false if there is nothing to do. */
    private boolean writeOrRequest() throws IOException {
        // Read this first, so that the last event cannot arrive unseen between the two reads.
        boolean wasComplete = isComplete;
        ServerSentEvent event = next;
        Flow.Subscription current = subscription;
        if (event != null) {
            next = null;
            isRequested = false;
            writeEvent(event.toWireFormat().getBytes(UTF_8));
        } else if (isKeepAliveDue) {
            isKeepAliveDue = false;
            connection.write(KEEP_ALIVE);
        } else if (wasComplete) {
            end(Ending.COMPLETED);
        } else if (current != null && !isRequested) {
            isRequested = true;
            current.request(1);
        } else {
            return false;
        }
        return true;
    }

    /** Where stalled clients cannot be dropped, a stream without room ends instead, and its client reconnects. */
    private void writeEvent(byte[] bytes) throws IOException {
        if (connection.canDropClient() || unsent.admitsEvent(bytes.length)) {
            lastWrite = unsent.charge(null, bytes.length, connection.canDropClient() ? this::giveUpRoom : () -> {});
            connection.write(bytes);
        } else {
            end(Ending.ABORTED);
        }
    }

    private void giveUpRoom() {
        isRoomNeeded = true;
        quietly(() -> timer.execute(this::drain));
    }

    private void end(Ending ending) {
        close();
        connection.end(ending);
    }

    private void close() {
        if (!isClosed) {
            isClosed = true;
            lastWrite.release();
            onClosed.accept(this);
        }
    }
}
