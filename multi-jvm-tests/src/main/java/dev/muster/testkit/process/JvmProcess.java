package dev.muster.testkit.process;

import dev.muster.harness.ChildJvm;
import dev.muster.harness.LogTail;
import dev.muster.harness.ProcessPauser;
import dev.muster.testkit.control.ConductorFrame;
import dev.muster.testkit.control.ControlChannel;
import dev.muster.testkit.control.ControlSerializer;
import dev.muster.testkit.control.RefusedCallException;
import dev.muster.testkit.limits.CpuLimit;
import dev.muster.testkit.stall.StallMonitor;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Assumptions;

/**
 * The conductor's handle to one forked JVM. Thread safe.
 *
 * @param <T> the type of the target object that the JVM hosts
 */
public final class JvmProcess<T extends AutoCloseable> {
    /** The number of log lines included in failure messages. */
    public static final int TAIL_LINES = 40;

    private static final Duration STOP_TIMEOUT = Duration.ofSeconds(90);
    private static final Duration EXIT_TIMEOUT = Duration.ofSeconds(20);

    private final String name;
    private final Path log;
    private final ChildJvm jvm;
    private final ControlClient client;
    private final StallMonitor stallMonitor;
    private final CpuLimit cpuLimit;
    private final Set<LaunchFeature> features;
    private volatile @Nullable WallClock clock;

    JvmProcess(JvmLaunchSpec launch, ChildJvm jvm, ControlChannel channel, StallMonitor stallMonitor) {
        this.name = launch.name();
        this.log = launch.log();
        this.features = launch.features();
        this.jvm = jvm;
        this.stallMonitor = stallMonitor;
        this.client = new ControlClient(
                jvm, log, channel, new ProcessEventDispatcher(launch, stallMonitor.listenerFor(stallSourceName())));
        this.cpuLimit = new CpuLimit(name, pid());
    }

    /**
     * Starts reading replies and events from the process.
     *
     * @param clockFile the file that controls its wall clock, if it was launched with that feature
     */
    void startListening(Path clockFile) {
        clock = features.contains(LaunchFeature.CLOCK) ? new WallClock(clockFile, this) : null;
        client.start(() -> stallMonitor.onSourceEnded(stallSourceName()));
    }

    /**
     * Starts the target in a process forked by {@link Conductor#forkIdle}, and returns once it has started. Call this
     * only once.
     *
     * @throws StartException if the target failed to start or exceeded {@link Conductor#START_TIMEOUT}. The process has
     *     been killed, and the message ends with the tail of its log
     */
    public void start(TargetFactory<T> start) throws InterruptedException {
        start(ControlSerializer.serialize(start, "the start of " + name));
    }

    void start(byte[] factoryBytes) throws InterruptedException {
        try {
            client.sendAndAwaitReply(ConductorFrame.Kind.START, factoryBytes, Conductor.START_TIMEOUT, "starting");
        } catch (RuntimeException failure) {
            kill();
            throw new StartException(
                    name + " did not start: " + failure.getMessage() + "\n" + describeLogEnd(log), failure);
        }
    }

    /** Returns the last lines of a process's log, or that it is empty, as the last clause of a failure message. */
    public static String describeLogEnd(Path log) {
        String tail = LogTail.readLastLines(log, TAIL_LINES);
        return tail.isBlank() ? "its log is empty" : "its log ends:\n" + tail;
    }

    public String name() {
        return name;
    }

    public long pid() {
        return jvm.process().pid();
    }

    /** Returns the name and pid that identify this process in the {@link StallMonitor}. */
    public String stallSourceName() {
        return jvm.toString();
    }

    /** Runs {@code action} on another thread when the process exits, or immediately if it already has. */
    public void onExit(Runnable action) {
        jvm.onExit(action);
    }

    /**
     * Returns whether the process has exited. If its socket has closed, the exit is imminent, so this waits up to 20
     * seconds for it.
     */
    public boolean hasEnded() {
        if (client.isClosed()) {
            jvm.process()
                    .onExit()
                    .completeOnTimeout(jvm.process(), EXIT_TIMEOUT.toMillis(), TimeUnit.MILLISECONDS)
                    .join();
        }
        return !isAlive();
    }

    /**
     * Returns the exit code, which is 128 plus the signal number if a signal killed the process.
     *
     * @throws IllegalThreadStateException if the process is still running
     */
    public int exitCode() {
        return jvm.process().exitValue();
    }

    /** Returns the user and system CPU time of all threads so far, or zero after the process has exited. */
    public Duration cpuTime() {
        return jvm.process().info().totalCpuDuration().orElse(Duration.ZERO);
    }

    /** Returns the file that receives the output of the process. */
    public Path log() {
        return log;
    }

    public boolean isAlive() {
        return jvm.process().isAlive();
    }

    /**
     * Runs {@code call} against the target in the forked JVM and returns its result.
     *
     * @throws RefusedCallException if the call captures a value that is not serializable
     * @throws RemoteCallException if the call threw or returned a value that is not serializable
     * @throws ProcessGoneException if the process exited before replying
     * @throws ProcessPausedException if the process is paused; a call that is in progress when a pause begins continues
     *     after it
     * @throws CallTimeoutException if no reply arrived within {@code timeout}; the call may still be running
     */
    // The reply is the serialized R that the call returned, which may be null.
    @SuppressWarnings({"unchecked", "NullAway"})
    public <R> R call(RemoteCall<? super T, R> call, Duration timeout) throws InterruptedException {
        byte[] bytes = ControlSerializer.serialize(call, "a call on " + name);
        byte[] reply = client.sendAndAwaitReply(ConductorFrame.Kind.CALL, bytes, timeout, "a call");
        try {
            return (R) ControlSerializer.deserialize(reply);
        } catch (IOException | ClassNotFoundException failure) {
            throw new IllegalStateException(
                    "Failed to deserialize the result of a call on " + name + ": " + failure, failure);
        }
    }

    /**
     * Creates an object in the forked JVM and returns a proxy whose methods run on that object, each on its own thread.
     * The object lives until the JVM exits. {@code equals}, {@code hashCode} and {@code toString} are handled locally.
     *
     * <p>A proxy method throws {@link RefusedCallException} if an argument is not serializable, and otherwise the same
     * exceptions as {@link #call}.
     *
     * @param type the interface of the proxy
     * @param factory creates the object from the target
     * @param timeout the timeout of the creation and of each method call
     * @throws IllegalArgumentException if {@code type} is not an interface
     */
    public <I> I remote(Class<I> type, RemoteCall<? super T, ? extends I> factory, Duration timeout)
            throws InterruptedException {
        return RemoteObject.createProxy(this, type, factory, timeout);
    }

    /** Returns the stack traces of all threads in the process. */
    public String threadDump(Duration timeout) throws InterruptedException {
        return call(target -> ThreadDump.ofThisJvm(), timeout);
    }

    /**
     * Pauses the process with SIGSTOP and returns once all its threads have stopped. Its sockets stay open and the
     * kernel keeps accepting data for them. Does nothing if it is already paused. A paused process can be killed.
     *
     * @throws ProcessGoneException if the process is not running
     * @throws org.opentest4j.TestAbortedException if the system has no {@code /proc}
     */
    public void pause() throws InterruptedException {
        requireRunning();
        Assumptions.assumeTrue(
                ProcessPauser.canObserveThreadStates(),
                "Pausing a process needs /proc to confirm that it has stopped, and this system has none");
        stallMonitor.beginInjection(stallSourceName());
        try {
            jvm.pauser().pause();
        } catch (IOException failure) {
            throw new UncheckedIOException("Failed to pause " + name, failure);
        } finally {
            endInjectionIfNoFaultRemains();
        }
    }

    /** A pause and a CPU limit count as a single injection in the stall monitor, which lasts until both have ended. */
    private void endInjectionIfNoFaultRemains() {
        if (!jvm.pauser().isPaused() && !cpuLimit.isActive()) {
            stallMonitor.endInjection(stallSourceName());
        }
    }

    /**
     * Resumes the process with SIGCONT and returns once it is running. Does nothing if it is not paused.
     *
     * @throws ProcessGoneException if the process is not running
     */
    public void resume() throws InterruptedException {
        requireRunning();
        try {
            jvm.pauser().resume();
        } catch (IOException failure) {
            throw new UncheckedIOException("Failed to resume " + name, failure);
        } finally {
            endInjectionIfNoFaultRemains();
        }
    }

    public boolean isPaused() {
        return jvm.pauser().isPaused() && isAlive();
    }

    /**
     * Limits the CPU time of the process in every period of 100 ms, replacing any earlier limit.
     *
     * @param share the number of processors, from 0.01 to 64; 0.1 is a tenth of one processor
     * @throws ProcessGoneException if the process is not running
     * @throws org.opentest4j.TestAbortedException if this machine does not allow CPU limits
     */
    public void limitCpu(double share) {
        requireRunning();
        stallMonitor.beginInjection(stallSourceName());
        try {
            cpuLimit.set(share);
        } finally {
            endInjectionIfNoFaultRemains();
        }
    }

    public void removeCpuLimit() {
        cpuLimit.removeLimit();
        endInjectionIfNoFaultRemains();
    }

    /**
     * Returns the adjustable wall clock of the process.
     *
     * @throws IllegalStateException if it was launched without {@link LaunchFeature#CLOCK}
     */
    public WallClock clock() {
        WallClock adjustableClock = clock;
        if (adjustableClock == null) {
            throw new IllegalStateException(
                    "The clock of " + name + " can be set only if it was launched with LaunchFeature.CLOCK");
        }
        return adjustableClock;
    }

    private void requireRunning() {
        if (!isAlive()) {
            throw new ProcessGoneException(client.describeExit());
        }
    }

    /**
     * Closes the target and then terminates the process.
     *
     * @throws ProcessPausedException if the process is paused; no stop request has been sent, and it can still be
     *     killed
     * @throws CallTimeoutException if stopping takes longer than 90 seconds; the process has been killed
     */
    public void stop() throws InterruptedException {
        client.requireNotPaused();
        try {
            client.sendAndAwaitReply(ConductorFrame.Kind.STOP, new byte[0], STOP_TIMEOUT, "stopping");
        } catch (ProcessGoneException alreadyExited) {
            // The process exited before it could acknowledge the stop, which is the desired result.
        } finally {
            kill();
        }
    }

    /**
     * Like {@link #stop}, but waits for the JVM to exit on its own. Throws if it exceeds the timeout or exits with a
     * nonzero code.
     */
    void stopGracefully(Duration timeout) throws InterruptedException {
        try {
            client.sendAndAwaitReply(ConductorFrame.Kind.STOP, new byte[0], STOP_TIMEOUT, "stopping");
            if (!jvm.awaitExitOrKill(timeout) || exitCode() != 0) {
                throw new IllegalStateException(
                        name + " did not exit with code 0 within " + timeout + " of being stopped");
            }
        } finally {
            kill();
        }
    }

    /**
     * Kills the process immediately, like {@code kill -9}, and waits until it has exited, even if the calling thread is
     * interrupted. Does nothing if it has already exited.
     */
    public void kill() {
        jvm.kill();
        client.close();
        cpuLimit.close();
    }

    /** Sends the kill signal without waiting. {@link #kill} must still be called to release resources. */
    public void signalKill() {
        jvm.killWithoutWaiting();
    }
}
