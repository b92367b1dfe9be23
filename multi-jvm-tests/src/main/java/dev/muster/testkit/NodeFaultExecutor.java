package dev.muster.testkit;

import dev.muster.faults.Effect;
import dev.muster.faults.FaultKind;
import dev.muster.faults.FaultPlan;
import dev.muster.faults.Slowness;
import dev.muster.faults.link.ActiveFaults;
import dev.muster.testkit.process.Debugging;
import dev.muster.testkit.process.StartException;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.jspecify.annotations.Nullable;

/**
 * Applies the node faults of a plan: crashes, pauses, CPU limits, clock jumps and a full disk. It reconciles each node
 * with the set of active faults, so overlapping faults on one node end when the last of them does. Each node has its
 * own task queue, so a slow restart does not delay other nodes. Thread safe.
 */
final class NodeFaultExecutor implements AutoCloseable {
    private static final double MIN_SHARE = 0.01;

    private final Cluster cluster;
    private final ClusterFaults faults;
    private final ExecutorService workers = Executors.newCachedThreadPool(task -> {
        Thread thread = new Thread(task, "muster-testkit-faults");
        thread.setDaemon(true);
        return thread;
    });
    private final TreeMap<String, CompletableFuture<Void>> queues = new TreeMap<>();
    private final List<RuntimeException> failures = new CopyOnWriteArrayList<>();
    private final List<PlanRun> runs = new CopyOnWriteArrayList<>();
    // The nodes that this executor has changed and must restore.
    private final Set<String> crashed = ConcurrentHashMap.newKeySet();
    private final Set<String> paused = ConcurrentHashMap.newKeySet();
    private final Set<String> slowed = ConcurrentHashMap.newKeySet();
    private boolean isDiskFull;

    NodeFaultExecutor(Cluster cluster, ClusterFaults faults) {
        this.cluster = cluster;
        this.faults = faults;
        faults.setNodeFaultListener(this::reconcileAll);
    }

    /** Schedules the reconciliation of every node with the active faults. */
    void reconcileAll() {
        cluster.nodes().forEach(node -> enqueue(node, () -> reconcile(node)));
        reconcileDisk();
    }

    /** Schedules a kill and restart of the node. */
    void restart(String name) {
        ClusterNode node = cluster.node(name);
        enqueue(node, () -> {
            if (node.isAlive()) {
                node.kill();
                tryRestart(node);
                reconcile(node);
            }
        });
    }

    private synchronized void enqueue(ClusterNode node, Runnable task) {
        CompletableFuture<Void> previous = queues.getOrDefault(node.name(), CompletableFuture.completedFuture(null));
        queues.put(node.name(), previous.thenRunAsync(() -> runRecordingFailure(task), workers));
    }

    private void runRecordingFailure(Runnable task) {
        try {
            task.run();
        } catch (RuntimeException failure) {
            failures.add(failure);
        }
    }

    /**
     * Waits until all scheduled tasks have finished. The timeout outlasts a restarted node's attempt to join.
     *
     * @throws RuntimeException the failure of one of the tasks
     */
    void await() {
        Duration timeout = Cluster.PATIENCE;
        CompletableFuture<Void> all;
        synchronized (this) {
            all = CompletableFuture.allOf(queues.values().toArray(CompletableFuture[]::new));
        }
        try {
            all.get(Debugging.effectiveTimeout(timeout).toMillis(), TimeUnit.MILLISECONDS);
        } catch (InterruptedException interrupted) {
            throw Interruptions.toUnchecked(interrupted);
        } catch (TimeoutException timedOut) {
            throw new AssertionError("Timed out after " + timeout.toSeconds() + " s applying node faults", timedOut);
        } catch (ExecutionException failure) {
            throw new IllegalStateException("Failed to apply a node fault", failure.getCause());
        }
        if (!failures.isEmpty()) {
            throw failures.remove(0);
        }
    }

    private void reconcile(ClusterNode node) {
        String name = node.name();
        if (isActive(FaultKind.CRASH, name)) {
            crash(node);
            return;
        }
        if (crashed.remove(name) && !node.isAlive()) {
            tryRestart(node);
        }
        if (node.isAlive()) {
            applyCpuLimit(node, faults.queryActiveFaults(active -> findSlowness(active, name)));
            applyClockOffset(node, faults.queryActiveFaults(active -> totalClockOffset(active, name)));
            setPaused(node, isActive(FaultKind.PAUSE, name));
        }
    }

    private void crash(ClusterNode node) {
        if (node.isAlive()) {
            node.kill();
            crashed.add(node.name());
        }
    }

    /**
     * Restarts the node without waiting for other restarts: when most nodes are gone, several new ones may be needed to
     * form a cluster.
     */
    private void tryRestart(ClusterNode node) {
        try {
            node.restart();
        } catch (StartException startFailure) {
            // A node may fail to join during a partition. Cluster.recover() starts it again.
            cluster.note(node.name() + " could not start under the active faults");
        }
    }

    private void setPaused(ClusterNode node, boolean shouldPause) {
        if (shouldPause && !node.isPaused()) {
            node.pause();
            paused.add(node.name());
        } else if (!shouldPause && paused.remove(node.name()) && node.isPaused()) {
            node.resume();
        }
    }

    private void applyCpuLimit(ClusterNode node, @Nullable Slowness slowness) {
        if (slowness != null) {
            node.cpuQuota(cpuShare(slowness));
            slowed.add(node.name());
        } else if (slowed.remove(node.name())) {
            node.unlimited();
        }
    }

    /** Converts a slowness to a CPU share: the time slice divided by the slice plus the mean gap. */
    static double cpuShare(Slowness slowness) {
        double gapNanos = (slowness.leastGapNanos() + slowness.mostGapNanos()) / 2.0;
        return Math.max(MIN_SHARE, slowness.sliceNanos() / (slowness.sliceNanos() + gapNanos));
    }

    private static @Nullable Slowness findSlowness(ActiveFaults active, String name) {
        Slowness last = null;
        for (Effect effect : active.effects()) {
            if (effect instanceof Effect.Slow slow && slow.name().equals(name)) {
                last = slow.slowness();
            }
        }
        return last;
    }

    private static Duration totalClockOffset(ActiveFaults active, String name) {
        long nanos = 0;
        for (Effect effect : active.effects()) {
            if (effect instanceof Effect.Clock clock && clock.name().equals(name)) {
                nanos += clock.offsetNanos();
            }
        }
        return Duration.ofNanos(nanos);
    }

    private void applyClockOffset(ClusterNode node, Duration offset) {
        if (cluster.isDeclared(FaultKind.CLOCK)) {
            Duration difference = offset.minus(node.clock().offset());
            if (!difference.isZero()) {
                node.clock().jump(difference);
            }
        }
    }

    /** Keeps the shared disk full while a disk fault is active for any node. */
    private synchronized void reconcileDisk() {
        boolean shouldBeFull = cluster.nodes().stream().anyMatch(node -> isActive(FaultKind.DISK_FULL, node.name()));
        if (shouldBeFull != isDiskFull) {
            isDiskFull = shouldBeFull;
            if (shouldBeFull) {
                cluster.disk().fill();
            } else {
                cluster.disk().free();
            }
        }
    }

    private boolean isActive(FaultKind kind, String name) {
        return faults.queryActiveFaults(active -> active.isOn(kind, name));
    }

    PlanRun startPlan(FaultPlan plan) {
        PlanRun run = new PlanRun(plan, faults, this);
        runs.add(run);
        return run.start();
    }

    /** Aborts all plans and stops applying faults. */
    @Override
    public void close() {
        runs.forEach(PlanRun::abandon);
        workers.shutdownNow();
    }
}
