package dev.muster.testkit.process;

import dev.muster.harness.ChildJvm;
import dev.muster.testkit.control.ConductorFrame;
import dev.muster.testkit.control.ControlChannel;
import dev.muster.testkit.control.ControlSerializer;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Sends calls to one forked process over its control socket and matches the replies to them. Thread safe.
 *
 * <p>A dedicated thread writes the calls in order, for two reasons. A process that was stopped externally reads nothing
 * and would block the caller beyond any timeout. And a write from an interrupted caller would close the socket, which
 * ends the process.
 */
final class ControlClient implements AutoCloseable {
    private final ChildJvm jvm;
    private final Path log;
    private final ControlChannel channel;
    private final ProcessEventDispatcher events;
    private final ExecutorService writer;
    private final AtomicLong callIds = new AtomicLong();
    private final Map<Long, CompletableFuture<byte[]>> pending = new ConcurrentHashMap<>();
    private final CompletableFuture<String> closedReason = new CompletableFuture<>();

    /** Creates a client that passes every frame other than a reply to {@code events}. */
    ControlClient(ChildJvm jvm, Path log, ControlChannel channel, ProcessEventDispatcher events) {
        this.jvm = jvm;
        this.log = log;
        this.channel = channel;
        this.events = events;
        this.writer = Executors.newSingleThreadExecutor(work -> {
            Thread thread = new Thread(work, "muster-testkit-" + jvm.name() + ", writer");
            thread.setDaemon(true);
            return thread;
        });
    }

    /** Starts the reader thread. When the socket closes, {@code onClosed} runs before the pending calls fail. */
    void start(Runnable onClosed) {
        events.start();
        Thread reader = new Thread(() -> runReadLoop(onClosed), "muster-testkit-" + jvm.name());
        reader.setDaemon(true);
        reader.start();
    }

    boolean isClosed() {
        return closedReason.isDone();
    }

    /** Sends a frame and waits for its reply. The description identifies the call in a timeout message. */
    byte[] sendAndAwaitReply(ConductorFrame.Kind kind, byte[] content, Duration timeout, String description)
            throws InterruptedException {
        requireNotPaused();
        long callId = callIds.incrementAndGet();
        CompletableFuture<byte[]> reply = new CompletableFuture<>();
        pending.put(callId, reply);
        try {
            if (closedReason.isDone()) {
                throw new ProcessGoneException(closedReason.join());
            }
            send(new ConductorFrame(kind, callId, content), reply);
            return reply.get(Debugging.effectiveTimeout(timeout).toMillis(), TimeUnit.MILLISECONDS);
        } catch (TimeoutException timedOut) {
            throw new CallTimeoutException(description + " on " + jvm + " had no reply within " + timeout, timedOut);
        } catch (ExecutionException failure) {
            throw failure.getCause() instanceof RuntimeException unchecked
                    ? unchecked
                    : new IllegalStateException(failure);
        } finally {
            pending.remove(callId);
            reply.cancel(false); // Prevents the frame from being written if it is still queued.
        }
    }

    void requireNotPaused() {
        if (jvm.pauser().isPaused() && jvm.process().isAlive()) {
            throw new ProcessPausedException(jvm + " is paused and cannot reply: resume it first");
        }
    }

    /**
     * Queues the frame, which is skipped if the reply has completed by its turn. Fails the reply if the process has
     * exited.
     */
    private void send(ConductorFrame frame, CompletableFuture<byte[]> reply) {
        try {
            writer.execute(() -> write(frame, reply));
        } catch (RejectedExecutionException closed) {
            reply.completeExceptionally(new ProcessGoneException(describeExit()));
        }
    }

    private void write(ConductorFrame frame, CompletableFuture<byte[]> reply) {
        if (reply.isDone()) {
            return;
        }
        try {
            channel.write(frame);
        } catch (IOException failure) {
            reply.completeExceptionally(new ProcessGoneException(describeExit() + ": " + failure));
        }
    }

    private void runReadLoop(Runnable onClosed) {
        try {
            for (ConductorFrame frame = channel.read(); frame != null; frame = channel.read()) {
                if (!events.tryDispatch(frame)) {
                    completeCall(frame);
                }
            }
        } catch (IOException | ClassNotFoundException | RuntimeException closedOrBroken) {
            jvm.killWithoutWaiting(); // The process can no longer be controlled.
        } finally {
            events.close();
            onClosed.run();
            closedReason.complete(describeExit());
            writer.shutdown();
            pending.values()
                    .forEach(pendingReply ->
                            pendingReply.completeExceptionally(new ProcessGoneException(describeExit())));
        }
    }

    private void completeCall(ConductorFrame frame) throws IOException, ClassNotFoundException {
        CompletableFuture<byte[]> pendingReply = pending.remove(frame.number());
        if (pendingReply == null) {
            return; // The caller has stopped waiting.
        }
        if (frame.kind() == ConductorFrame.Kind.RETURNED) {
            pendingReply.complete(frame.content());
        } else if (ControlSerializer.deserialize(frame.content()) instanceof RemoteThrowable problem) {
            pendingReply.completeExceptionally(new RemoteCallException(jvm.name(), problem));
        } else {
            throw new IOException("Malformed reply of kind " + frame.kind());
        }
    }

    String describeExit() {
        Process process = jvm.process();
        String exit = process.isAlive() ? "its socket closed" : "exit code " + process.exitValue();
        return jvm + " is gone, " + exit + "; log " + log;
    }

    /** Closes the socket and rejects further calls. */
    @Override
    public void close() {
        writer.shutdown();
        try {
            channel.close();
        } catch (IOException failure) {
            throw new IllegalStateException("Failed to close the control socket of " + jvm + ": " + failure, failure);
        }
    }
}
