package dev.muster.benchmarks.manynodes;

import java.lang.management.ManagementFactory;
import java.util.Arrays;
import java.util.List;
import java.util.regex.Pattern;

/**
 * Makes up for two effects of running dozens of nodes in one JVM. Thousands of threads starve the optimizing compiler,
 * so that code stays in its slow profiling form. And a node's lease thread, which has few competitors on a machine of its
 * own, competes with the threads of all nodes.
 */
final class JvmTuning {
    static final List<String> FLAGS = List.of(
            "-XX:TieredStopAtLevel=1",
            "-XX:ReservedCodeCacheSize=240m",
            "-Xms4g",
            "-XX:+UseTransparentHugePages",
            "-XX:ThreadPriorityPolicy=1",
            "-XX:JavaPriority1_To_OSPriority=10");

    /** The threads of leases, failure detection and timers, and those of the benchmark itself. */
    private static final Pattern URGENT = Pattern.compile("muster-lease|swim\\.dispatcher|-scheduler|^pool-|^main$");

    private static final int SPARE_SLOTS = 200;

    private JvmTuning() {}

    /** Lowers the priority of all other threads. A new thread inherits its priority, so call this repeatedly. */
    @SuppressWarnings("ThreadPriorityCheck") // With the flags above, Linux honors the priority.
    static void prioritizeThreads() {
        Thread[] threads = new Thread[ManagementFactory.getThreadMXBean().getThreadCount() + SPARE_SLOTS];
        for (Thread thread : Arrays.copyOf(threads, Thread.enumerate(threads))) {
            int priority = URGENT.matcher(thread.getName()).find() ? Thread.NORM_PRIORITY : Thread.MIN_PRIORITY;
            if (thread.getPriority() != priority) {
                thread.setPriority(priority);
            }
        }
    }
}
