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
 * Starts JVMs and holds their control sockets; lives in the JVM that runs the test.
 *
 * <p>Control runs over Unix-domain sockets in a fresh directory that only this user can open, so no port is taken and no
 * fault on the network touches it. Calls travel over them as serialized Java objects: private to the test and the
 * processes it started, which run the same class path.
 *
 * <p>Safe to use from several threads. At most as many JVMs start at once as there are processors, but at least two, in
 * all conductors of this JVM together: more starve each other on a small machine. {@link #close} kills what still runs;
 * if this JVM is killed, its children see their sockets close and end.
 */
public final class Conductor implements AutoCloseable {
    /** How long a JVM may take from fork to a started target before the launch fails. */
    public static final Duration START_TIMEOUT = Duration.ofMinutes(4);

    private static final int MIN_CONCURRENT_STARTS = 2;
    private static final Semaphore START_PERMITS =
            new Semaphore(Math.max(MIN_CONCURRENT_STARTS, Runtime.getRuntime().availableProcessors()), true);
    /** The kernel's limit is 108 bytes on Linux and 104 on macOS, with a terminating zero. */
    private static final int MAX_SOCKET_PATH = 100;

    private static final String CLOCK_FILE_SUFFIX = ".clock";

    private final Path directory;
    private final JvmStartupOptions startupOptions;
    private final StallMonitor stallMonitor = StallMonitor.start();
    private final AtomicInteger launches = new AtomicInteger();
    private final Set<JvmProcess<?>> processes = ConcurrentHashMap.newKeySet();
    /** Held for reading by each fork, which uses the directory, and for writing by the end of this. */
    private final ReentrantReadWriteLock forkLock = new ReentrantReadWriteLock();
    /** Processes that have not connected yet. */
    private final Set<ChildJvm> connecting = ConcurrentHashMap.newKeySet();

    private volatile boolean closed;

    private Conductor(Path directory, JvmStartupOptions startupOptions) {
        this.directory = directory;
        this.startupOptions = startupOptions;
    }

    /** A conductor without processes, whose JVMs start from the class path as it is. */
    public static Conductor open() throws IOException {
        return open(JvmStartupOptions.withoutArchive());
    }

    /**
     * A conductor without processes, whose JVMs start faster for a rehearsal, which runs now unless an earlier one was kept.
     * If it fails, a line on {@link System#err} tells why, and JVMs start without.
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
     * Forks a JVM and starts a target in it; returns once the target has started.
     *
     * @param launch how the JVM is forked
     * @param targetFactory how the JVM makes its target; what it captures must be serializable
     * @throws StartException if the JVM ended, took longer than {@link #START_TIMEOUT}, or its target failed to start; it
     *     has been killed then, and the message ends with the tail of its log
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
     * Forks a JVM that waits for {@link JvmProcess#start}, so that several targets can start at the same moment.
     *
     * @throws StartException if the JVM ended before it connected, or took longer than {@link #START_TIMEOUT}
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

    /** Waits for a turn and tells how many it took: one that waits for a debugger must not keep the others from theirs. */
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

    /** Told of a process that has just been forked: {@link #close} must be able to end it before it connects. */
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

    /** When this JVM, or a process it started here, stood still without being told to. */
    public StallMonitor stallMonitor() {
        return stallMonitor;
    }

    /** Kills every process that still runs, also one that is starting, and waits until it is gone. */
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

    /** One that cannot be killed must not keep the others alive. */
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
