package dev.muster.sharding.foundation.threads;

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
import java.util.function.Consumer;

/**
 * Finds the blocked threads of an {@link EntityPool} by comparing successive samples.
 *
 * <p>A thread is blocked if it runs the same task as in the previous sample and is waiting, sleeping or in native
 * code, which includes socket I/O. A thread that computes counts only after {@link #REPORT_AFTER} on one input, because
 * more threads do not help a busy processor. An input is reported once, when it has waited or computed for that long.
 * Time in which the thread was merely denied a processor, or the whole JVM was paused, does not count.
 *
 * <p>A handler's parallel stream forks subtasks into the entity pool, where they run outside any task of ours and can
 * occupy every thread. Those threads count as blocked by the same rules, but only the handler is reported.
 *
 * <p>Not thread safe.
 */
final class BlockingDetector {
    static final Duration REPORT_AFTER = Duration.ofSeconds(1);

    /** A longer gap between two samples means that the JVM was paused. */
    private static final long MAX_SAMPLE_NANOS = Duration.ofMillis(100).toNanos();

    private static final long UNKNOWN = -1;

    private final ThreadMXBean threadBean = ManagementFactory.getThreadMXBean();
    private final Consumer<ThreadProgress> onSlowInput;
    private Map<ThreadProgress, InputSample> observations = new HashMap<>();

    /** The time that one thread has spent on the same input of the same task, accumulated over successive samples. */
    private static final class InputSample {
        final int task;
        final int input;
        long elapsedNanos;
        long attributedNanos;
        long lastCpuNanos = UNKNOWN;
        boolean isReported;

        InputSample(int task, int input) {
            this.task = task;
            this.input = input;
            this.isReported = !ThreadProgress.isRunning(task);
        }
    }

    BlockingDetector(Consumer<ThreadProgress> onSlowInput) {
        this.onSlowInput = onSlowInput;
    }

    /** Takes a sample and returns the threads that are blocked. */
    List<ThreadProgress> sample(Collection<ThreadProgress> threads, long sinceLastSampleNanos) {
        long intervalNanos = Math.min(sinceLastSampleNanos, MAX_SAMPLE_NANOS);
        List<ThreadProgress> blocked = new ArrayList<>();
        boolean isHandlerBlocked = false;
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
            boolean isWaiting = isWaiting(thread.thread);
            if (inputSample.input == input) {
                accumulateAndReport(inputSample, thread, isWaiting, intervalNanos);
            } else {
                inputSample = new InputSample(task, input);
            }
            next.put(thread, inputSample);
            if (isWaiting || inputSample.elapsedNanos >= REPORT_AFTER.toNanos()) {
                blocked.add(thread);
                isHandlerBlocked |= ThreadProgress.isRunning(task);
            }
        }
        observations = next;
        // Blocked subtasks always have a handler that is waiting for them.
        return isHandlerBlocked ? blocked : List.of();
    }

    private void accumulateAndReport(
            InputSample inputSample, ThreadProgress thread, boolean isWaiting, long intervalNanos) {
        inputSample.elapsedNanos += intervalNanos;
        if (inputSample.isReported) {
            return;
        }
        long cpuNanos = isWaiting ? UNKNOWN : cpuNanos(thread.thread);
        if (cpuNanos == UNKNOWN) {
            inputSample.attributedNanos += intervalNanos;
        } else if (inputSample.lastCpuNanos != UNKNOWN) {
            inputSample.attributedNanos += cpuNanos - inputSample.lastCpuNanos;
        }
        inputSample.lastCpuNanos = cpuNanos;
        if (inputSample.attributedNanos >= REPORT_AFTER.toNanos()) {
            inputSample.isReported = true;
            onSlowInput.accept(thread);
        }
    }

    private boolean isWaiting(Thread thread) {
        if (thread.getState() != Thread.State.RUNNABLE) {
            return true;
        }
        ThreadInfo info = threadBean.getThreadInfo(idOf(thread)); // Without a stack trace, this needs no safepoint.
        return info != null && info.isInNative();
    }

    /** Returns whether a thread is waiting for a monitor of this module, which is never held while user code runs. */
    boolean isWaitingForOwnLock(ThreadProgress thread) {
        ThreadInfo info = threadBean.getThreadInfo(idOf(thread.thread));
        LockInfo lock = info == null || info.getThreadState() != Thread.State.BLOCKED ? null : info.getLockInfo();
        return lock != null && lock.getClassName().startsWith("dev.muster.sharding.");
    }

    private long cpuNanos(Thread thread) {
        return threadBean.isThreadCpuTimeSupported() ? threadBean.getThreadCpuTime(idOf(thread)) : UNKNOWN;
    }

    @SuppressWarnings("deprecation") // Its replacement, threadId(), needs JDK 19.
    private static long idOf(Thread thread) {
        return thread.getId();
    }
}
