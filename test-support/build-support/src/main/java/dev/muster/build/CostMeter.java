package dev.muster.build;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.platform.engine.TestExecutionResult;
import org.junit.platform.engine.support.descriptor.ClassSource;
import org.junit.platform.launcher.TestExecutionListener;
import org.junit.platform.launcher.TestIdentifier;

/**
 * Records the {@link ClassCost} of each top-level test class. It samples threads and processes, so it needs no help
 * from the tests, but may not count an actor system or a JVM that lives for less than a sampling interval.
 */
public final class CostMeter implements TestExecutionListener {
    private static final long THREAD_INTERVAL_MILLIS = 100;

    /** Listing processes reads the state of every process on the machine. */
    private static final long PROCESS_INTERVAL_MILLIS = 2000;

    /** Every actor system has one thread whose name ends with this. */
    private static final String SCHEDULER_THREAD = "-scheduler-1";

    private static final Usage USAGE = Usage.startSampling();

    private ClassCost atStart = new ClassCost(0, 0, 0);

    /** Called by JUnit's service loader. */
    public CostMeter() {}

    @Override
    public void executionStarted(TestIdentifier test) {
        if (topLevelClassName(test).isPresent()) {
            atStart = USAGE.total();
        }
    }

    @Override
    public void executionFinished(TestIdentifier test, TestExecutionResult result) {
        topLevelClassName(test).ifPresent(name -> {
            try {
                USAGE.total().minus(atStart).write(Path.of(ClassCost.DIRECTORY, name));
            } catch (IOException failure) {
                throw new UncheckedIOException(failure);
            }
        });
    }

    private static Optional<String> topLevelClassName(TestIdentifier test) {
        return test.getSource()
                .filter(ClassSource.class::isInstance)
                .map(source -> ((ClassSource) source).getClassName())
                .filter(name -> !name.contains("$"));
    }

    /** What this JVM and its descendants have used so far. Thread safe. */
    private static final class Usage {
        private final Set<Integer> schedulerThreads = new HashSet<>();

        private final Set<ProcessHandle> jvms = new HashSet<>();

        static Usage startSampling() {
            Usage usage = new Usage();
            ScheduledExecutorService timer = Executors.newSingleThreadScheduledExecutor(task -> {
                Thread thread = new Thread(task, "cost-meter");
                thread.setDaemon(true);
                return thread;
            });
            var unused = timer.scheduleWithFixedDelay(
                    usage::sampleThreads, 0, THREAD_INTERVAL_MILLIS, TimeUnit.MILLISECONDS);
            unused = timer.scheduleWithFixedDelay(
                    usage::sampleProcesses, 0, PROCESS_INTERVAL_MILLIS, TimeUnit.MILLISECONDS);
            return usage;
        }

        synchronized ClassCost total() {
            sampleThreads();
            long cpuMillis = cpuMillisOfExitedChildren()
                    + Stream.concat(Stream.of(ProcessHandle.current()), sampleProcesses().stream())
                            .mapToLong(process -> process.info()
                                    .totalCpuDuration()
                                    .orElse(Duration.ZERO)
                                    .toMillis())
                            .sum();
            return new ClassCost(cpuMillis, schedulerThreads.size(), jvms.size());
        }

        private synchronized void sampleThreads() {
            Thread[] threads = new Thread[2 * Thread.activeCount()];
            int count = Thread.enumerate(threads);
            for (int i = 0; i < count; i++) {
                if (threads[i].getName().endsWith(SCHEDULER_THREAD)) {
                    schedulerThreads.add(System.identityHashCode(threads[i]));
                }
            }
        }

        private synchronized List<ProcessHandle> sampleProcesses() {
            List<ProcessHandle> descendants =
                    ProcessHandle.current().descendants().toList();
            descendants.stream()
                    .filter(process -> process.info().command().orElse("").endsWith("/java"))
                    .forEach(jvms::add);
            return descendants;
        }

        /** Adds up the fields cutime and cstime, in ticks of 10 ms. Only Linux has them. */
        private static long cpuMillisOfExitedChildren() {
            try {
                String stat = Files.readString(Path.of("/proc/self/stat"));
                String[] fields = stat.substring(stat.lastIndexOf(") ") + 2).split(" ", -1);
                return 10 * (Long.parseLong(fields[13]) + Long.parseLong(fields[14]));
            } catch (IOException notLinux) {
                return 0;
            }
        }
    }
}
