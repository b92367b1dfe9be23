package dev.muster.testkit;

import dev.muster.faults.FaultKind;
import dev.muster.harness.LogTail;
import dev.muster.runtime.Node;
import dev.muster.testkit.control.RefusedCallException;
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

/** One node of a {@link Cluster}: a JVM of its own, which keeps its name and address when it is restarted. Thread safe. */
public final class ClusterNode {
    private static final Duration CALL_TIMEOUT = Duration.ofSeconds(90);

    private final Cluster cluster;
    private final String name;
    private final String address;
    private volatile JvmProcess<Node> process;
    /** Whether its present JVM has been told to end, or was expected to. */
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

    /** How its JVM ended, if this test neither ended it nor waited for that. */
    Optional<String> describeUnexpectedExit() {
        return isExitExpected || !process.hasEnded()
                ? Optional.empty()
                : Optional.of(name + " (pid " + pid() + ") exited unexpectedly, exit code " + process.exitCode()
                        + "; its log ends:\n" + LogTail.readLastLines(log(), JvmProcess.TAIL_LINES));
    }

    /** From now on the end of its JVM is no failure. */
    void expectExit() {
        isExitExpected = true;
    }

    /** {@code n1}, {@code n2}, ... in the order of their first start. */
    public String name() {
        return name;
    }

    /** Where the other nodes reach it, as {@code host:port}. */
    public String address() {
        return address;
    }

    /** The process id of its present or last JVM. */
    public long pid() {
        return process.pid();
    }

    /** Whether its JVM runs. */
    public boolean isAlive() {
        return process.isAlive();
    }

    /** The file with its output, of all its runs. */
    public Path log() {
        return process.log();
    }

    /**
     * Runs {@code call} in this node's JVM and returns the result; waits at most 90 seconds.
     *
     * @throws RefusedCallException if the lambda captures what cannot be serialized, such as a field of the test
     * @throws RemoteCallException if the call threw, or returned what cannot be serialized
     * @throws ProcessGoneException if the JVM is not running, or ended during the call
     * @throws ProcessPausedException if the node is paused; a call under way when the pause begins goes on after it
     * @throws CallTimeoutException if the call took longer
     */
    public <R> R call(RemoteCall<Node, R> call) {
        return call(call, CALL_TIMEOUT);
    }

    /** As {@link #call(RemoteCall)}, with its own timeout. */
    public <R> R call(RemoteCall<Node, R> call, Duration timeout) {
        try {
            return process.call(call, timeout);
        } catch (InterruptedException interrupted) {
            throw Interruptions.toUnchecked(interrupted);
        }
    }

    /** As {@link #call(RemoteCall)}, without a result. */
    public void run(RemoteAction<Node> action) {
        call(node -> {
            action.run(node);
            return 0;
        });
    }

    /**
     * An object that lives in this node's JVM, by an interface of it: each call of a method runs there and returns its
     * result. It lives as long as the JVM.
     *
     * @param type an interface whose methods take and return what can be serialized
     * @param factory makes the object, in the node's JVM
     */
    public <I> I remote(Class<I> type, RemoteCall<Node, ? extends I> factory) {
        try {
            return process.remote(type, factory, CALL_TIMEOUT);
        } catch (InterruptedException interrupted) {
            throw Interruptions.toUnchecked(interrupted);
        }
    }

    /** The cluster as this node sees it now, one line per member: address, status, and whether it is reachable. Asks it. */
    public List<String> members() {
        return members(CALL_TIMEOUT);
    }

    List<String> members(Duration timeout) {
        return call(node -> View.of(node.membership()).lines(), timeout);
    }

    /** The newest view that its present JVM has pushed; empty before the first, soon after its start. Does not ask it. */
    public Optional<View> view() {
        return events().latestView(name);
    }

    /** Whether its present JVM runs but is no member any more, as that of a downed node. Does not ask it. */
    public boolean isTerminated() {
        return events().isTerminated(name);
    }

    /** Waits until it has pushed a view as {@code predicate}. */
    public void awaitView(String description, Duration timeout, Predicate<View> predicate) {
        cluster.await(
                name + ": " + description,
                timeout,
                () -> view().filter(predicate).isPresent());
    }

    /** The first event as {@code predicate} that it has pushed or pushes within that time. */
    public ClusterEvent awaitEvent(String description, Duration timeout, Predicate<ClusterEvent> predicate) {
        return cluster.awaitEvent(
                name + ": " + description, timeout, event -> event.node().equals(name) && predicate.test(event));
    }

    /** Waits until its present JVM is no member any more, as that of a downed node: {@link NodeTerminated}. */
    public void awaitTerminated(Duration timeout) {
        cluster.await(name + " terminates", timeout, this::isTerminated);
    }

    private NodeEventLog events() {
        return cluster.recorder().events();
    }

    /** Kills the JVM at once, as {@code kill -9} does, and waits until the process is gone. */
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
     * Waits until its JVM ends by itself, and returns its exit code. A JVM that ends by itself fails the test, unless this is
     * called before or after.
     *
     * @throws AssertionError if it does not within that time
     */
    public int awaitExit(Duration timeout) {
        expectExit();
        cluster.await(name + " exits", timeout, () -> !isAlive());
        return process.exitCode();
    }

    /**
     * Holds the node still, as SIGSTOP does: no thread of it runs, while its sockets stay open and the kernel accepts what
     * is sent to them. This is what a long garbage collection or a suspended virtual machine looks like from outside.
     * Returns once it stands still. A paused node can be killed; it does not outlive the test.
     *
     * @throws ProcessGoneException if the JVM is not running
     * @throws org.opentest4j.TestAbortedException if this system has no {@code /proc} that shows it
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
     * Lets a paused node go on; returns once it does. Does nothing if it is not paused.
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

    /** Whether its JVM runs, but is paused: it cannot be called. */
    public boolean isPaused() {
        return process.isPaused();
    }

    /**
     * Lets the node's JVM have at most this share of one processor's time, in every 100 ms, by a control group: a node that
     * is slow but runs. A later call replaces an earlier one; a restart ends the limit.
     *
     * @param share 0.01 to 64; 0.1 is a tenth of one processor, 2 is two processors
     * @throws ProcessGoneException if the JVM is not running
     * @throws org.opentest4j.TestAbortedException if this machine lets no test set such a limit: JUnit skips the test and
     *     shows the reason
     */
    public void cpuQuota(double share) {
        cluster.recorder().recordAction("limit " + name + " to " + share + " of a processor");
        process.limitCpu(share);
    }

    /** Takes the limit of {@link #cpuQuota} back, if there is one. */
    public void unlimited() {
        cluster.recorder().recordAction("remove the CPU limit of " + name);
        process.removeCpuLimit();
    }

    /**
     * Its wall clock.
     *
     * @throws IllegalStateException if {@link ClusterTest#faults} lacks {@code FaultKind.CLOCK}
     */
    public NodeClock clock() {
        cluster.requireDeclared(FaultKind.CLOCK);
        return new NodeClock(name, process.clock(), cluster.recorder());
    }

    /** The processor time of its present JVM so far; zero when that has ended, or the system does not tell. */
    public Duration cpuTime() {
        return process.cpuTime();
    }

    /**
     * Lets the node leave the cluster and its JVM end.
     *
     * @throws ProcessPausedException if the node is paused; it has not been asked then
     * @throws CallTimeoutException if that takes longer than 40 seconds; the JVM has been killed then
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
     * Starts a new JVM for this node, of the same release, at the same address and with the same data; returns once it is up.
     *
     * @throws IllegalStateException if it still runs
     */
    public void restart() {
        requireNotRunning();
        watchForExit(cluster.launch(name, launched -> {
            process = launched;
            isExitExpected = false;
            return launched;
        }));
    }

    /** As {@link #restart()}, with another release, which it keeps in later restarts. */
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
