package dev.muster.samples.demo;

import java.io.IOException;
import java.io.PrintStream;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;

/**
 * Partitions and heals the demo's network and prints the progress. It backs the keys {@code p} and {@code h} and the
 * {@link ScriptedCheck}.
 */
final class PartitionController {
    private static final long HEAL_TIMEOUT_SECONDS = 40;
    private static final long POLL_MILLIS = 200;

    private final DemoCluster cluster;
    private final PrintStream out;

    PartitionController(DemoCluster cluster, PrintStream out) {
        this.cluster = cluster;
        this.out = out;
    }

    /** Cuts the owner of the visits counter off from all other nodes, or prints why that is not possible. */
    void isolateVisitsOwner() throws InterruptedException {
        if (!checkAvailable()) {
            return;
        }
        if (cluster.network().isPartitioned()) {
            out.println("  the cluster is already partitioned; press h to heal it");
            return;
        }
        if (cluster.liveNodes().size() == 1) {
            out.println("  this is the last node; press s to start another one first");
            return;
        }
        Optional<DemoNodeProcess> owner = cluster.findVisitsOwner();
        if (owner.isEmpty()) {
            out.println("  visits has no owner at the moment; try again in a second");
            return;
        }
        isolate(owner.get());
        out.println("  the minority side shuts itself down within about 10 s; press h to heal");
    }

    /** Returns whether partitions are available on this machine, and prints the reason if they are not. */
    boolean checkAvailable() {
        Optional<String> unavailableReason = cluster.network().unavailableReason();
        unavailableReason.ifPresent(reason -> out.println("  partitions are unavailable on this machine: " + reason));
        return unavailableReason.isEmpty();
    }

    /** Cuts the given owner of the visits counter off from all other nodes. */
    void isolate(DemoNodeProcess owner) {
        List<DemoNodeProcess> all = cluster.liveNodes();
        cluster.network().isolate(owner.name());
        out.printf(
                "  isolated %s, the owner of visits, from %s using %s; all pages stay reachable%n",
                owner.name(),
                formatNames(all.stream().filter(node -> node != owner).toList()),
                cluster.network().modeName());
    }

    /** Restarts the nodes that shut themselves down, and prints their addresses. */
    List<DemoNodeProcess> restartExitedNodes() throws IOException, InterruptedException {
        List<DemoNodeProcess> restarted = cluster.restartExitedNodes();
        restarted.forEach(node -> out.println("  " + ScriptedCheck.describe(node)));
        return restarted;
    }

    /** Prints a message if the node later exits without being stopped by the demo. */
    void reportUnrequestedExit(DemoNodeProcess node) {
        node.onUnrequestedExit(() -> out.println(
                cluster.network().isPartitioned()
                        ? "  " + node.name()
                                + " shut itself down because it cannot reach the majority; press h to heal and "
                                + "restart it"
                        : "  " + node.name() + " exited unexpectedly (see " + node.logFile()
                                + "); press h to restart it"));
    }

    /**
     * Restores the network, then restarts nodes that shut themselves down until all nodes are members or the timeout
     * expires.
     */
    void heal() throws IOException, InterruptedException {
        boolean wasPartitioned = cluster.network().isPartitioned();
        cluster.network().heal();
        if (wasPartitioned) {
            out.println("  healed: all nodes can reach each other again");
        }
        long deadlineNanos = System.nanoTime() + TimeUnit.SECONDS.toNanos(HEAL_TIMEOUT_SECONDS);
        while (System.nanoTime() - deadlineNanos < 0) {
            restartExitedNodes().forEach(this::reportUnrequestedExit);
            if (cluster.isConverged()) {
                out.println("  members: " + formatNames(cluster.liveNodes()));
                return;
            }
            TimeUnit.MILLISECONDS.sleep(POLL_MILLIS);
        }
        out.println("  some nodes have not joined yet; the page shows the current members");
    }

    private static String formatNames(List<DemoNodeProcess> nodes) {
        List<String> names = new ArrayList<>(
                nodes.stream().map(DemoNodeProcess::name).sorted().toList());
        if (names.size() < 2) {
            return String.join("", names);
        }
        String last = names.remove(names.size() - 1);
        return String.join(", ", names) + " and " + last;
    }
}
