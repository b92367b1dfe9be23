package dev.muster.simulation;

import dev.muster.faults.Slowness;
import dev.muster.faults.link.Chance;

/**
 * Simulates a slow process. The process runs only during short time slices with random gaps between them, and each task
 * takes a fixed time.
 */
final class TimeSliceScheduler<M> {
    private final VirtualProcess<M> process;
    private final VirtualNetwork<M> network;
    private final Slowness slowness;
    private final ScheduledEvent sliceStartEvent = new SliceStart();
    private final ScheduledEvent nextTaskEvent = new ProcessNextTask();
    private long sliceEndNanos;
    private long busyUntilNanos;
    private boolean isNextTaskScheduled;

    /** Creates the scheduler of a slow process. The process gets its first time slice after a random delay. */
    TimeSliceScheduler(VirtualProcess<M> process, Slowness slowness) {
        this.process = process;
        this.network = process.network;
        this.slowness = slowness;
        this.sliceEndNanos = network.nowNanos() - 1;
        this.busyUntilNanos = network.nowNanos();
        network.eventQueue().add(network.nowNanos() + randomDelayBeforeNextSliceNanos(), sliceStartEvent);
    }

    int inboxCapacity() {
        return slowness.inboxCapacity();
    }

    /**
     * Handles one queued message or timer if the process is idle and enough of its time slice is left. Schedules
     * another call if more are queued.
     */
    void processNextTask() {
        if (isNextTaskScheduled || process.isFrozen()) {
            return;
        }
        long nowNanos = network.nowNanos();
        if (nowNanos < busyUntilNanos) {
            scheduleNextTask(busyUntilNanos);
        } else if (nowNanos + slowness.costNanos() <= sliceEndNanos) {
            ProcessTask<M> next = process.pollNextTask(slowness.order());
            if (next != null) {
                busyUntilNanos = nowNanos + slowness.costNanos();
                network.executeAndTraceTask(next);
                if (process.isAliveAndUsingScheduler(this) && process.hasQueuedTasks()) {
                    scheduleNextTask(busyUntilNanos);
                }
            }
        }
    }

    private void scheduleNextTask(long atNanos) {
        if (!isNextTaskScheduled) {
            isNextTaskScheduled = true;
            network.eventQueue().add(atNanos, nextTaskEvent);
        }
    }

    private long randomDelayBeforeNextSliceNanos() {
        long spread = slowness.mostGapNanos() - slowness.leastGapNanos();
        return slowness.leastGapNanos() + Chance.below(process.host.nextTimingRandom(), spread + 1);
    }

    private final class SliceStart extends ScheduledEvent {
        @Override
        void fire() {
            if (process.isAliveAndUsingScheduler(TimeSliceScheduler.this)) {
                sliceEndNanos = network.nowNanos() + slowness.sliceNanos();
                network.eventQueue().add(sliceEndNanos + randomDelayBeforeNextSliceNanos(), sliceStartEvent);
                processNextTask();
            }
        }
    }

    private final class ProcessNextTask extends ScheduledEvent {
        @Override
        void fire() {
            isNextTaskScheduled = false;
            if (process.isAliveAndUsingScheduler(TimeSliceScheduler.this)) {
                processNextTask();
            }
        }
    }
}
