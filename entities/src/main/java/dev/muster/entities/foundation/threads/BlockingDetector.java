package dev.muster.entities.foundation.threads;

import java.lang.management.LockInfo;
import java.lang.management.ManagementFactory;
import java.lang.management.ThreadInfo;
import java.lang.management.ThreadMXBean;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Consumer;
import java.util.function.ToLongFunction;
import java.util.stream.Stream;

/**
 * Finds the blocked threads of an {@link EntityPool} by comparing successive samples.
 *
 * <p>A thread is blocked if it runs the same task as in the previous sample and is waiting, sleeping or in native
 * code, which includes socket I/O. A thread that computes counts only after {@link #REPORT_AFTER} on one input, because
 * more threads do not help a busy processor. An input is reported once, when it has waited or computed for that long.
 * Time in which the thread was merely denied a processor, or the whole JVM was paused, does not count.
 *
 * <p>A thread that waits for one of Muster's own locks is never blocked, because more threads would only add waiters.
 * One that waits for another lock is treated like the lock's owner: it is blocked at once if the owner is waiting, and
 * otherwise only after {@link #REPORT_AFTER}.
 *
 * <p>A handler's parallel stream forks subtasks into the entity pool, where they run outside any task of ours and can
 * occupy every thread, even after the handler has ended with an exception. Those threads count as blocked by the same
 * rules, but only handlers are reported.
 *
 * <p>Not thread safe.
 */
final class BlockingDetector {
    static final Duration REPORT_AFTER = Duration.ofSeconds(1);

    /** A longer gap between two samples means that the JVM was paused. */
    private static final long MAX_SAMPLE_NANOS = Duration.ofMillis(100).toNanos();

    /** A thread that has used less processor time on one input was descheduled rather than computing. */
    private static final long MIN_COMPUTING_NANOS = Duration.ofMillis(10).toNanos();

    private static final long UNKNOWN = -1;

    private static final ThreadMXBean THREADS = ManagementFactory.getThreadMXBean();

    private final ToLongFunction<Thread> cpuClock;
    private final Consumer<ThreadProgress> onSlowInput;
    private Map<ThreadProgress, InputSample> observations = new HashMap<>();

    private enum Activity {
        /** Is executing Java code, or is ready to. */
        RUNNING,
        WAITING,
        /** Waits for a lock whose owner is running, or that has just been released. */
        CONTENDING,
        WAITING_FOR_OWN_LOCK
    }

    /** The time that one thread has spent on the same input of the same task, accumulated over successive samples. */
    private static final class InputSample {
        final int task;
        final int input;
        long elapsedNanos;
        long attributedNanos;
        long lastCpuNanos = UNKNOWN;

        InputSample(int task, int input) {
            this.task = task;
            this.input = input;
        }

        boolean isLongRunning() {
            return elapsedNanos >= REPORT_AFTER.toNanos() && attributedNanos >= MIN_COMPUTING_NANOS;
        }
    }

    BlockingDetector(Consumer<ThreadProgress> onSlowInput) {
        this(
                onSlowInput,
                thread -> THREADS.isThreadCpuTimeSupported() ? THREADS.getThreadCpuTime(idOf(thread)) : UNKNOWN);
    }

    /** Creates a detector that reads a thread's processor time, in nanoseconds, from {@code cpuClock}. */
    BlockingDetector(Consumer<ThreadProgress> onSlowInput, ToLongFunction<Thread> cpuClock) {
        this.onSlowInput = onSlowInput;
        this.cpuClock = cpuClock;
    }

    /** Takes a sample and returns the threads that are blocked. */
    List<ThreadProgress> sample(Collection<ThreadProgress> threads, long sinceLastSampleNanos) {
        long intervalNanos = Math.min(sinceLastSampleNanos, MAX_SAMPLE_NANOS);
        List<ThreadProgress> blocked = new ArrayList<>();
        Map<ThreadProgress, InputSample> next = new HashMap<>();
        for (ThreadProgress thread : threads) {
            int task = thread.taskCounter();
            if (thread.isIdle()) {
                continue;
            }
            int input = thread.inputCounter();
            InputSample inputSample = observations.get(thread);
            if (inputSample == null || inputSample.task != task) {
                next.put(thread, new InputSample(task, input));
                continue;
            }
            Activity activity = activityOf(thread.thread);
            if (activity == Activity.WAITING_FOR_OWN_LOCK) {
                next.put(thread, inputSample);
                continue;
            }
            if (thread.isIdle()) { // It has run out of work since the first check, which looks like waiting.
                continue;
            }
            if (inputSample.input == input) {
                accumulateAndReport(inputSample, thread, activity, intervalNanos);
            } else {
                inputSample = new InputSample(task, input);
            }
            next.put(thread, inputSample);
            if (activity == Activity.WAITING || inputSample.isLongRunning()) {
                blocked.add(thread);
            }
        }
        observations = next;
        return blocked;
    }

    static boolean isWaitingInTask(ThreadProgress thread) {
        return ThreadProgress.isRunning(thread.taskCounter()) && activityOf(thread.thread) == Activity.WAITING;
    }

    private void accumulateAndReport(
            InputSample inputSample, ThreadProgress thread, Activity activity, long intervalNanos) {
        inputSample.elapsedNanos += intervalNanos;
        if (inputSample.attributedNanos >= REPORT_AFTER.toNanos()) {
            return;
        }
        long cpuNanos = activity == Activity.RUNNING ? cpuClock.applyAsLong(thread.thread) : UNKNOWN;
        if (cpuNanos == UNKNOWN) {
            inputSample.attributedNanos += intervalNanos;
        } else if (inputSample.lastCpuNanos != UNKNOWN) {
            inputSample.attributedNanos += cpuNanos - inputSample.lastCpuNanos;
        }
        inputSample.lastCpuNanos = cpuNanos;
        if (inputSample.attributedNanos >= REPORT_AFTER.toNanos() && ThreadProgress.isRunning(inputSample.task)) {
            onSlowInput.accept(thread);
        }
    }

    private static Activity activityOf(Thread thread) {
        ThreadInfo info = THREADS.getThreadInfo(idOf(thread)); // Without a stack trace, this needs no safepoint.
        if (info == null || !isWaiting(info)) {
            return Activity.RUNNING;
        }
        LockInfo lock = info.getLockInfo();
        String lockClass = lock == null ? "" : lock.getClassName();
        if (info.getThreadState() != Thread.State.BLOCKED && !lockClass.startsWith(ReentrantLock.class.getName())) {
            return Activity.WAITING;
        }
        // The monitors of these modules are never held while user code runs.
        if (Stream.of("membership.", "entityapi.", "entities.", "workflows.", "sharding.")
                .anyMatch(module -> lockClass.startsWith("dev.muster." + module))) {
            return Activity.WAITING_FOR_OWN_LOCK;
        }
        // All streams wait for the one that encodes their shared value, so each added thread would only wait too.
        if (lockClass.startsWith("dev.muster.runtime.web.")) {
            return Activity.CONTENDING;
        }
        ThreadInfo owner = info.getLockOwnerId() > 0 ? THREADS.getThreadInfo(info.getLockOwnerId()) : null;
        return owner != null && isWaiting(owner) ? Activity.WAITING : Activity.CONTENDING;
    }

    private static boolean isWaiting(ThreadInfo info) {
        return info.getThreadState() != Thread.State.RUNNABLE || info.isInNative();
    }

    @SuppressWarnings("deprecation") // Its replacement, threadId(), needs JDK 19.
    private static long idOf(Thread thread) {
        return thread.getId();
    }
}
