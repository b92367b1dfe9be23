package dev.muster.membership.pekko;

import com.typesafe.config.Config;
import dev.muster.membership.marker.GuardedBy;
import java.io.Closeable;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Future;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import org.apache.pekko.actor.AbstractScheduler;
import org.apache.pekko.actor.Cancellable;
import org.apache.pekko.actor.Scheduler;
import org.apache.pekko.actor.SchedulerException;
import org.apache.pekko.actor.SchedulerTask;
import org.apache.pekko.event.LoggingAdapter;
import org.jspecify.annotations.Nullable;
import scala.concurrent.ExecutionContext;
import scala.concurrent.duration.FiniteDuration;
import scala.jdk.javaapi.DurationConverters;
import scala.util.control.NonFatal;

/**
 * A scheduler for {@code pekko.scheduler.implementation} whose thread sleeps until a task is due. Pekko's own wakes a
 * hundred times a second. Deadlines are still rounded up to {@code pekko.scheduler.tick-duration}, so tasks that are due
 * at about the same time share a wake-up. Thread safe.
 */
public final class TicklessScheduler extends AbstractScheduler implements Closeable {
    private final long tickNanos;
    private final LoggingAdapter log;
    private final ScheduledThreadPoolExecutor timer;

    /** The pending tasks that must run when the scheduler closes. */
    private final Set<Once> runOnClose = ConcurrentHashMap.newKeySet();

    /** The pending tasks of each tick, in the order in which they were scheduled. */
    @GuardedBy("buckets")
    private final NavigableMap<Long, Bucket> buckets = new TreeMap<>();

    private final long startNanos = System.nanoTime();

    private record Bucket(Set<Once> tasks, Future<?> alarm) {}

    /** Pekko calls this constructor by reflection. */
    public TicklessScheduler(Config config, LoggingAdapter log, ThreadFactory threads) {
        this.tickNanos = config.getDuration("pekko.scheduler.tick-duration").toNanos();
        if (tickNanos <= 0) {
            throw new IllegalArgumentException(
                    "pekko.scheduler.tick-duration must be positive, was " + tickNanos + " ns");
        }
        this.log = log;
        this.timer = new ScheduledThreadPoolExecutor(1, threads);
        timer.setRemoveOnCancelPolicy(true);
        timer.prestartCoreThread(); // Pekko's threads keep the JVM alive, and a later start could fail.
    }

    @Override
    public double maxFrequency() {
        return (double) TimeUnit.SECONDS.toNanos(1) / tickNanos;
    }

    @Override
    public Cancellable scheduleOnce(FiniteDuration delay, Runnable task, ExecutionContext executor) {
        return scheduleAfter(delay.toNanos(), task, executor);
    }

    @Override
    public Cancellable scheduleWithFixedDelay(
            FiniteDuration initialDelay, FiniteDuration delay, Runnable task, ExecutionContext executor) {
        requirePeriod(delay);
        return super.scheduleWithFixedDelay(initialDelay, delay, task, executor);
    }

    /** Runs a task at a fixed rate. */
    @Override
    @SuppressWarnings("deprecation") // Pekko's scheduleAtFixedRate calls this method.
    public Cancellable schedule(
            FiniteDuration initialDelay, FiniteDuration interval, Runnable task, ExecutionContext executor) {
        requirePeriod(interval);
        AtFixedRate repeating =
                new AtFixedRate(System.nanoTime() + initialDelay.toNanos(), interval.toNanos(), task, executor);
        repeating.scheduleNext();
        return repeating;
    }

    @Override
    @SuppressWarnings("deprecation") // AbstractScheduler leaves this overload abstract.
    public Cancellable schedule(Duration initialDelay, Duration interval, Runnable task, ExecutionContext executor) {
        return schedule(DurationConverters.toScala(initialDelay), DurationConverters.toScala(interval), task, executor);
    }

    @Override
    public Cancellable scheduleOnce(Duration delay, Runnable task, ExecutionContext executor) {
        return scheduleOnce(DurationConverters.toScala(delay), task, executor);
    }

    private void requirePeriod(FiniteDuration period) {
        if (period.length() <= 0) {
            throw new IllegalArgumentException("the period must be positive, was " + period);
        }
        requireInRange(period.toNanos());
    }

    /** The limit is that of Pekko's scheduler, so that an application can use either. */
    private void requireInRange(long delayNanos) {
        if (delayNanos / tickNanos > Integer.MAX_VALUE) {
            throw new IllegalArgumentException(
                    "the delay must be at most " + TimeUnit.NANOSECONDS.toSeconds(tickNanos * Integer.MAX_VALUE)
                            + " s, was " + TimeUnit.NANOSECONDS.toSeconds(delayNanos) + " s");
        }
    }

    private Once scheduleAfter(long delayNanos, Runnable task, ExecutionContext executor) {
        requireInRange(delayNanos);
        if (timer.isShutdown()) {
            throw newClosedException();
        }
        Once once = new Once(task, executor);
        if (delayNanos <= 0) {
            once.end();
            executor.execute(task);
            return once;
        }
        if (task instanceof Scheduler.TaskRunOnClose) {
            runOnClose.add(once);
        }
        try {
            enqueue(once, delayNanos);
        } catch (RejectedExecutionException closed) {
            if (once.end() != null) { // Otherwise close() has run it.
                throw newClosedException();
            }
        }
        return once;
    }

    private void enqueue(Once once, long delayNanos) {
        synchronized (buckets) {
            if (timer.isShutdown()) { // Joining a bucket does not involve the timer.
                throw new RejectedExecutionException();
            }
            long elapsedNanos = System.nanoTime() - startNanos;
            once.tick = (elapsedNanos + delayNanos) / tickNanos + 1;
            buckets.computeIfAbsent(
                            once.tick,
                            tick -> new Bucket(
                                    new LinkedHashSet<>(),
                                    timer.schedule(
                                            () -> dispatchUntil(tick),
                                            tick * tickNanos - elapsedNanos,
                                            TimeUnit.NANOSECONDS)))
                    .tasks()
                    .add(once);
        }
    }

    private void dequeue(Once once) {
        synchronized (buckets) {
            Bucket bucket = buckets.get(once.tick);
            if (bucket != null && bucket.tasks().remove(once) && bucket.tasks().isEmpty()) {
                buckets.remove(once.tick);
                bucket.alarm().cancel(false);
            }
        }
    }

    private void dispatchUntil(long tick) {
        List<Once> due = new ArrayList<>();
        synchronized (buckets) {
            Map<Long, Bucket> dueBuckets = buckets.headMap(tick, true);
            dueBuckets.values().forEach(bucket -> due.addAll(bucket.tasks()));
            dueBuckets.clear();
        }
        due.forEach(Once::dispatch);
    }

    /** Pekko's repeating tasks recognize this cause, and end quietly. */
    private static IllegalStateException newClosedException() {
        String message = "cannot enqueue after timer shutdown";
        return new IllegalStateException(message, new SchedulerException(message));
    }

    @Override
    public void close() {
        timer.shutdownNow();
        for (Once once : runOnClose) {
            try {
                Runnable task = once.end();
                if (task != null) {
                    task.run();
                }
            } catch (RuntimeException e) {
                log.error(e, "Failed to run a scheduled task while the scheduler closed");
            }
        }
    }

    private final class Once implements Cancellable {
        /** Null once the task has started or was canceled, so that a retained handle does not keep it. */
        private final AtomicReference<@Nullable Runnable> pending;

        private final ExecutionContext executor;
        private volatile boolean isCanceled;

        /** Guarded by the buckets. */
        private long tick;

        Once(Runnable task, ExecutionContext executor) {
            this.pending = new AtomicReference<>(task);
            this.executor = executor;
        }

        /** Returns the task to the first caller only. */
        @Nullable
        Runnable end() {
            Runnable task = pending.getAndSet(null);
            if (task instanceof Scheduler.TaskRunOnClose) {
                runOnClose.remove(this);
            }
            return task;
        }

        void dispatch() {
            Runnable task = end();
            if (task != null) {
                execute(task);
            }
        }

        private void execute(Runnable action) {
            try {
                executor.execute(action);
            } catch (Throwable thrown) { // The timer would hide it in a future.
                if (NonFatal.apply(thrown)) {
                    executor.reportFailure(thrown);
                } else {
                    Thread thread = Thread.currentThread();
                    thread.getUncaughtExceptionHandler().uncaughtException(thread, thrown);
                }
            }
        }

        @Override
        public boolean cancel() {
            Runnable task = end();
            if (task == null) {
                return false;
            }
            isCanceled = true;
            dequeue(this);
            if (task instanceof SchedulerTask listener) {
                execute(listener::cancelled);
            }
            return true;
        }

        @Override
        public boolean isCancelled() {
            return isCanceled;
        }
    }

    /** Schedules each run when the previous one has ended, so that runs never overlap. */
    private final class AtFixedRate implements Cancellable, SchedulerTask {
        private final long intervalNanos;
        private final Runnable task;
        private final ExecutionContext executor;
        private long dueNanos;
        private @Nullable Once next;
        private boolean isCanceled;

        AtFixedRate(long dueNanos, long intervalNanos, Runnable task, ExecutionContext executor) {
            this.dueNanos = dueNanos;
            this.intervalNanos = intervalNanos;
            this.task = task;
            this.executor = executor;
        }

        synchronized void scheduleNext() {
            if (!isCanceled) {
                next = scheduleAfter(Math.max(1, dueNanos - System.nanoTime()), this, executor);
                dueNanos += intervalNanos;
            }
        }

        @Override
        public void run() {
            try {
                task.run();
                scheduleNext();
            } catch (RuntimeException e) {
                // Pekko throws the first when the receiving actor has stopped.
                if (!(e instanceof SchedulerException || e.getCause() instanceof SchedulerException)) {
                    throw e;
                }
            }
        }

        @Override
        public void cancelled() {
            if (task instanceof SchedulerTask listener) {
                listener.cancelled();
            }
        }

        @Override
        public synchronized boolean cancel() {
            boolean wasActive = !isCanceled;
            isCanceled = true;
            if (next != null) {
                next.cancel();
            }
            return wasActive;
        }

        @Override
        public synchronized boolean isCancelled() {
            return isCanceled;
        }
    }
}
