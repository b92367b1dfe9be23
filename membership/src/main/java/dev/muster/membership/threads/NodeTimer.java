package dev.muster.membership.threads;

import java.time.Duration;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Future;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.TimeUnit;

/**
 * Completes futures after a delay, on one thread that runs only while it has something to wait for.
 *
 * <p>Closing passes the pending delays to the timer that the JDK shares among all {@link CompletableFuture}s. Dropping
 * them would leave callers waiting forever, and ending them early would cut short a wait for a lease to expire. Only the
 * alarms of background work, which no caller waits for, are dropped. Thread safe.
 */
final class NodeTimer {
    private record Alarm(CompletableFuture<Boolean> due, long deadlineNanos, boolean survivesClose) {}

    private final ScheduledThreadPoolExecutor scheduler;
    private final Set<Alarm> pending = ConcurrentHashMap.newKeySet();

    NodeTimer(ThreadFactory factory, Duration idleTimeout) {
        scheduler = new ScheduledThreadPoolExecutor(1, factory);
        scheduler.setRemoveOnCancelPolicy(true);
        scheduler.setKeepAliveTime(idleTimeout.toNanos(), TimeUnit.NANOSECONDS);
        scheduler.allowCoreThreadTimeOut(true);
    }

    /** Returns a future that completes with true on the timer's thread. Completing it earlier releases the alarm. */
    CompletableFuture<Boolean> newAlarm(Duration delay, boolean survivesClose) {
        long delayNanos = Math.max(0, TimeUnit.NANOSECONDS.convert(delay));
        Alarm alarm = new Alarm(new CompletableFuture<>(), System.nanoTime() + delayNanos, survivesClose);
        // This comes first, so that a concurrent close() either finds the alarm or causes the rejection below.
        pending.add(alarm);
        try {
            Future<?> scheduled =
                    scheduler.schedule(() -> alarm.due().complete(true), delayNanos, TimeUnit.NANOSECONDS);
            Future<?> unused = alarm.due().whenComplete((isDue, failure) -> {
                pending.remove(alarm);
                scheduled.cancel(false);
            });
        } catch (RejectedExecutionException closed) {
            passToJdkTimer(alarm);
        }
        return alarm.due();
    }

    int pendingCount() {
        return pending.size();
    }

    void close() {
        scheduler.shutdownNow();
        pending.forEach(this::passToJdkTimer);
    }

    private void passToJdkTimer(Alarm alarm) {
        if (pending.remove(alarm) && alarm.survivesClose()) {
            Future<?> unused = alarm.due()
                    .completeOnTimeout(true, alarm.deadlineNanos() - System.nanoTime(), TimeUnit.NANOSECONDS);
        }
    }
}
