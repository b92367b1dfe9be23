package dev.muster.runtime.web;

import dev.muster.membership.log.OneLineLogger;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.charset.StandardCharsets;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;

/**
 * One client of an event stream, with a bounded queue of frames and a thread that writes them.
 *
 * <p>The thread may block in a write. A stalled client is disconnected by interrupting that thread, which closes the
 * connection's channel. Closing the exchange from another thread would not work, because it waits for the stalled
 * write.
 */
final class EventStreamClient {
    private static final Logger LOG = OneLineLogger.of(EventStreamClient.class);
    private static final long HEARTBEAT_INTERVAL_NANOS = TimeUnit.SECONDS.toNanos(2);
    private static final byte[] HEARTBEAT = ": still here\n\n".getBytes(StandardCharsets.UTF_8);
    private static final AtomicInteger THREAD_COUNTER = new AtomicInteger();

    private final OutputStream out;
    private final Supplier<AutoCloseable> onConnect;
    private final Consumer<EventStreamClient> onDisconnect;
    private final EventFrameQueue queue = new EventFrameQueue(EventStream.QUEUED_FRAMES);
    private final CompletableFuture<Void> disconnected = new CompletableFuture<>();
    private final Thread writer;
    private volatile boolean isStopped;
    private volatile boolean isWriting;
    private volatile long writingSinceNanos;

    EventStreamClient(OutputStream out, Supplier<AutoCloseable> onConnect, Consumer<EventStreamClient> onDisconnect) {
        this.out = out;
        this.onConnect = onConnect;
        this.onDisconnect = onDisconnect;
        this.writer = new Thread(this::runWriter, "muster-events-" + THREAD_COUNTER.incrementAndGet());
        this.writer.setDaemon(true);
    }

    /** Starts the writer thread, and returns a future that completes when the client has disconnected. */
    CompletableFuture<Void> start() {
        writer.start();
        return disconnected;
    }

    void offer(EventFrameQueue.Frame frame) {
        synchronized (queue) {
            queue.offer(frame);
            queue.notifyAll();
        }
    }

    long droppedFrames() {
        synchronized (queue) {
            return queue.droppedCount();
        }
    }

    boolean isStalled(long nowNanos, long timeoutNanos) {
        return isWriting && !isStopped && nowNanos - writingSinceNanos > timeoutNanos;
    }

    /** Stops the writer thread, which closes the connection. Does not wait for that. */
    void stop() {
        isStopped = true;
        writer.interrupt();
    }

    private void runWriter() {
        try (AutoCloseable session = onConnect.get()) {
            LOG.debug("Opened an event stream for [{}]", session);
            writeUntilStopped();
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        } catch (IOException e) {
            LOG.debug("An event stream ended: [{}]", e.toString());
        } catch (Throwable e) {
            LOG.warn("An event stream failed", e);
        } finally {
            onDisconnect.accept(this);
            closeOutput();
        }
    }

    private void closeOutput() {
        try {
            out.close();
        } catch (IOException e) {
            LOG.debug("Failed to close an event stream: [{}]", e.toString());
        } finally {
            disconnected.complete(null);
        }
    }

    private void writeUntilStopped() throws IOException, InterruptedException {
        while (!isStopped) {
            EventFrameQueue.Frame frame = awaitNextFrame();
            byte[] bytes = frame == null ? HEARTBEAT : frame.toWireFormat().getBytes(StandardCharsets.UTF_8);
            writingSinceNanos = System.nanoTime();
            isWriting = true;
            out.write(bytes);
            out.flush();
            isWriting = false;
        }
    }

    private EventFrameQueue.@Nullable Frame awaitNextFrame() throws InterruptedException {
        long deadlineNanos = System.nanoTime() + HEARTBEAT_INTERVAL_NANOS;
        synchronized (queue) {
            EventFrameQueue.Frame frame = queue.poll();
            while (frame == null) {
                long remainingMillis = TimeUnit.NANOSECONDS.toMillis(deadlineNanos - System.nanoTime());
                if (remainingMillis <= 0) {
                    return null;
                }
                queue.wait(remainingMillis);
                frame = queue.poll();
            }
            return frame;
        }
    }
}
