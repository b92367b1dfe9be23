package dev.muster.testkit.process;

import dev.muster.harness.ChildJvm;
import dev.muster.harness.WorkDirectory;
import dev.muster.testkit.control.ControlSerializer;
import dev.muster.testkit.limits.LeftoverCleaner;
import dev.muster.testkit.stall.StallMonitor;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.ReentrantReadWriteLock;

/**
 * Launches and controls forked JVMs. It runs in the test's JVM.
 *
 * <p>Control traffic uses Unix domain sockets in a new directory that only this user can open, so it needs no port and
 * is unaffected by network faults. Calls are sent as serialized Java objects, and only between the test and the
 * processes that it started, which share its class path.
 *
 * <p>The number of JVMs that start concurrently, across all conductors in this JVM, is limited to the number of
 * processors but is at least two; more would starve each other on a small machine. {@link #close} kills all remaining
 * processes. If this JVM is killed, its children exit when their sockets close. Thread safe.
 */
public final class Conductor implements AutoCloseable {
    /** The time allowed from forking a JVM until its target has started. */
    public static final Duration START_TIMEOUT = Duration.ofMinutes(4);

    private static final int MIN_CONCURRENT_STARTS = 2;
    private static final Semaphore START_PERMITS =
            new Semaphore(Math.max(MIN_CONCURRENT_STARTS, Runtime.getRuntime().availableProcessors()), true);
    /** The kernel's limit is 108 bytes on Linux and 104 on macOS, including the terminating zero. */
    private static final int MAX_SOCKET_PATH = 100;

    private static final String CLOCK_FILE_SUFFIX = ".clock";

    private final Path directory;
    private final JvmStartupOptions startupOptions;
    private final StallMonitor stallMonitor = StallMonitor.start();
    private final AtomicInteger launches = new AtomicInteger();
    private final Set<JvmProcess<?>> processes = ConcurrentHashMap.newKeySet();
    /**
     * Each fork holds the read lock while it uses the directory. {@link #close} takes the write lock before deleting
     * it.
     */
    private final ReentrantReadWriteLock forkLock = new ReentrantReadWriteLock();
    /** The processes that {@link #close} must be able to kill even though they may not have connected yet. */
    private final Set<ChildJvm> connecting = ConcurrentHashMap.newKeySet();

    private volatile boolean closed;

    private Conductor(Path directory, JvmStartupOptions startupOptions) {
        this.directory = directory;
        this.startupOptions = startupOptions;
    }

    /** Opens a conductor whose JVMs use the unmodified class path and no class data sharing archive. */
    public static Conductor open() throws IOException {
        return open(JvmStartupOptions.withoutArchive());
    }

    /**
     * Opens a conductor whose JVMs start faster by using a class data sharing archive. The warm-up runs now unless its
     * archive is cached. If it fails, the reason is printed to {@link System#err} and JVMs start without an archive.
     */
    public static Conductor open(WarmupRun warmup) throws IOException, InterruptedException {
        return open(JvmStartupOptions.getOrPrepare(warmup));
    }

    static Conductor open(JvmStartupOptions startupOptions) throws IOException {
        LeftoverCleaner.sweep();
        String name = "muster-" + ProcessHandle.current().pid() + "-";
        Path directory = Files.createTempDirectory(name);
        if (directory.toString().length() > MAX_SOCKET_PATH / 2) {
            Files.delete(directory);
            directory = Files.createTempDirectory(LeftoverCleaner.SHORT_TEMP_DIRECTORY, name);
        }
        return new Conductor(directory, startupOptions);
    }

    /**
     * Forks a JVM, starts a target in it, and returns once the target has started.
     *
     * @param launch the specification of the JVM
     * @param targetFactory creates the target in the forked JVM; it must be serializable
     * @throws StartException if the JVM exited, exceeded {@link #START_TIMEOUT}, or failed to start its target. The JVM
     *     has been killed, and the message ends with the tail of its log
     */
    public <T extends AutoCloseable> JvmProcess<T> launch(JvmLaunchSpec launch, TargetFactory<T> targetFactory)
            throws InterruptedException, IOException {
        byte[] factoryBytes = ControlSerializer.serialize(targetFactory, "the start of " + launch.name());
        int permits = acquireStartPermits();
        try {
            JvmProcess<T> process = fork(launch);
            process.start(factoryBytes);
            return process;
        } finally {
            START_PERMITS.release(permits);
        }
    }

    /**
     * Forks a JVM that waits for {@link JvmProcess#start}, so that several targets can be started simultaneously.
     *
     * @throws StartException if the JVM exited before connecting or exceeded {@link #START_TIMEOUT}
     */
    public <T extends AutoCloseable> JvmProcess<T> forkIdle(JvmLaunchSpec launch)
            throws InterruptedException, IOException {
        int permits = acquireStartPermits();
        try {
            return fork(launch);
        } finally {
            START_PERMITS.release(permits);
        }
    }

    /**
     * Waits for a start permit and returns the number acquired. None is taken while debugging, because a JVM that waits
     * for a debugger would block the others.
     */
    private static int acquireStartPermits() throws InterruptedException {
        int permits = Debugging.isEnabledForAnyProcess() ? 0 : 1;
        START_PERMITS.acquire(permits);
        return permits;
    }

    private <T extends AutoCloseable> JvmProcess<T> fork(JvmLaunchSpec launch) throws IOException {
        forkLock.readLock().lock();
        try {
            return forkLocked(launch);
        } finally {
            forkLock.readLock().unlock();
        }
    }

    private <T extends AutoCloseable> JvmProcess<T> forkLocked(JvmLaunchSpec launch) throws IOException {
        requireOpen(launch);
        int number = launches.incrementAndGet();
        Path clockFile = directory.resolve(number + CLOCK_FILE_SUFFIX);
        JvmLaunchSpec effectiveLaunch = launch.features().contains(LaunchFeature.CLOCK)
                ? launch.withProcessEnvironment(WallClock.withFakeTime(launch.processEnvironment(), clockFile))
                : launch;
        JvmProcess<T> process = new JvmForker(
                        effectiveLaunch,
                        startupOptions.withOverlay(launch.overlay()),
                        directory.resolve(number + ".sock"),
                        stallMonitor)
                .forkAndAwaitConnection(this::trackUntilEnded);
        processes.add(process);
        if (closed) {
            process.kill();
        }
        requireOpen(launch);
        process.startListening(clockFile);
        return process;
    }

    /** Registers a newly forked process, so that {@link #close} can kill it before it connects. */
    private void trackUntilEnded(ChildJvm process) {
        connecting.add(process);
        process.onExit(() -> connecting.remove(process));
        if (closed) {
            process.killWithoutWaiting();
        }
    }

    private void requireOpen(JvmLaunchSpec launch) {
        if (closed) {
            throw new IllegalStateException("The conductor was closed before " + launch.name() + " was up");
        }
    }

    /** Returns the monitor that tracks unplanned stalls of this JVM and of the processes that it launched. */
    public StallMonitor stallMonitor() {
        return stallMonitor;
    }

    /** Kills all processes, including those that are starting, and waits until they have exited. */
    @Override
    public synchronized void close() throws IOException {
        if (closed) {
            return;
        }
        closed = true;
        connecting.forEach(ChildJvm::killWithoutWaiting);
        processes.forEach(JvmProcess::signalKill);
        forkLock.writeLock().lock();
        try {
            killAll();
        } finally {
            forkLock.writeLock().unlock();
            stallMonitor.close();
            WorkDirectory.deleteRecursively(directory);
        }
    }

    /** Continues after a failure, so that one unkillable process does not keep the others alive. */
    private void killAll() {
        List<IllegalStateException> failures = new ArrayList<>();
        for (JvmProcess<?> process : processes) {
            try {
                process.kill();
            } catch (IllegalStateException failure) {
                failures.add(failure);
            }
        }
        if (!failures.isEmpty()) {
            IllegalStateException first = failures.remove(0);
            failures.forEach(first::addSuppressed);
            throw first;
        }
    }
}
