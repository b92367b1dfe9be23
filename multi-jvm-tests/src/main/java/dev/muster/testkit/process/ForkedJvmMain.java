package dev.muster.testkit.process;

import dev.muster.testkit.control.AsyncDeliveryQueue;
import dev.muster.testkit.control.ConductorFrame;
import dev.muster.testkit.control.ControlChannel;
import dev.muster.testkit.control.ControlSerializer;
import dev.muster.testkit.control.EventPusher;
import dev.muster.testkit.control.NonBlockingOutput;
import dev.muster.testkit.stall.StallReport;
import dev.muster.testkit.stall.StallTicker;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;

/**
 * The main class of a forked JVM. It connects to the conductor's socket, starts the target that it receives, and runs
 * calls against it.
 *
 * <p>It exits when the socket closes. The kernel closes the sockets of a dead conductor, so a killed test leaves no
 * processes behind.
 */
public final class ForkedJvmMain {
    private static final int EXIT_CONDUCTOR_GONE = 3;
    private static final Duration FLUSH_TIMEOUT = Duration.ofSeconds(1);

    private final ControlChannel channel;
    private final NonBlockingOutput output;
    private final AsyncDeliveryQueue<ConductorFrame> events;
    private final ExecutorService workers = Executors.newCachedThreadPool(work -> {
        Thread thread = new Thread(work, "muster-testkit-call");
        thread.setDaemon(true);
        return thread;
    });
    private final AtomicReference<@Nullable AutoCloseable> target = new AtomicReference<>();

    private ForkedJvmMain(ControlChannel channel, NonBlockingOutput output) {
        this.channel = channel;
        this.output = output;
        this.events = EventPusher.connect(channel);
    }

    /**
     * Runs the JVM. The only argument is the path of the control socket. {@link Conductor} starts it; do not run it by
     * hand.
     */
    public static void main(String[] arguments) {
        NonBlockingOutput output = NonBlockingOutput.install();
        try (ControlChannel channel = ControlChannel.connect(Path.of(arguments[0]))) {
            new ForkedJvmMain(channel, output).serve();
            System.err.println("The conductor closed the control socket; halting");
        } catch (IOException failure) {
            System.err.println("The control socket failed; halting: " + failure);
        } finally {
            try {
                output.flush(FLUSH_TIMEOUT);
            } finally { // Halt even if flushing fails for lack of memory.
                Runtime.getRuntime().halt(EXIT_CONDUCTOR_GONE);
            }
        }
    }

    private void serve() throws IOException {
        try (StallTicker ticker = StallTicker.start(new StallReporter())) {
            serveCalls(ticker);
        }
    }

    private void serveCalls(StallTicker ticker) throws IOException {
        for (ConductorFrame frame = channel.read(); frame != null; frame = channel.read()) {
            ConductorFrame received = frame;
            workers.execute(() -> handleAndReply(received, ticker));
        }
    }

    private void handleAndReply(ConductorFrame frame, StallTicker ticker) {
        try {
            ConductorFrame result = execute(frame);
            // Clear an interrupt left by user code. Writing while interrupted would close the socket and end this JVM.
            Thread.interrupted();
            if (frame.kind() != ConductorFrame.Kind.CALL) {
                // Flush before replying, because the conductor kills this JVM after a stop or a failed start.
                events.flush(FLUSH_TIMEOUT);
                output.flush(FLUSH_TIMEOUT);
            }
            channel.write(result);
            if (frame.kind() == ConductorFrame.Kind.STOP) {
                exit(ticker);
            }
        } catch (InterruptedException | IOException failure) {
            System.err.println("Failed to reply to call " + frame.number() + ": " + failure);
        }
    }

    private static void exit(StallTicker ticker) throws InterruptedException {
        if (Boolean.getBoolean(CdsArchive.WARMUP_PROPERTY)) {
            ticker.closeAndJoin(FLUSH_TIMEOUT); // A JVM may crash if it links a lambda while writing its archive.
            System.exit(0);
        }
        Runtime.getRuntime().halt(0);
    }

    private ConductorFrame execute(ConductorFrame frame) {
        try {
            Object result = switch (frame.kind()) {
                case START -> startTarget(frame.content());
                case CALL -> runCall(frame.content());
                case STOP -> stopTarget();
                case RETURNED, FAILED, EVENT, BEAT, STALLED ->
                    throw new AssertionError("Unexpected frame from the conductor: " + frame.kind());
            };
            return new ConductorFrame(
                    ConductorFrame.Kind.RETURNED, frame.number(), ControlSerializer.serialize(result, "the result"));
        } catch (Throwable thrown) { // Anything that user code throws is returned to the caller.
            return new ConductorFrame(
                    ConductorFrame.Kind.FAILED,
                    frame.number(),
                    ControlSerializer.serialize(RemoteThrowable.of(thrown), "the failure"));
        }
    }

    private @Nullable Object startTarget(byte[] content) throws Exception {
        if (!(ControlSerializer.deserialize(content) instanceof TargetFactory<?> factory)) {
            throw new IllegalArgumentException("A start frame must contain a TargetFactory");
        }
        target.set(factory.start());
        return null;
    }

    @SuppressWarnings("unchecked") // The conductor's JvmProcess<T> guarantees that calls match the type of the target.
    private @Nullable Object runCall(byte[] content) throws Exception {
        if (!(ControlSerializer.deserialize(content) instanceof RemoteCall<?, ?> call)) {
            throw new IllegalArgumentException("A call frame must contain a RemoteCall");
        }
        AutoCloseable started = target.get();
        if (started == null) {
            throw new IllegalStateException("the target has not started yet");
        }
        return ((RemoteCall<AutoCloseable, ?>) call).call(started);
    }

    private @Nullable Object stopTarget() throws Exception {
        AutoCloseable started = target.getAndSet(null);
        if (started != null) {
            started.close();
        }
        return null;
    }

    /** Sends this JVM's heartbeats and stalls to the conductor. */
    private final class StallReporter implements StallTicker.Listener {
        @Override
        public void onHeartbeat(long nowNanos) {
            events.offer(new ConductorFrame(ConductorFrame.Kind.BEAT, nowNanos, new byte[0]));
        }

        @Override
        public void onStall(long fromNanos, long lengthNanos) {
            byte[] stalled = ControlSerializer.serialize(new StallReport(fromNanos, lengthNanos), "a stall");
            events.offer(new ConductorFrame(ConductorFrame.Kind.STALLED, System.nanoTime(), stalled));
        }
    }
}
