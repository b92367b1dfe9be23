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
 * The main class of a forked JVM: connects to the conductor's socket, starts the target it is sent, and runs calls on it.
 *
 * <p>It ends when the socket closes. The kernel closes a dead conductor's sockets, so a killed test leaves no process.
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

    /** Takes the path of the conductor's socket; started by {@link Conductor}, never by hand. */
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
            } finally { // also without memory for the last words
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
            Thread.interrupted(); // left by the user's code; a write would close the socket for it, and end this JVM
            if (frame.kind() != ConductorFrame.Kind.CALL) {
                events.flush(FLUSH_TIMEOUT); // before the answer: after a stop, or a start that failed, we are killed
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
            ticker.closeAndJoin(FLUSH_TIMEOUT); // a JVM that links a lambda while it writes its archive may crash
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
        } catch (Throwable thrown) { // whatever the user's code threw belongs to the caller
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

    @SuppressWarnings("unchecked") // the conductor's JvmProcess<T> pairs a TargetStart<T> with calls on T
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

    /** Tells the conductor that this JVM runs, and when it did not. */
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
