package dev.muster.entities.foundation.threads;

import dev.muster.entityapi.codec.WireNames;
import dev.muster.membership.log.OneLineLogger;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.slf4j.Logger;

/**
 * Logs handlers that block or wait for a reply. Only the watchdog calls {@link #logBlockedHandler}; the rest is thread
 * safe.
 */
final class BlockingLog {
    static final int MAX_REPORTS_PER_MINUTE = 300;

    private static final Logger LOG = OneLineLogger.of(EntityThreads.class);
    private static final long MINUTE_NANOS = Duration.ofMinutes(1).toNanos();

    /** The pairs of entity type and request class that have been logged. The application's code bounds their number. */
    private final Set<List<String>> warnedOfAwait = ConcurrentHashMap.newKeySet();

    private long minuteStartNanos = System.nanoTime();
    private int reportsInMinute;

    /** A throwable that only carries another thread's stack trace into the log. */
    private static final class ThreadStack extends Throwable {
        private static final long serialVersionUID = 1L;

        ThreadStack(Thread thread) {
            super("the stack of thread " + thread.getName());
            setStackTrace(thread.getStackTrace());
        }
    }

    void logBlockedHandler(ThreadProgress thread) {
        long nowNanos = System.nanoTime();
        if (nowNanos - minuteStartNanos >= MINUTE_NANOS) {
            minuteStartNanos = nowNanos;
            reportsInMinute = 0;
        }
        reportsInMinute++;
        if (reportsInMinute <= MAX_REPORTS_PER_MINUTE) {
            report(thread);
        } else if (reportsInMinute == MAX_REPORTS_PER_MINUTE + 1) {
            LOG.warn(
                    "More than {} handlers have blocked within a minute. Until that minute ends, further ones are only"
                            + " counted in muster_entity_blocked_handlers_total",
                    MAX_REPORTS_PER_MINUTE);
        }
    }

    private static void report(ThreadProgress thread) {
        RunningEntity entity = thread.entity();
        long seconds = BlockingDetector.REPORT_AFTER.toSeconds();
        if (entity == null) {
            LOG.warn(
                    "A callback has blocked an entity thread for more than {} s. Attach blocking code to a reply with"
                            + " an executor of your own, as in thenApplyAsync(function, executor)",
                    seconds,
                    new ThreadStack(thread.thread));
        } else if (entity.entityType().startsWith("muster-")) { // These run blocking code on other threads.
            LOG.warn(
                    "The node is overloaded: Muster's own entity {} has needed more than {} s {}. Give the node more"
                            + " CPU or less load, and check for long garbage collections. If the stack shows the"
                            + " application's code, that code must not block",
                    entity.label(),
                    seconds,
                    describeActivity(entity),
                    new ThreadStack(thread.thread));
        } else {
            LOG.warn(
                    "{} has blocked its thread for more than {} s {}. Move blocking work to pipeBlocking, or to"
                            + " callBlocking in a workflow. If the stack shows none, the node is short of CPU",
                    entity.label(),
                    seconds,
                    describeActivity(entity),
                    new ThreadStack(thread.thread));
        }
    }

    void warnAboutAwait(RunningEntity entity) {
        String activity = describeActivity(entity);
        if (warnedOfAwait.add(List.of(entity.entityType(), activity))) {
            LOG.warn(
                    "{} waits for a reply {}, which blocks its thread and deadlocks if the other entity waits for this"
                            + " one. Use pipe(entity(...).ask(...), ...) instead. This is logged once for each type and"
                            + " request",
                    entity.label(),
                    activity,
                    new ThreadStack(Thread.currentThread()));
        }
    }

    static String describeActivity(RunningEntity entity) {
        Class<?> request = entity.currentRequest();
        return request == null ? "outside a request handler" : "while handling " + WireNames.displayName(request);
    }
}
