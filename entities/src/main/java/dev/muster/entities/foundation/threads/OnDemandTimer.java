package dev.muster.entities.foundation.threads;

import java.time.Duration;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BooleanSupplier;
import org.apache.pekko.actor.Scheduler;
import scala.concurrent.ExecutionContext;

/**
 * Repeats a task while there is work for it, and wakes no thread otherwise. Runs never overlap. Thread safe.
 *
 * <p>Code that adds work first makes it visible to {@code hasWork} and then calls {@link #arm}. A run first disarms the
 * timer and then calls {@code hasWork}. At least one of the two therefore schedules the next run.
 */
public final class OnDemandTimer {
    private final Executor afterInterval;
    private final Runnable task;
    private final BooleanSupplier hasWork;
    private final AtomicBoolean isArmed = new AtomicBoolean();

    public OnDemandTimer(Executor afterInterval, Runnable task, BooleanSupplier hasWork) {
        this.afterInterval = afterInterval;
        this.task = task;
        this.hasWork = hasWork;
    }

    /** Returns an executor that runs each task after {@code delay}, unless the scheduler has stopped. */
    public static Executor delayed(Scheduler scheduler, Duration delay, ExecutionContext executor) {
        return task -> {
            try {
                scheduler.scheduleOnce(delay, task, executor);
            } catch (IllegalStateException terminated) {
                // Periodic tasks end with the actor system.
            }
        };
    }

    /** Schedules a run unless one is already pending, in which case it only reads a volatile field. */
    public void arm() {
        if (!isArmed.get() && isArmed.compareAndSet(false, true)) {
            afterInterval.execute(this::run);
        }
    }

    private void run() {
        try {
            task.run();
        } finally {
            isArmed.set(false);
            if (hasWork.getAsBoolean()) {
                arm();
            }
        }
    }
}
