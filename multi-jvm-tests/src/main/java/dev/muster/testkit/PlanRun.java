package dev.muster.testkit;

import dev.muster.faults.Effect;
import dev.muster.faults.FaultPlan;
import dev.muster.faults.PlanSchedule;
import dev.muster.faults.PlanSchedule.Moment;
import dev.muster.faults.PlanSchedule.Step;
import dev.muster.testkit.process.Debugging;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.OptionalLong;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;

/**
 * A {@link FaultPlan} under way on a cluster. Its times count from the moment at which it was begun; they are real time, so
 * two runs of one plan are alike, but not equal. Thread safe.
 */
public final class PlanRun implements AutoCloseable {
    /** Beyond the end of the plan; a node that cannot join gives up within a minute. */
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

    /** What is carried out. */
    public FaultPlan plan() {
        return plan;
    }

    /** Whether nothing of it is to come. What lasts forever goes on. */
    public boolean isOver() {
        return !thread.isAlive();
    }

    /**
     * Waits until all its faults that end have ended, and the nodes that it ended have been started again. One that could
     * not join under the faults in force stays down: {@link Cluster#recover}.
     *
     * @throws RuntimeException what a fault failed with, if one could not be begun or ended
     * @throws AssertionError if that takes a minute and a half longer than the plan says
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
        nodeFaults.await(GRACE);
        synchronized (this) {
            if (!failures.isEmpty()) {
                throw failures.get(0);
            }
        }
    }

    /** Ends all its faults now, those that last forever as well, and begins no other; waits as {@link #await} does. */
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

    /** Begins and ends nothing more; does not wait. */
    synchronized void abandon() {
        isStopped = true;
        notifyAll();
    }

    /** As {@link #stop}. */
    @Override
    public void close() {
        stop();
    }

    private void executeSchedule() {
        while (awaitNextStep()) {
            schedule.due(System.nanoTime() - beginNanos).forEach(this::executeStep);
        }
    }

    /** Whether a step is due; waits for it. */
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
