package dev.muster.testkit;

import dev.muster.faults.FaultKind;
import dev.muster.faults.FaultPlan;
import dev.muster.faults.NetworkMode;
import dev.muster.faults.link.FaultyNetwork;
import dev.muster.testkit.history.History;
import dev.muster.testkit.monitor.ClusterMonitor;
import dev.muster.testkit.network.NetworkChoice;
import dev.muster.testkit.process.Debugging;
import dev.muster.testkit.stall.Stall;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.opentest4j.TestAbortedException;

/** One run of a test method, with its lazily started cluster, its history and its fault plan. Not thread safe. */
final class TestRun {
    private final TestRunSpec spec;
    private final History history = new History(System::nanoTime);
    private @Nullable Cluster cluster;
    private @Nullable Stall stall;
    private @Nullable Throwable failure;
    private boolean isFinished;

    TestRun(TestRunSpec spec) {
        this.spec = spec;
    }

    TestRunSpec spec() {
        return spec;
    }

    History history() {
        return history;
    }

    /** Returns the fault plan of a {@code ClusterProperty} run. */
    FaultPlan plan() {
        FaultPlan plan = spec.plan();
        if (plan == null) {
            throw new IllegalStateException("a FaultPlan is a parameter of methods with @ClusterProperty only");
        }
        return plan;
    }

    /**
     * Returns the cluster, starting it on the first call.
     *
     * @throws TestAbortedException if no network mode on this machine supports the declared faults
     */
    Cluster getOrStartCluster() {
        Cluster started = cluster;
        if (started != null) {
            return started;
        }
        if (isFinished) {
            throw new IllegalStateException("The test has finished and its cluster is closed");
        }
        return start();
    }

    private Cluster start() {
        if (spec.settings().schema() != null && spec.settings().faults().contains(FaultKind.DISK_FULL)) {
            throw new TestAbortedException(
                    "DISK_FULL needs the embedded store, but " + ClusterSchema.OPTION + " is set");
        }
        long beginNanos = System.nanoTime();
        LocalNetworkProvider networkProvider =
                new LocalNetworkProvider(spec.settings().seed());
        FaultyNetwork network = openNetwork(networkProvider);
        try {
            ClusterResources resources = ClusterResources.open(spec.settings(), history, network);
            if (spec.plan() != null) {
                Files.writeString(FailureReport.planFile(spec), plan().print());
            }
            Cluster newCluster = new Cluster(resources);
            cluster = newCluster;
            networkProvider.setCluster(newCluster);
            if (resources.settings().autoStart()) {
                newCluster.startInitialNodes();
            }
            System.out.println(summaryLine(newCluster, Duration.ofNanos(System.nanoTime() - beginNanos)));
            return newCluster;
        } catch (IOException failure) {
            throw new UncheckedIOException("Failed to set up " + spec.settings().title(), failure);
        }
    }

    private @Nullable FaultyNetwork openNetwork(LocalNetworkProvider networkProvider) {
        Set<FaultKind> kinds = spec.settings().faults().networkKinds();
        if (kinds.isEmpty()) {
            return null;
        }
        NetworkChoice choice = NetworkChoice.select(modesThatReachTheStore(), kinds, networkProvider);
        if (choice instanceof NetworkChoice.Unavailable unavailable) {
            throw new TestAbortedException(unavailable.message(kinds));
        }
        return ((NetworkChoice.Selected) choice).network();
    }

    /** A node in a network namespace reaches only the other nodes. */
    private List<NetworkMode> modesThatReachTheStore() {
        if (spec.settings().schema() == null) {
            return spec.modes();
        }
        List<NetworkMode> modes = spec.modes().stream()
                .filter(mode -> mode != NetworkMode.NAMESPACES)
                .toList();
        if (modes.isEmpty()) {
            throw new TestAbortedException("Nodes in network namespaces cannot reach the server in "
                    + ClusterSchema.OPTION + "; allow another network mode");
        }
        return modes;
    }

    /** Returns a line such as {@code CounterIT.x: 3 nodes, network namespaces, up in 2.9 s, 4.1 CPU-s, seed 42}. */
    private String summaryLine(Cluster started, Duration startupTime) {
        FaultyNetwork network = started.resources().network();
        return String.format(
                Locale.ROOT,
                "%s: %d nodes, %s%s, up in %.1f s%s, seed %d",
                spec.settings().title(),
                started.nodes().size(),
                network == null ? "plain loopback" : NetworkChoice.describe(network.mode()),
                spec.settings().schema() == null ? "" : ", " + spec.settings().schema(),
                startupTime.toMillis() / 1000.0,
                formatCpuTime(started),
                spec.settings().seed());
    }

    private static String formatCpuTime(Cluster started) {
        long millis = started.nodes().stream()
                .mapToLong(node -> node.cpuTime().toMillis())
                .sum();
        return millis == 0 ? "" : String.format(Locale.ROOT, ", %.1f CPU-s", millis / 1000.0);
    }

    /**
     * Checks what every test has to satisfy when its body has returned.
     *
     * @throws AssertionError if a node's JVM has exited unexpectedly, or an entity has had two owners
     */
    void requireInvariants() {
        if (cluster != null) {
            cluster.requireNoUnexpectedExit();
            cluster.collectReports().firstOverlap().ifPresent(overlap -> {
                throw new AssertionError(overlap);
            });
        }
    }

    /**
     * Returns the failure to report for a test. It begins with the application's first exception and with an entity
     * that had two owners, if there are any, because they are the likely causes.
     */
    Throwable explain(Throwable thrown) {
        if (cluster == null || thrown instanceof TestAbortedException) {
            return thrown;
        }
        ClusterMonitor monitor = cluster.collectReports();
        String causes = Stream.concat(monitor.firstException().stream(), monitor.firstOverlap().stream())
                .filter(cause -> !cause.equals(thrown.getMessage()))
                .collect(Collectors.joining("\n"));
        return causes.isEmpty() ? thrown : new AssertionError(causes + "\nThe test failed with " + thrown, thrown);
    }

    /** Records a failure of the test. Only the first one is reported. */
    void recordFailure(Throwable thrown) {
        if (failure == null) {
            failure = thrown;
        }
    }

    /** Whether the test itself has failed, as opposed to being aborted or disturbed by a stall. */
    boolean hasFailed() {
        return failure != null && !(failure instanceof TestAbortedException) && stall == null;
    }

    /** Returns the host stall that invalidates this run, if there was one. */
    Optional<Stall> invalidatingStall() {
        Cluster started = cluster;
        if (stall == null && started != null && !isFinished && !Debugging.isActive()) {
            stall = started.resources()
                    .longestStall()
                    .filter(longest -> longest.length().compareTo(spec.stallBound()) >= 0)
                    .orElse(null);
        }
        return Optional.ofNullable(stall);
    }

    String rerunCommand() {
        Cluster started = cluster;
        return FailureReport.rerunCommand(
                spec,
                Optional.ofNullable(started).map(begun -> begun.resources().network()));
    }

    /** Writes the failure report if the test failed, then shuts down the cluster. */
    void finish() {
        isFinished = true;
        Cluster started = cluster;
        if (started != null) {
            try (started) {
                if (failure != null) {
                    new FailureReport(spec, started, history).write(failure);
                }
            }
        }
    }
}
