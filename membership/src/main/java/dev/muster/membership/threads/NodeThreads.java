package dev.muster.membership.threads;

import dev.muster.membership.log.OneLineLogger;
import dev.muster.membership.marker.GuardedBy;
import java.security.PrivilegedAction;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Set;
import java.util.WeakHashMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Future;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Supplier;
import org.apache.pekko.actor.AbstractExtensionId;
import org.apache.pekko.actor.ClassicActorSystemProvider;
import org.apache.pekko.actor.ExtendedActorSystem;
import org.apache.pekko.actor.Extension;
import org.apache.pekko.dispatch.ExecutionContexts;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;

/**
 * The owner of a node's threads and timers, apart from Pekko's own. Every thread is a named daemon, every pool has a
 * maximum size, and no pool has a thread before its first task. A component that runs without an actor system creates
 * and closes an instance of its own.
 *
 * <p><b>Timers.</b> One thread waits for all delays and only hands due tasks to other threads, so nothing can block it.
 * Unless the caller names an executor, tasks run on a pool that serves nothing else, and a timeout therefore fires even
 * if every other pool is blocked. Code that the test kits run must use {@code Platform} instead.
 *
 * <p><b>Closing.</b> A node's instance closes after the actor system has terminated and run its termination callbacks,
 * in which the stores finish their writes. Closing ends the timer thread and all idle threads, and the others end as
 * soon as they run out of work. It neither interrupts nor rejects a task, and delays still end on time, so that every
 * future completes. A pending task keeps the closed node and the application's class loader reachable, so background work
 * uses {@link #delayedUnlessClosed}. A component whose work must stop at a certain step of the shutdown shuts its pool
 * down itself, and one that loops on a thread of its own ends that loop.
 *
 * <p>Thread safe.
 */
public final class NodeThreads implements Extension, AutoCloseable {
    /** Whether {@link #isolated} creates virtual threads, which need no pool. */
    public static final boolean HAS_VIRTUAL_THREADS = Runtime.version().feature() >= 21;

    /** How many timer tasks may block at once before the others have to wait. */
    static final int MAX_TIMER_TASK_THREADS = 64;

    private static final Logger LOG = OneLineLogger.of(NodeThreads.class);
    private static final Duration IDLE_TIMEOUT = Duration.ofSeconds(10);
    private static final Duration IDLE_TIMEOUT_WHEN_CLOSED = Duration.ofMillis(1);

    private static final AbstractExtensionId<NodeThreads> ID = new AbstractExtensionId<>() {
        @Override
        public NodeThreads createExtension(ExtendedActorSystem system) {
            NodeThreads threads = new NodeThreads(
                    system.name() + "-muster", system.dynamicAccess().classLoader());
            system.whenTerminated()
                    .onComplete(
                            terminated -> {
                                threads.close();
                                return terminated;
                            },
                            ExecutionContexts.fromExecutor(Runnable::run));
            return threads;
        }
    };

    private final @Nullable ClassLoader classLoader;
    private final Set<Thread> running = ConcurrentHashMap.newKeySet();

    /** Weak, so that a pool that is no longer used is forgotten. A pool's threads keep it reachable. */
    private final Set<ThreadPoolExecutor> pools = Collections.newSetFromMap(new WeakHashMap<>());

    private final NodeTimer timer;
    private final Executor timerTasks;

    @GuardedBy("this")
    private boolean isClosed;

    private NodeThreads(String name, @Nullable ClassLoader classLoader) {
        this.classLoader = classLoader;
        this.timer = new NodeTimer(named(name + "-timer"), IDLE_TIMEOUT);
        this.timerTasks = newElasticPool(numbered(name + "-timer-task"), MAX_TIMER_TASK_THREADS);
    }

    /** Returns the instance of an actor system, whose pooled threads use that system's class loader. */
    public static NodeThreads of(ClassicActorSystemProvider system) {
        return ID.get(system);
    }

    /**
     * Creates an instance that the caller must close. Its pooled threads use the caller's context class loader.
     *
     * @param name the prefix of the names of the timer's threads
     */
    public static NodeThreads standalone(String name) {
        return new NodeThreads(name, Thread.currentThread().getContextClassLoader());
    }

    /**
     * Creates an instance for a static field. Its pooled threads use the class loader of {@code owner}, because the
     * caller's context class loader may belong to an application that is unloaded first.
     */
    public static NodeThreads forClass(Class<?> owner, String name) {
        return new NodeThreads(name, owner.getClassLoader());
    }

    /**
     * Runs code that may make the JDK start a thread that outlives the node. Such a thread would inherit the caller's
     * context class loader and access control context, and both keep the application's class loader alive.
     */
    public static <T> T callDetached(Supplier<T> action) {
        Thread caller = Thread.currentThread();
        ClassLoader context = caller.getContextClassLoader();
        caller.setContextClassLoader(NodeThreads.class.getClassLoader());
        try {
            return callWithoutAccessContext(action);
        } finally {
            caller.setContextClassLoader(context);
        }
    }

    @SuppressWarnings("removal") // Before JDK 24, nothing else keeps a new thread from inheriting that context.
    private static <T> T callWithoutAccessContext(Supplier<T> action) {
        return java.security.AccessController.doPrivileged((PrivilegedAction<T>) action::get);
    }

    /** Returns the context class loader of pooled threads. */
    public @Nullable ClassLoader classLoader() {
        return classLoader;
    }

    /** Returns an unstarted thread for one job. It inherits the caller's context class loader. */
    public Thread newThread(String name, Runnable work) {
        Thread thread = new Thread(() -> runCounted(work), name);
        thread.setDaemon(true);
        return thread;
    }

    /** Returns a factory for a pool whose threads all have the same name. */
    public ThreadFactory named(String name) {
        return configure(Thread::new, () -> name);
    }

    /** Returns a factory for a pool whose threads are named {@code prefix-1}, {@code prefix-2} and so on. */
    public ThreadFactory numbered(String prefix) {
        return configure(Thread::new, numberedNames(prefix));
    }

    /**
     * Like {@link #numbered}, for threads that are virtual if the JDK supports that and that inherit no thread-locals. A
     * pooled thread would otherwise keep one caller's values, such as a tenant, for the tasks of other callers.
     */
    public ThreadFactory isolated(String prefix) {
        return configure(
                HAS_VIRTUAL_THREADS
                        ? virtualThreadFactory()
                        : work -> new Thread(null, work, "", 0, /* inheritThreadLocals= */ false),
                numberedNames(prefix));
    }

    /** Counts the threads of a library that needs its own subclass of {@link Thread}. */
    public ThreadFactory counted(ThreadFactory factory) {
        return work -> factory.newThread(() -> runCounted(work));
    }

    /** Runs the body of a thread that no factory can create, such as a fork-join worker, and counts the thread. */
    public void runCounted(Runnable body) {
        running.add(Thread.currentThread());
        try {
            body.run();
        } finally {
            running.remove(Thread.currentThread());
        }
    }

    /** Returns the names of the threads that are running now, in alphabetical order. */
    public List<String> runningThreadNames() {
        return running.stream().map(Thread::getName).sorted().toList();
    }

    /** Returns a pool that starts a thread for each task until it has {@code size}, and rejects when its queue is full. */
    public ThreadPoolExecutor newFixedPool(ThreadFactory factory, int size, int maxQueued) {
        ThreadPoolExecutor pool = new ThreadPoolExecutor(
                size,
                size,
                IDLE_TIMEOUT.toNanos(),
                TimeUnit.NANOSECONDS,
                new LinkedBlockingQueue<>(maxQueued),
                factory);
        pool.allowCoreThreadTimeOut(true);
        return register(pool);
    }

    /**
     * Returns a pool for tasks that may block. It starts a thread whenever none is idle, and queues tasks once it has
     * {@code maxThreads}. It rejects nothing until it is shut down, so the caller must limit the work in progress.
     */
    public ExecutorService newElasticPool(ThreadFactory factory, int maxThreads) {
        return register(new ElasticPool(factory, maxThreads, IDLE_TIMEOUT));
    }

    /** Returns an executor that runs each task after {@code delay}. */
    public Executor delayed(Duration delay) {
        return delayed(delay, timerTasks);
    }

    /** Returns an executor that runs each task as {@link #schedule} does. */
    public Executor delayed(Duration delay, Executor executor) {
        return task -> schedule(delay, executor, task);
    }

    /** Like {@link #delayed(Duration)}, for background work that no caller waits for. Closing drops its tasks. */
    public Executor delayedUnlessClosed(Duration delay) {
        return delayedUnlessClosed(delay, timerTasks);
    }

    /** Like {@link #delayedUnlessClosed(Duration)}, but runs the tasks on {@code executor}. */
    public Executor delayedUnlessClosed(Duration delay, Executor executor) {
        return task -> runWhenDue(timer.newAlarm(delay, /* survivesClose= */ false), executor, task);
    }

    /**
     * Runs a task on {@code executor} after a delay. If the executor rejects the task or would run it on the timer's
     * thread, the pool for timer tasks runs it.
     */
    public ScheduledTask schedule(Duration delay, Executor executor, Runnable task) {
        return runWhenDue(timer.newAlarm(delay, /* survivesClose= */ true), executor, task);
    }

    private ScheduledTask runWhenDue(CompletableFuture<Boolean> alarm, Executor executor, Runnable task) {
        Future<?> unused = alarm.thenAccept(isDue -> {
            if (isDue) {
                handOff(executor, task);
            }
        });
        // Most timeouts are canceled, and canceling a future would fill in three stack traces.
        return () -> alarm.complete(false);
    }

    /** Runs a task with {@code interval} between the runs, even if it throws, until it is canceled or this instance closes. */
    public Future<?> repeat(Duration interval, Runnable task) {
        CompletableFuture<Void> handle = new CompletableFuture<>();
        repeatUntil(handle, delayedUnlessClosed(interval), task);
        return handle;
    }

    /** Makes {@code future} fail with a {@link TimeoutException} unless it completes in time, and returns it. */
    public <T extends @Nullable Object> CompletableFuture<T> orTimeout(CompletableFuture<T> future, Duration timeout) {
        return unlessDone(future, timeout, () -> future.completeExceptionally(new TimeoutException()));
    }

    /** Completes {@code future} with {@code value} unless it completes in time, and returns it. */
    public <T extends @Nullable Object> CompletableFuture<T> completeOnTimeout(
            CompletableFuture<T> future, @Nullable T value, Duration timeout) {
        return unlessDone(future, timeout, () -> future.complete(value));
    }

    /** Returns at once, so any thread may call it, including one of this instance. Idempotent. */
    @Override
    public synchronized void close() {
        isClosed = true;
        timer.close();
        pools.forEach(NodeThreads::endIdleThreads);
    }

    int pendingTimerCount() {
        return timer.pendingCount();
    }

    private synchronized ThreadPoolExecutor register(ThreadPoolExecutor pool) {
        pools.add(pool);
        if (isClosed) {
            endIdleThreads(pool);
        }
        return pool;
    }

    private static void endIdleThreads(ThreadPoolExecutor pool) {
        pool.setKeepAliveTime(IDLE_TIMEOUT_WHEN_CLOSED.toNanos(), TimeUnit.NANOSECONDS);
    }

    private ThreadFactory configure(ThreadFactory factory, Supplier<String> names) {
        return counted(work -> {
            Thread thread = callWithoutAccessContext(() -> factory.newThread(work));
            thread.setName(names.get());
            thread.setDaemon(true);
            thread.setContextClassLoader(classLoader);
            return thread;
        });
    }

    private static Supplier<String> numberedNames(String prefix) {
        AtomicInteger count = new AtomicInteger();
        return () -> prefix + "-" + count.incrementAndGet();
    }

    private static ThreadFactory virtualThreadFactory() {
        try {
            Object builder = Thread.class.getMethod("ofVirtual").invoke(null);
            Class<?> builderType = Class.forName("java.lang.Thread$Builder");
            builderType
                    .getMethod("inheritInheritableThreadLocals", boolean.class)
                    .invoke(builder, false);
            return (ThreadFactory) builderType.getMethod("factory").invoke(builder);
        } catch (ReflectiveOperationException missing) {
            throw new LinkageError("JDK " + Runtime.version() + " lacks virtual threads", missing);
        }
    }

    private <T extends @Nullable Object> CompletableFuture<T> unlessDone(
            CompletableFuture<T> future, Duration timeout, Runnable onTimeout) {
        if (!future.isDone()) {
            ScheduledTask scheduled = schedule(timeout, timerTasks, onTimeout);
            Future<?> unused = future.whenComplete((result, failure) -> scheduled.cancel());
        }
        return future;
    }

    private static void repeatUntil(Future<?> handle, Executor afterInterval, Runnable task) {
        afterInterval.execute(() -> {
            if (!handle.isDone()) {
                try {
                    task.run();
                } finally {
                    repeatUntil(handle, afterInterval, task);
                }
            }
        });
    }

    private void handOff(Executor executor, Runnable task) {
        Thread timerThread = Thread.currentThread();
        Runnable logged = () -> runLogged(task);
        runLogged(() -> {
            try {
                executor.execute(() -> {
                    if (Thread.currentThread().equals(timerThread)) {
                        timerTasks.execute(logged);
                    } else {
                        logged.run();
                    }
                });
            } catch (RejectedExecutionException stopped) {
                timerTasks.execute(logged);
            }
        });
    }

    private static void runLogged(Runnable task) {
        try {
            task.run();
        } catch (Throwable thrown) { // No caller waits for a timer task, so the failure would be lost.
            LOG.error(
                    "A timer task failed on thread [{}]", Thread.currentThread().getName(), thrown);
        }
    }
}
