package dev.muster.testkit;

import dev.muster.faults.Effect;
import dev.muster.faults.FaultPlan;
import dev.muster.faults.plan.PlanSchedule;
import dev.muster.faults.plan.PlanSchedule.Moment;
import dev.muster.faults.plan.PlanSchedule.Step;
import dev.muster.testkit.process.Debugging;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.OptionalLong;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;

/**
 * A {@link FaultPlan} that is being executed on a cluster; see {@link Cluster#run}. The plan's times are relative to
 * its start and are measured in real time, so two runs of the same plan are similar but not identical. This class is
 * thread safe.
 */
public final class PlanRun implements AutoCloseable {
    /** The time allowed for executing the steps, beyond the end of the plan. */
    private static final Duration GRACE = Duration.ofSeconds(90);

    private final FaultPlan plan;
    private final ClusterFaults faults;
    private final NodeFaultExecutor nodeFaults;
    private final PlanSchedule schedule;
    private final TreeMap<Integer, FaultInForce> activeByIndex = new TreeMap<>();
    private final List<RuntimeException> failures = new ArrayList<>();
    private final long beginNanos = System.nanoTime();
    private final Thread thread = new Thread(this::executeSchedule, "muster-testkit-plan");
    private boolean isStopped;

    PlanRun(FaultPlan plan, ClusterFaults faults, NodeFaultExecutor nodeFaults) {
        this.plan = plan;
        this.faults = faults;
        this.nodeFaults = nodeFaults;
        this.schedule = new PlanSchedule(plan);
        thread.setDaemon(true);
    }

    PlanRun start() {
        thread.start();
        return this;
    }

    /** Returns the plan that is being executed. */
    public FaultPlan plan() {
        return plan;
    }

    /** Returns whether no steps of the plan remain. Faults without an end stay active afterward. */
    public boolean isOver() {
        return !thread.isAlive();
    }

    /**
     * Waits until all faults with a duration have ended and the nodes that the plan crashed have been restarted. A node
     * that cannot join because of other faults gives up after two minutes and stays down; use {@link Cluster#recover} to
     * restart it.
     *
     * @throws RuntimeException if a fault could not be started or ended
     * @throws AssertionError if the plan overruns by more than 90 seconds, or its restarts then take longer than
     *     {@link Cluster#PATIENCE}
     */
    public void await() {
        awaitPlanThread();
        awaitNodeFaults();
    }

    private void awaitPlanThread() {
        Duration timeout =
                Debugging.effectiveTimeout(Duration.ofNanos(plan.endNanos()).plus(GRACE));
        try {
            thread.join(timeout.toMillis());
        } catch (InterruptedException interrupted) {
            throw Interruptions.toUnchecked(interrupted);
        }
        if (thread.isAlive()) {
            throw new AssertionError(
                    "The fault plan was still running " + GRACE.toSeconds() + " s after its scheduled end");
        }
    }

    private void awaitNodeFaults() {
        nodeFaults.await();
        synchronized (this) {
            if (!failures.isEmpty()) {
                throw failures.get(0);
            }
        }
    }

    /**
     * Skips the remaining steps and ends all active faults of the plan, including those without an end. Then waits like
     * {@link #await}.
     */
    public void stop() {
        abandon();
        awaitPlanThread();
        List<FaultInForce> remaining;
        synchronized (this) {
            remaining = List.copyOf(activeByIndex.values());
            activeByIndex.clear();
        }
        remaining.forEach(FaultInForce::heal);
        awaitNodeFaults();
    }

    /** Stops executing steps, without waiting or healing active faults. */
    synchronized void abandon() {
        isStopped = true;
        notifyAll();
    }

    /** Same as {@link #stop}. */
    @Override
    public void close() {
        stop();
    }

    private void executeSchedule() {
        while (awaitNextStep()) {
            schedule.due(System.nanoTime() - beginNanos).forEach(this::executeStep);
        }
    }

    /** Waits until the next step is due. Returns false if the plan is finished or stopped. */
    private synchronized boolean awaitNextStep() {
        OptionalLong next = schedule.nextNanos();
        while (!isStopped && next.isPresent()) {
            long remainingNanos = beginNanos + next.getAsLong() - System.nanoTime();
            if (remainingNanos <= 0) {
                return true;
            }
            try {
                TimeUnit.NANOSECONDS.timedWait(this, remainingNanos);
            } catch (InterruptedException interrupted) {
                return false;
            }
        }
        return false;
    }

    private void executeStep(Step step) {
        try {
            if (step.moment() == Moment.BEGIN) {
                beginFault(step.index(), step.fault().effect());
            } else {
                endFault(step.index());
            }
        } catch (RuntimeException failure) {
            synchronized (this) {
                failures.add(failure);
            }
        }
    }

    private void beginFault(int index, Effect effect) {
        if (effect instanceof Effect.Restart restart) {
            nodeFaults.restart(restart.name());
        } else if (effect instanceof Effect.Reset reset) {
            faults.reset(reset);
        } else if (effect instanceof Effect.DeadConnection dead) {
            faults.silence(dead);
        } else {
            FaultInForce fault = faults.begin(effect);
            synchronized (this) {
                activeByIndex.put(index, fault);
            }
        }
    }

    private void endFault(int index) {
        FaultInForce fault;
        synchronized (this) {
            fault = activeByIndex.remove(index);
        }
        if (fault != null) {
            fault.heal();
        }
    }

    @Override
    public String toString() {
        return plan.print();
    }
}
