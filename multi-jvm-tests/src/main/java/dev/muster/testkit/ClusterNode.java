package dev.muster.testkit;

import dev.muster.faults.FaultKind;
import dev.muster.runtime.Node;
import dev.muster.testkit.control.RefusedCallException;
import dev.muster.testkit.formation.NodeTerminated;
import dev.muster.testkit.process.CallTimeoutException;
import dev.muster.testkit.process.JvmProcess;
import dev.muster.testkit.process.ProcessGoneException;
import dev.muster.testkit.process.ProcessPausedException;
import dev.muster.testkit.process.RemoteAction;
import dev.muster.testkit.process.RemoteCall;
import dev.muster.testkit.process.RemoteCallException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;

/**
 * One node of a {@link Cluster}, running in its own JVM. It keeps its name, address and data across restarts. Use it to
 * run code on the node and to inject process faults:
 *
 * <pre>{@code
 * ClusterNode n1 = cluster.node("n1");
 * n1.run(node -> node.counters().get("visits").increment());
 * n1.kill();
 * n1.restart();
 * }</pre>
 *
 * <p>This class is thread safe.
 */
public final class ClusterNode {
    private static final Duration CALL_TIMEOUT = Duration.ofSeconds(90);

    private final Cluster cluster;
    private final String name;
    private final String address;
    private volatile JvmProcess<Node> process;
    /** Whether the test has stopped or killed the current JVM, or is waiting for it to exit. */
    private volatile boolean isExitExpected;

    ClusterNode(Cluster cluster, String name, String address, JvmProcess<Node> process) {
        this.cluster = cluster;
        this.name = name;
        this.address = address;
        this.process = process;
        watchForExit(process);
    }

    private void watchForExit(JvmProcess<Node> launched) {
        launched.onExit(() -> {
            if (launched == process && !isExitExpected) {
                cluster.recorder().recordAction(name + " exited on its own, exit code " + launched.exitCode());
                recordExit(System.nanoTime());
            }
        });
    }

    private void recordExit(long nanos) {
        cluster.onNodeExited(this);
        cluster.recorder().recordNodeExit(name, nanos);
    }

    /** Returns the exit code and log tail if the JVM has exited unexpectedly. */
    Optional<String> describeUnexpectedExit() {
        return isExitExpected || !process.hasEnded()
                ? Optional.empty()
                : Optional.of(name + " (pid " + pid() + ") exited unexpectedly, exit code " + process.exitCode() + "; "
                        + JvmProcess.describeLogEnd(log()));
    }

    /** Prevents the exit of the current JVM from failing the test. */
    void expectExit() {
        isExitExpected = true;
    }

    /**
     * Returns the node's name: {@code n1}, {@code n2} and so on, in the order in which the nodes were first started.
     */
    public String name() {
        return name;
    }

    /** Returns the address at which other nodes reach this node, as {@code host:port}. */
    public String address() {
        return address;
    }

    /** Returns the process id of the node's current or most recent JVM. */
    public long pid() {
        return process.pid();
    }

    /** Returns whether the node's JVM is running. A paused JVM counts as running. */
    public boolean isAlive() {
        return process.isAlive();
    }

    /** Returns the log file, which contains the output of all JVMs that have run this node. */
    public Path log() {
        return process.log();
    }

    /**
     * Runs {@code call} in this node's JVM and returns its result, waiting at most 90 seconds. The call runs on its own
     * thread there and may block.
     *
     * @throws RefusedCallException if the lambda captures a value that is not serializable, such as the test instance
     * @throws RemoteCallException if the call threw or returned a value that is not serializable
     * @throws ProcessGoneException if the JVM is not running or exits during the call
     * @throws ProcessPausedException if the node is paused; a call that is in progress when a pause begins continues
     *     after it
     * @throws CallTimeoutException if the call times out; it may still be running
     */
    public <R> R call(RemoteCall<Node, R> call) {
        return call(call, CALL_TIMEOUT);
    }

    /** Like {@link #call(RemoteCall)}, with the given timeout. */
    public <R> R call(RemoteCall<Node, R> call, Duration timeout) {
        try {
            return process.call(call, timeout);
        } catch (InterruptedException interrupted) {
            throw Interruptions.toUnchecked(interrupted);
        }
    }

    /** Like {@link #call(RemoteCall)}, for an action without a result. */
    public void run(RemoteAction<Node> action) {
        call(node -> {
            action.run(node);
            return 0;
        });
    }

    /**
     * Creates an object in this node's JVM and returns a proxy for it. Each method call on the proxy runs on the node,
     * with the timeout and exceptions of {@link #call(RemoteCall)}. The object lives until that JVM exits.
     *
     * @param type an interface whose parameters and results are serializable
     * @param factory creates the object in the node's JVM
     */
    public <I> I remote(Class<I> type, RemoteCall<Node, ? extends I> factory) {
        try {
            return process.remote(type, factory, CALL_TIMEOUT);
        } catch (InterruptedException interrupted) {
            throw Interruptions.toUnchecked(interrupted);
        }
    }

    /**
     * Queries the node for its current view of the membership. Returns one line per member, with its address, status
     * and reachability.
     */
    public List<String> members() {
        return members(CALL_TIMEOUT);
    }

    List<String> members(Duration timeout) {
        return call(node -> View.of(node.membership()).lines(), timeout);
    }

    /**
     * Returns the latest view that the current JVM has pushed, without calling the node. The result is empty until the
     * first push, shortly after startup.
     */
    public Optional<View> view() {
        return events().latestView(name);
    }

    /**
     * Returns whether the node in the current JVM has been removed from the cluster, for example after being downed.
     * The JVM may still be running. This method does not call the node.
     */
    public boolean isTerminated() {
        return events().isTerminated(name);
    }

    /**
     * Waits until the latest {@link #view} of this node matches {@code predicate}.
     *
     * @param description describes the expected view in the timeline and the failure message
     * @throws AssertionError if the wait times out
     */
    public void awaitView(String description, Duration timeout, Predicate<View> predicate) {
        cluster.await(
                name + ": " + description,
                timeout,
                () -> view().filter(predicate).isPresent());
    }

    /** Like {@link Cluster#awaitEvent}, but considers only events that this node pushed. */
    public ClusterEvent awaitEvent(String description, Duration timeout, Predicate<ClusterEvent> predicate) {
        return cluster.awaitEvent(
                name + ": " + description, timeout, event -> event.node().equals(name) && predicate.test(event));
    }

    /**
     * Waits until the node has been removed from the cluster, for example after being downed. See
     * {@link NodeTerminated}.
     *
     * @throws AssertionError if the wait times out
     */
    public void awaitTerminated(Duration timeout) {
        cluster.await(name + " terminates", timeout, this::isTerminated);
    }

    private NodeEventLog events() {
        return cluster.recorder().events();
    }

    /** Kills the JVM immediately, like {@code kill -9}, and waits until the process has exited. */
    public void kill() {
        cluster.recorder().recordAction("kill " + name);
        boolean wasAlive = isAlive();
        long nanos = System.nanoTime();
        expectExit();
        process.kill();
        if (wasAlive) {
            recordExit(nanos);
        }
    }

    /**
     * Waits until the JVM exits on its own and returns its exit code. A JVM that exits on its own fails the test unless
     * this method is called, before or after the exit.
     *
     * @throws AssertionError if the wait times out
     */
    public int awaitExit(Duration timeout) {
        expectExit();
        cluster.await(name + " exits", timeout, () -> !isAlive());
        return process.exitCode();
    }

    /**
     * Pauses the JVM with SIGSTOP and returns once all its threads have stopped. Its sockets stay open and the kernel
     * keeps accepting data for them, so other nodes see the same thing as during a long garbage collection or a
     * suspended virtual machine. A paused node can be killed, and does not outlive the test.
     *
     * @throws ProcessGoneException if the JVM is not running
     * @throws org.opentest4j.TestAbortedException if the system has no {@code /proc}, which is needed to confirm the
     *     pause
     */
    public void pause() {
        cluster.recorder().recordAction("pause " + name);
        cluster.resources().attachments().onNodeNotCallable(name);
        try {
            process.pause();
        } catch (InterruptedException interrupted) {
            throw Interruptions.toUnchecked(interrupted);
        }
    }

    /**
     * Resumes a paused JVM and returns once it is running again. Does nothing if it is not paused.
     *
     * @throws ProcessGoneException if the JVM is not running
     */
    public void resume() {
        cluster.recorder().recordAction("resume " + name);
        try {
            boolean wasPaused = isPaused();
            process.resume();
            if (wasPaused) {
                cluster.resources().attachments().onNodeCallable(name);
            }
        } catch (InterruptedException interrupted) {
            throw Interruptions.toUnchecked(interrupted);
        }
    }

    /** Returns whether the JVM is alive but paused, in which case it cannot be called. */
    public boolean isPaused() {
        return process.isPaused();
    }

    /**
     * Limits the JVM's CPU time with a control group, to simulate a slow node. The quota is enforced in periods of 100
     * ms. A later call replaces the limit, and a restart removes it.
     *
     * @param share the number of processors, from 0.01 to 64; 0.1 is a tenth of one processor
     * @throws ProcessGoneException if the JVM is not running
     * @throws org.opentest4j.TestAbortedException if this machine does not allow CPU limits; JUnit skips the test and
     *     shows the reason
     */
    public void cpuQuota(double share) {
        cluster.recorder().recordAction("limit " + name + " to " + share + " of a processor");
        process.limitCpu(share);
    }

    /** Removes the limit set by {@link #cpuQuota}, if any. */
    public void unlimited() {
        cluster.recorder().recordAction("remove the CPU limit of " + name);
        process.removeCpuLimit();
    }

    /**
     * Returns the wall clock of the node's current JVM, which the test can move.
     *
     * @throws IllegalStateException if {@link ClusterTest#faults} does not include {@code FaultKind.CLOCK}
     */
    public NodeClock clock() {
        cluster.requireDeclared(FaultKind.CLOCK);
        return new NodeClock(name, process.clock(), cluster.recorder());
    }

    /**
     * Returns the CPU time that the current JVM has used, or zero if it has exited or the system does not report it.
     */
    public Duration cpuTime() {
        return process.cpuTime();
    }

    /**
     * Makes the node leave the cluster gracefully and waits until its JVM has exited.
     *
     * @throws ProcessPausedException if the node is paused; no stop request has been sent
     * @throws CallTimeoutException if stopping takes longer than 90 seconds; the JVM has been killed
     */
    public void stop() {
        cluster.recorder().recordAction("stop " + name);
        boolean wasAlive = isAlive();
        expectExit();
        try {
            process.stop();
        } catch (InterruptedException interrupted) {
            throw Interruptions.toUnchecked(interrupted);
        } finally {
            if (wasAlive && !isAlive()) {
                recordExit(System.nanoTime());
            }
        }
    }

    /**
     * Starts a new JVM for this node with the same release, address and data, and returns once the node is up.
     *
     * @throws IllegalStateException if the previous JVM is still running
     */
    public void restart() {
        requireNotRunning();
        watchForExit(cluster.launch(name, launched -> {
            process = launched;
            isExitExpected = false;
            return launched;
        }));
    }

    /** Like {@link #restart()}, but switches to the given release. Later restarts keep that release. */
    public void restart(Release release) {
        requireNotRunning();
        cluster.launcher().setRelease(name, release);
        restart();
    }

    private void requireNotRunning() {
        if (isAlive()) {
            throw new IllegalStateException(name + " must be killed or stopped before it is restarted");
        }
    }

    String threadDump(Duration timeout) {
        try {
            return process.threadDump(timeout);
        } catch (InterruptedException interrupted) {
            throw Interruptions.toUnchecked(interrupted);
        }
    }

    @Override
    public String toString() {
        String state = isPaused() ? ", paused" : !isAlive() ? ", not running" : isTerminated() ? ", terminated" : "";
        return name + " (" + address() + ", pid " + pid() + state + ")";
    }
}
