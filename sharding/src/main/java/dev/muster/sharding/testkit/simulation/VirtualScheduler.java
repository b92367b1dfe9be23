package dev.muster.sharding.testkit.simulation;

import com.typesafe.config.Config;
import dev.muster.entities.foundation.threads.Platform;
import dev.muster.entities.foundation.threads.StoreOutage;
import dev.muster.membership.threads.ContextualFuture;
import dev.muster.membership.threads.CurrentContext;
import dev.muster.sharding.RequestContext;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.Objects;
import java.util.PriorityQueue;
import java.util.Queue;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executor;
import java.util.concurrent.Future;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import java.util.random.RandomGenerator;
import org.apache.pekko.actor.AbstractScheduler;
import org.apache.pekko.actor.Cancellable;
import org.apache.pekko.event.LoggingAdapter;
import org.jspecify.annotations.Nullable;
import scala.concurrent.ExecutionContext;
import scala.concurrent.duration.FiniteDuration;

/**
 * The event loop of a simulation: a virtual clock, the timers, and a queue of tasks that are ready to run. It serves as
 * the scheduler and the only dispatcher of a Pekko actor system, and as its {@link Platform}.
 *
 * <p>Ready tasks run in the order in which they were submitted and take no virtual time. When none is left, the clock
 * jumps to the next timer. The loop itself therefore makes no random choice: runs differ because messages and store
 * operations get latencies from the seed.
 *
 * <p>An open subscription has heartbeats, which would make idle time as expensive as busy time. Once nothing else has
 * run for a while, the loop therefore postpones all of them, by the same amount, until shortly before the next other
 * timer.
 *
 * <p>Code that blocks on a reply runs the loop recursively, which lets other entities continue in the meantime, as they
 * would on a node. Not thread safe.
 */
public final class VirtualScheduler extends AbstractScheduler implements Platform, Executor {
    /** The time at which every simulation starts. */
    public static final Instant START = Instant.parse("2026-01-01T00:00:00Z");

    /** The most virtual time for which a thread waits on a future that has no timeout. */
    static final Duration MAX_WAIT = Duration.ofDays(1);

    /** The most tasks that may run without the clock advancing by a second. More indicate an endless loop. */
    static final int MAX_TASKS_PER_SECOND = 5_000_000;

    /** The longest chain of tasks within one step in which each submits the next. A longer one is an endless loop. */
    static final int MAX_ROUNDS_PER_STEP = 5_000;

    /** The most waits that may be nested. Each one takes a few dozen frames of the thread's stack. */
    static final int MAX_DEPTH = 100;

    private static final long SECOND_NANOS = TimeUnit.SECONDS.toNanos(1);

    /** Longer delays are cut to this, so that adding one to the clock cannot overflow. */
    private static final Duration MAX_DELAY = Duration.ofDays(100 * 365);

    private final StoreOutage storeOutage = new StoreOutage(this::nanoTime);

    /** Heartbeats are postponed only after this much quiet, in which an owner notices that its watchers have left. */
    private static final long QUIET_NANOS = TimeUnit.SECONDS.toNanos(30);

    /** Postponed heartbeats resume this long before the next timer, so that it finds every poll renewed. */
    private static final long RESUME_LEAD_NANOS = TimeUnit.SECONDS.toNanos(15);

    private final Queue<Runnable> ready = new ArrayDeque<>();
    private final PriorityQueue<Timer> timers = new PriorityQueue<>();
    private final PriorityQueue<Timer> heartbeats = new PriorityQueue<>();
    private boolean isSchedulingHeartbeat;
    private BooleanSupplier canPostponeHeartbeats = () -> false;
    private Supplier<@Nullable SimulatedNode> callingNode = () -> null;
    /** When the latest run began, or the latest timer fired that is not a heartbeat. */
    private long busyAtNanos;

    private Instant wallClockOrigin = START;
    private Runnable onClockSet = () -> {};
    private long nowNanos;
    private long timerCount;
    private long busySecond;
    private int tasksInBusySecond;
    private RandomGenerator random = new SplittableRandom(0);
    private Runnable onClockAdvanced = () -> {};
    private Runnable afterStep = () -> {};
    private volatile Thread thread = Thread.currentThread();
    private int depth;
    /** The conditions that the recursive runs wait for, innermost first. */
    private final Deque<BooleanSupplier> nestedWaits = new ArrayDeque<>();

    private boolean isAfterStep;
    /** Counts the resets, so that a future cannot run the loop of a later simulation. */
    private final AtomicLong generation = new AtomicLong();
    /** Counts the runs of the loop that are not recursive. */
    private long outerRunCount;

    private long outerRunStartNanos;
    /** Increases with every task and every run, and is negated while the loop is not running. */
    private final AtomicLong progress = new AtomicLong();
    /** Stands for the thread that runs the current task. A recursive run of the loop gets a token of its own. */
    private Object threadToken = new Object();
    /** An error of a recursive run. The user code in between may have caught it, so the outer run throws it again. */
    private @Nullable Error nestedError;

    /** Unwinds code that was waiting when its node stopped. It is an error, so that no retry loop catches it. */
    static final class NodeStopped extends Error {
        private static final long serialVersionUID = 1L;

        NodeStopped() {
            super("its node has stopped", null, false, false);
        }
    }

    private static final class Timer implements Cancellable, Comparable<Timer> {
        private long dueNanos;
        private final long number;
        private @Nullable Runnable task;
        private boolean isCancelled;

        Timer(long dueNanos, long number, Runnable task) {
            this.dueNanos = dueNanos;
            this.number = number;
            this.task = task;
        }

        @Override
        public boolean cancel() {
            boolean wasPending = task != null;
            task = null;
            isCancelled |= wasPending;
            return wasPending;
        }

        @Override
        public boolean isCancelled() {
            return isCancelled;
        }

        @Override
        public int compareTo(Timer other) {
            return dueNanos == other.dueNanos
                    ? Long.compare(number, other.number)
                    : Long.compare(dueNanos, other.dueNanos);
        }
    }

    /** Pekko calls this constructor, and requires its signature. */
    public VirtualScheduler(Config config, LoggingAdapter log, ThreadFactory threads) {}

    /** Discards all timers and hooks, and rewinds the clock for a new simulation. */
    void reset(long seed) {
        thread = Thread.currentThread();
        generation.incrementAndGet();
        timers.clear();
        heartbeats.clear();
        callingNode = () -> null;
        canPostponeHeartbeats = () -> false;
        wallClockOrigin = START;
        nowNanos = 0;
        timerCount = 0;
        outerRunStartNanos = 0;
        tasksInBusySecond = 0;
        random = new SplittableRandom(seed);
        onClockAdvanced = () -> {};
        afterStep = () -> {};
        nestedError = null;
    }

    /** Makes the calling thread the one that runs the loop, and restarts the count that detects endless loops. */
    void resumeOnCurrentThread() {
        thread = Thread.currentThread();
        tasksInBusySecond = 0;
    }

    /** Sets the action that runs whenever the clock has advanced, before any task runs at the new time. */
    void setOnClockAdvanced(Runnable action) {
        onClockAdvanced = action;
    }

    /** Sets the condition under which no subscription is waiting for a heartbeat in order to recover. */
    void setCanPostponeHeartbeats(BooleanSupplier condition) {
        canPostponeHeartbeats = condition;
    }

    /** Sets the source of the node whose code is running, so that its waits can end with it. */
    void setCallingNode(Supplier<@Nullable SimulatedNode> source) {
        callingNode = source;
    }

    /** Sets the action that runs after each step, which is a timer and all the tasks that it made ready. */
    void setAfterStep(Runnable action) {
        afterStep = action;
    }

    /**
     * Sets the wall clock. Timers are unaffected, because they measure elapsed time. A running wake-up schedule does
     * not notice the jump (see {@link #clockCheckInterval}), so the caller must restart the nodes or handle wake-ups
     * itself.
     */
    public void setWallClock(Instant now) {
        wallClockOrigin = now.minusNanos(nowNanos);
        onClockSet.run();
    }

    /** Sets the action for code that outlasts a restart of the nodes, and sleeps until a wall-clock time. */
    public void onClockSet(Runnable action) {
        onClockSet = action;
    }

    @Override
    public void execute(Runnable task) {
        ready.add(task);
    }

    /** Runs {@code task} after a delay. Timers that are due at the same instant run in the order of their creation. */
    public Cancellable runAfter(long delayNanos, Runnable task) {
        Timer timer = new Timer(deadlineAfter(delayNanos), timerCount++, task);
        (isSchedulingHeartbeat ? heartbeats : timers).add(timer);
        return timer;
    }

    @Override
    public void scheduleAsHeartbeat(Runnable startTimers) {
        scheduleAsHeartbeatIf(true, startTimers);
    }

    void scheduleAsHeartbeatIf(boolean isHeartbeat, Runnable startTimers) {
        boolean outer = isSchedulingHeartbeat;
        isSchedulingHeartbeat = isHeartbeat;
        try {
            startTimers.run();
        } finally {
            isSchedulingHeartbeat = outer;
        }
    }

    private long deadlineAfter(long delayNanos) {
        long deadline = nowNanos + Math.max(0, Math.min(delayNanos, MAX_DELAY.toNanos()));
        return deadline < 0 ? Long.MAX_VALUE : deadline;
    }

    /** Runs everything that becomes due within {@code duration}, and advances the clock by that much. */
    public void advance(Duration duration) {
        if (duration.isNegative() || duration.compareTo(MAX_DELAY) > 0) {
            throw new IllegalArgumentException("the duration must be between zero and 100 years, was " + duration);
        }
        runUntil(() -> false, duration.toNanos());
    }

    /** Runs until {@code isDone} holds after a step, or until the time is up. Returns whether it holds. */
    public boolean runUntil(BooleanSupplier isDone, long timeoutNanos) {
        if (CurrentContext.get() != null) { // The tasks stand for other threads than the one that waits.
            return RequestContext.empty().runAsCurrent(() -> runUntil(isDone, timeoutNanos));
        }
        if (isAfterStep) {
            throw new IllegalStateException("an invariant must not wait for the application");
        }
        if (depth == MAX_DEPTH) {
            throw fail("More than " + MAX_DEPTH + " handlers or blocking calls wait for a reply at the same time, which"
                    + " the kit cannot simulate on one thread. Use pipe(...) instead of await(...)");
        }
        if (depth == 0) {
            outerRunCount++;
            outerRunStartNanos = nowNanos;
            progress.set(1 - progress.get());
        }
        long deadlineNanos = deadlineAfter(timeoutNanos);
        busyAtNanos = nowNanos;
        Object outerToken = threadToken;
        threadToken = new Object();
        if (++depth > 1) {
            nestedWaits.push(isDone);
        }
        try {
            do {
                finishStep();
                if (isDone.getAsBoolean()) {
                    return true;
                }
            } while (startNextTimer(deadlineNanos));
            advanceClockTo(deadlineNanos);
            finishStep();
            return isDone.getAsBoolean();
        } catch (Error error) {
            nestedError = depth > 1 ? error : null;
            throw error;
        } finally {
            if (--depth == 0) {
                progress.set(-progress.get());
            } else {
                nestedWaits.pop();
            }
            threadToken = outerToken;
        }
    }

    private void finishStep() {
        for (int round = 0; !ready.isEmpty(); round++) {
            if (round == MAX_ROUNDS_PER_STEP) {
                throw new AssertionError(
                        "A step does not end; the application seems to be in an endless loop of pipes");
            }
            // A recursive run may empty the queue in the middle of a round.
            for (int left = ready.size(); left > 0 && !ready.isEmpty(); left--) {
                countTask();
                ready.remove().run();
                if (nestedError != null) {
                    throw nestedError;
                }
            }
        }
        runAfterStepAction();
    }

    /** Runs the action that follows each step, without running a step. */
    public void runAfterStepAction() {
        isAfterStep = true;
        try {
            afterStep.run();
        } finally {
            isAfterStep = false;
        }
    }

    /** Returns an error that ends the outermost run, even if the application code in between catches it. */
    private AssertionError fail(String message) {
        AssertionError error = new AssertionError(message);
        if (depth > 0) {
            nestedError = error;
        }
        return error;
    }

    /** Returns a positive number that changes with every task, or zero while the loop is not running. Thread safe. */
    public long progress() {
        return Math.max(0, progress.get());
    }

    /**
     * Returns whether application code has its reply but cannot continue, because code that began later still waits.
     */
    public boolean isAnyWaitHeldUp() {
        return nestedWaits.size() > 1 && nestedWaits.stream().skip(1).anyMatch(BooleanSupplier::getAsBoolean);
    }

    long outerRunCount() {
        return outerRunCount;
    }

    /** Returns when the test last made the loop run. */
    long outerRunStartNanos() {
        return outerRunStartNanos;
    }

    private void countTask() {
        progress.incrementAndGet();
        if (nowNanos / SECOND_NANOS != busySecond) {
            busySecond = nowNanos / SECOND_NANOS;
            tasksInBusySecond = 0;
        }
        if (++tasksInBusySecond > MAX_TASKS_PER_SECOND) {
            throw new AssertionError("More than " + MAX_TASKS_PER_SECOND + " tasks ran within one virtual second;"
                    + " the application seems to be in an endless loop of messages or pipes");
        }
    }

    private boolean startNextTimer(long deadlineNanos) {
        Timer timer = findFirstPending(timers);
        Timer heartbeat = findFirstPending(heartbeats);
        if (heartbeat != null) {
            postponeHeartbeatsIfIdle(
                    heartbeat, Math.min(deadlineNanos, timer == null ? Long.MAX_VALUE : timer.dueNanos));
        }
        boolean isHeartbeat = heartbeat != null && (timer == null || heartbeat.compareTo(timer) < 0);
        Timer next = isHeartbeat ? heartbeat : timer;
        if (next == null || next.dueNanos > deadlineNanos) {
            return false;
        }
        (isHeartbeat ? heartbeats : timers).remove();
        Runnable task = Objects.requireNonNull(next.task);
        next.task = null;
        advanceClockTo(next.dueNanos);
        busyAtNanos = isHeartbeat ? busyAtNanos : nowNanos;
        ready.add(task);
        return true;
    }

    /** Drops the canceled timers at the head of a queue, and returns the timer that follows them. */
    private static @Nullable Timer findFirstPending(Queue<Timer> queue) {
        while (!queue.isEmpty() && queue.element().task == null) {
            queue.remove();
        }
        return queue.peek();
    }

    private void postponeHeartbeatsIfIdle(Timer first, long idleUntilNanos) {
        long shiftNanos = idleUntilNanos - RESUME_LEAD_NANOS - first.dueNanos;
        if (shiftNanos > 0 && nowNanos - busyAtNanos >= QUIET_NANOS && canPostponeHeartbeats.getAsBoolean()) {
            // The same shift for all of them keeps the order of the queue.
            for (Timer heartbeat : heartbeats) {
                heartbeat.dueNanos += Math.min(shiftNanos, Long.MAX_VALUE - heartbeat.dueNanos);
            }
        }
    }

    private void advanceClockTo(long timeNanos) {
        if (timeNanos > nowNanos) { // A recursive run may already have gone further.
            nowNanos = timeNanos;
            onClockAdvanced.run();
        }
    }

    /** Returns whether the caller is application code or a hook that the loop is running. */
    public boolean isRunning() {
        return depth > 0;
    }

    Object threadToken() {
        return threadToken;
    }

    @Override
    public Cancellable scheduleOnce(FiniteDuration delay, Runnable task, ExecutionContext executor) {
        return runAfter(delay.toNanos(), () -> executor.execute(task));
    }

    /** Neither Muster nor Pekko Persistence schedules at a fixed rate. */
    @Override
    @SuppressWarnings("deprecation") // The method is abstract, so it has to be implemented.
    public Cancellable schedule(
            FiniteDuration initialDelay, FiniteDuration interval, Runnable task, ExecutionContext executor) {
        throw new UnsupportedOperationException("a simulation has no fixed-rate timers");
    }

    @Override
    public double maxFrequency() {
        return SECOND_NANOS;
    }

    @Override
    public StoreOutage storeOutage() {
        return storeOutage;
    }

    @Override
    public long nanoTime() {
        return nowNanos;
    }

    @Override
    public long currentTimeMillis() {
        return now().toEpochMilli();
    }

    @Override
    public Instant now() {
        return wallClockOrigin.plusNanos(nowNanos);
    }

    /** The wall clock never jumps by itself, so idle time can be skipped without checking it. */
    @Override
    public Duration clockCheckInterval() {
        return MAX_DELAY;
    }

    @Override
    public RandomGenerator random() {
        return random;
    }

    @Override
    @SuppressWarnings("FutureReturnValueIgnored") // Canceling the timer cannot fail.
    public <T> CompletableFuture<T> orTimeout(CompletableFuture<T> future, Duration timeout) {
        Cancellable timer = runAfter(timeout.toNanos(), () -> future.completeExceptionally(new TimeoutException()));
        future.whenComplete((value, failure) -> timer.cancel());
        return future;
    }

    @Override
    public <T> CompletableFuture<T> newFuture() {
        return new SimulatedFuture<>(generation.get());
    }

    @Override
    public long beforeBlocking(Future<?> future, long timeoutNanos) {
        boolean hasTimeout = timeoutNanos != Long.MAX_VALUE;
        if (!isLoopThread()) {
            return timeoutNanos;
        }
        SimulatedNode node = callingNode.get();
        BooleanSupplier hasStopped = () -> node != null && !node.isRunning();
        BooleanSupplier isOver = () -> future.isDone() || hasStopped.getAsBoolean();
        if (!isOver.getAsBoolean()
                && !runUntil(isOver, hasTimeout ? timeoutNanos : MAX_WAIT.toNanos())
                && !hasTimeout) {
            throw fail("A future did not complete within a day of virtual time. The kit does not wait for"
                    + " other threads, so it must depend only on entities and on stages that the test completes");
        }
        if (!future.isDone() && hasStopped.getAsBoolean()) {
            throw new NodeStopped();
        }
        return 0;
    }

    /** Returns whether the caller is the thread that runs this loop. Thread safe. */
    boolean isLoopThread() {
        return Thread.currentThread().equals(thread);
    }

    /** A future that runs the loop instead of blocking the only thread that could complete it. */
    private final class SimulatedFuture<T> extends ContextualFuture<T> {
        private final long ownGeneration;

        SimulatedFuture(long ownGeneration) {
            this.ownGeneration = ownGeneration;
        }

        private long runLoop(long timeoutNanos) {
            if (ownGeneration != generation.get() && !isDone()) {
                throw new IllegalStateException("this reply will never arrive, because its kit is closed");
            }
            return beforeBlocking(this, timeoutNanos);
        }

        @Override
        public <U> CompletableFuture<U> newIncompleteFuture() {
            return new SimulatedFuture<>(ownGeneration);
        }

        @Override
        public T join() {
            runLoop(Long.MAX_VALUE);
            return super.join();
        }

        @Override
        public T get() throws InterruptedException, ExecutionException {
            runLoop(Long.MAX_VALUE);
            return super.get();
        }

        @Override
        public T get(long timeout, TimeUnit unit) throws InterruptedException, ExecutionException, TimeoutException {
            return super.get(runLoop(unit.toNanos(timeout)), TimeUnit.NANOSECONDS);
        }
    }
}
