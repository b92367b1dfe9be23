package dev.muster.samples.demo;

import java.io.IOException;
import java.io.PrintStream;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;

/** What the keys {@code p} and {@code h} do, and {@link ScriptedCheck} without them, and what a person is told of it. */
final class PartitionController {
    private static final long HEAL_TIMEOUT_SECONDS = 40;
    private static final long POLL_MILLIS = 200;

    private final DemoCluster cluster;
    private final PrintStream out;

    PartitionController(DemoCluster cluster, PrintStream out) {
        this.cluster = cluster;
        this.out = out;
    }

    /** Cuts the owner of visits off from all other nodes, or says why not. */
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

    /** Whether nodes can be cut off here; says why if not. */
    boolean checkAvailable() {
        Optional<String> unavailableReason = cluster.network().unavailableReason();
        unavailableReason.ifPresent(reason -> out.println("  partitions are unavailable on this machine: " + reason));
        return unavailableReason.isEmpty();
    }

    /** Cuts the owner of visits off from all other nodes. */
    void isolate(DemoNodeProcess owner) {
        List<DemoNodeProcess> all = cluster.liveNodes();
        cluster.network().isolate(owner.name());
        out.printf(
                "  isolated %s, the owner of visits, from %s using %s; all pages stay reachable%n",
                owner.name(),
                formatNames(all.stream().filter(node -> node != owner).toList()),
                cluster.network().modeName());
    }

    /** Starts again who has ended by itself. */
    List<DemoNodeProcess> restartExitedNodes() throws IOException, InterruptedException {
        List<DemoNodeProcess> restarted = cluster.restartExitedNodes();
        restarted.forEach(node -> out.println("  " + ScriptedCheck.describe(node)));
        return restarted;
    }

    /** Says so when the node ends without having been told to. */
    void reportUnrequestedExit(DemoNodeProcess node) {
        node.onUnrequestedExit(() -> out.println(
                cluster.network().isPartitioned()
                        ? "  " + node.name()
                                + " shut itself down because it cannot reach the majority; press h to heal and "
                                + "restart it"
                        : "  " + node.name() + " exited unexpectedly (see " + node.logFile()
                                + "); press h to restart it"));
    }

    /** Lets everything pass again, and starts again who has ended by itself, until all are members. */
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
