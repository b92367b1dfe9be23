package dev.muster.testkit.process;

import dev.muster.harness.Jvm;
import dev.muster.testkit.control.Frame;
import dev.muster.testkit.control.FrameChannel;
import dev.muster.testkit.control.Serialized;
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
 * The calls on one process that wait for their answers, over its control socket. Thread safe.
 *
 * <p>They are written in their order, in a thread of its own: a process that was stopped from outside takes
 * nothing, and would hold up its caller beyond any timeout; and a caller that was interrupted would close the socket by
 * writing to it, which ends the process.
 */
final class Calls implements AutoCloseable {
    private final Jvm jvm;
    private final Path log;
    private final FrameChannel channel;
    private final ProcessEvents events;
    private final ExecutorService writer;
    private final AtomicLong numbers = new AtomicLong();
    private final Map<Long, CompletableFuture<byte[]>> pending = new ConcurrentHashMap<>();
    private final CompletableFuture<String> gone = new CompletableFuture<>();

    /** What comes over {@code channel} and answers no call goes to {@code events}. */
    Calls(Jvm jvm, Path log, FrameChannel channel, ProcessEvents events) {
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

    /** Begins to read; runs {@code ended} when the socket has closed, before the calls that wait fail. */
    void begin(Runnable ended) {
        events.begin();
        Thread reader = new Thread(() -> readAnswers(ended), "muster-testkit-" + jvm.name());
        reader.setDaemon(true);
        reader.start();
    }

    /** Whether the socket has closed. */
    boolean isOver() {
        return gone.isDone();
    }

    /** Sends a frame and waits for what answers it; {@code what} names it in the message if nothing does. */
    byte[] exchange(Frame.Kind kind, byte[] content, Duration timeout, String what) throws InterruptedException {
        requireNotPaused();
        long number = numbers.incrementAndGet();
        CompletableFuture<byte[]> answer = new CompletableFuture<>();
        pending.put(number, answer);
        try {
            if (gone.isDone()) {
                throw new ProcessGoneException(gone.join());
            }
            send(new Frame(kind, number, content), answer);
            return answer.get(Debugging.patience(timeout).toMillis(), TimeUnit.MILLISECONDS);
        } catch (TimeoutException late) {
            throw new CallTimeoutException(what + " on " + jvm + " had no answer within " + timeout, late);
        } catch (ExecutionException failure) {
            throw failure.getCause() instanceof RuntimeException known ? known : new IllegalStateException(failure);
        } finally {
            pending.remove(number);
            answer.cancel(false); // what was not written by now will not be
        }
    }

    void requireNotPaused() {
        if (jvm.pause().isInForce() && jvm.process().isAlive()) {
            throw new ProcessPausedException(jvm + " is paused and cannot answer: resume it first");
        }
    }

    /** Sends {@code frame} unless {@code answer} is done when its turn comes; fails that if the process is gone. */
    private void send(Frame frame, CompletableFuture<byte[]> answer) {
        try {
            writer.execute(() -> write(frame, answer));
        } catch (RejectedExecutionException closed) {
            answer.completeExceptionally(new ProcessGoneException(goneText()));
        }
    }

    private void write(Frame frame, CompletableFuture<byte[]> answer) {
        if (answer.isDone()) {
            return;
        }
        try {
            channel.write(frame);
        } catch (IOException failure) {
            answer.completeExceptionally(new ProcessGoneException(goneText() + ": " + failure));
        }
    }

    private void readAnswers(Runnable ended) {
        try {
            for (Frame frame = channel.read(); frame != null; frame = channel.read()) {
                if (!events.take(frame)) {
                    settle(frame);
                }
            }
        } catch (IOException | ClassNotFoundException | RuntimeException closedOrBroken) {
            jvm.signalKill(); // nothing can be asked of it any more
        } finally {
            events.close();
            ended.run();
            gone.complete(goneText());
            writer.shutdown();
            pending.values().forEach(waiting -> waiting.completeExceptionally(new ProcessGoneException(goneText())));
        }
    }

    private void settle(Frame frame) throws IOException, ClassNotFoundException {
        CompletableFuture<byte[]> waiting = pending.remove(frame.call());
        if (waiting == null) {
            return; // nobody waits any longer
        }
        if (frame.kind() == Frame.Kind.RETURNED) {
            waiting.complete(frame.content());
        } else if (Serialized.valueOf(frame.content()) instanceof RemoteProblem problem) {
            waiting.completeExceptionally(new RemoteCallException(jvm.name(), problem));
        } else {
            throw new IOException("malformed answer of kind " + frame.kind());
        }
    }

    String goneText() {
        Process process = jvm.process();
        String exit = process.isAlive() ? "its socket closed" : "exit code " + process.exitValue();
        return jvm + " is gone, " + exit + "; log " + log;
    }

    /** Takes nothing more. */
    @Override
    public void close() {
        writer.shutdown();
        try {
            channel.close();
        } catch (IOException failure) {
            throw new IllegalStateException("the socket of " + jvm + " does not close: " + failure, failure);
        }
    }
}
