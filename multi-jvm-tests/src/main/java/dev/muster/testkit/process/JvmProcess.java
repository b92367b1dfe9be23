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
 * One forked JVM, seen from the conductor. Safe to use from several threads.
 *
 * @param <T> the target it started
 */
public final class JvmProcess<T extends AutoCloseable> {
    /** How many lines of a log are shown when something fails. */
    public static final int TAIL_LINES = 40;

    private static final Duration STOP_TIMEOUT = Duration.ofSeconds(40);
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
     * Begins to listen to it.
     *
     * @param clockFile what sets its clock if it has such equipment
     */
    void startListening(Path clockFile) {
        clock = features.contains(LaunchFeature.CLOCK) ? new WallClock(clockFile, this) : null;
        client.start(() -> stallMonitor.onSourceEnded(stallSourceName()));
    }

    /**
     * Starts the target of a process that {@link Conductor#forkIdle} forked; returns once it has started. Call it once.
     *
     * @throws StartException if the target failed to start or took longer than {@link Conductor#START_TIMEOUT}; the
     *     process has been killed then, and the message ends with the tail of its log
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
                    name + " did not start: " + failure.getMessage() + "\nits log ends:\n"
                            + LogTail.readLastLines(log, TAIL_LINES),
                    failure);
        }
    }

    /** The name given at launch. */
    public String name() {
        return name;
    }

    /** The process id. */
    public long pid() {
        return jvm.process().pid();
    }

    /** How a {@link StallMonitor} calls it: name and process id. */
    public String stallSourceName() {
        return jvm.toString();
    }

    /** Does {@code action} once the process has ended, in a thread of its own; at once if it has. */
    public void onExit(Runnable action) {
        jvm.onExit(action);
    }

    /** Whether it has ended. One whose socket has closed is about to: this returns once it has. */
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
     * What it ended with; 128 and the number of the signal if one ended it.
     *
     * @throws IllegalThreadStateException if it runs
     */
    public int exitCode() {
        return jvm.process().exitValue();
    }

    /** The processor time it has used so far, in all its threads, in user and system mode; zero once it is gone. */
    public Duration cpuTime() {
        return jvm.process().info().totalCpuDuration().orElse(Duration.ZERO);
    }

    /** The file its output goes to. */
    public Path log() {
        return log;
    }

    /** Whether the operating system still runs it. */
    public boolean isAlive() {
        return jvm.process().isAlive();
    }

    /**
     * Runs {@code call} on the target in the forked JVM and returns its result.
     *
     * @throws RefusedCallException if the call captures what is not serializable; names it
     * @throws RemoteCallException if the call threw, or returned what is not serializable
     * @throws ProcessGoneException if the process ended first
     * @throws ProcessPausedException if the process is paused; a call under way when the pause begins goes on after it
     * @throws CallTimeoutException if there was no answer within {@code timeout}; the call may still be running
     */
    @SuppressWarnings({"unchecked", "NullAway"}) // the bytes are those of the R that the call returned, null included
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
     * Makes an object in the forked JVM, once, and returns a stand-in whose methods run on that object, each in a thread of
     * its own. It is kept there until the JVM ends. {@code equals}, {@code hashCode} and {@code toString} are the
     * stand-in's.
     *
     * <p>A method throws {@link RefusedCallException} if an argument is not serializable and names it, and otherwise what
     * {@link #call} throws.
     *
     * @param type an interface
     * @param factory makes the object from the target
     * @param timeout of the making and of each method
     * @throws IllegalArgumentException if {@code type} is no interface
     */
    public <I> I remote(Class<I> type, RemoteCall<? super T, ? extends I> factory, Duration timeout)
            throws InterruptedException {
        return RemoteObject.createProxy(this, type, factory, timeout);
    }

    /** The stacks of all its threads. */
    public String threadDump(Duration timeout) throws InterruptedException {
        return call(target -> ThreadDump.ofThisJvm(), timeout);
    }

    /**
     * Stops every thread of the process, as SIGSTOP does; returns once they stand still. Its sockets stay open, and the
     * kernel accepts what is sent to them. Does nothing if it is paused. A paused process can be killed.
     *
     * @throws ProcessGoneException if the process is not running
     * @throws org.opentest4j.TestAbortedException if this system has no {@code /proc}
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

    /** The two faults that hold a process up share one injection: it lasts until neither is in force. */
    private void endInjectionIfNoFaultRemains() {
        if (!jvm.pauser().isPaused() && !cpuLimit.isActive()) {
            stallMonitor.endInjection(stallSourceName());
        }
    }

    /**
     * Lets a paused process go on, as SIGCONT does; returns once it does. Does nothing if it is not paused.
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

    /** Whether it runs, but is paused. */
    public boolean isPaused() {
        return jvm.pauser().isPaused() && isAlive();
    }

    /**
     * Lets the process have at most {@code share} of one processor's time, in every 100 ms. A later call replaces an
     * earlier one.
     *
     * @param share 0.01 to 64; 0.1 is a tenth of one processor, 2 is two processors
     * @throws ProcessGoneException if the process is not running
     * @throws org.opentest4j.TestAbortedException if this machine lets us set no such limit; says why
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

    /** Takes the limit of {@link #limitCpu} back, if there is one. */
    public void removeCpuLimit() {
        cpuLimit.removeLimit();
        endInjectionIfNoFaultRemains();
    }

    /**
     * Its wall clock, which can be set.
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
     * Closes the target, then ends the process.
     *
     * @throws ProcessPausedException if the process is paused; it has not been asked then, and can be killed
     * @throws CallTimeoutException if that takes longer than 40 seconds; the process has been killed then
     */
    public void stop() throws InterruptedException {
        client.requireNotPaused();
        try {
            client.sendAndAwaitReply(ConductorFrame.Kind.STOP, new byte[0], STOP_TIMEOUT, "stopping");
        } catch (ProcessGoneException alreadyExited) {
            // it ended before it could say that it had stopped: what we wanted
        } finally {
            kill();
        }
    }

    /** As {@link #stop}, but lets the JVM end in its own time; refuses an end that takes longer, or is not in good order. */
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
     * Kills the process at once, as {@code kill -9} does, and waits until it is gone, also in a thread that was interrupted
     * before. Does nothing if it is.
     */
    public void kill() {
        jvm.kill();
        client.close();
        cpuLimit.close();
    }

    /** The signal alone; {@link #kill} still has to follow. */
    public void signalKill() {
        jvm.killWithoutWaiting();
    }
}
