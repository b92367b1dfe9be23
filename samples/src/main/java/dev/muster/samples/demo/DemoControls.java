package dev.muster.samples.demo;

import dev.muster.samples.demo.DemoNodeProcess.State;
import java.io.IOException;
import java.io.PrintStream;
import java.net.URI;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * What a visitor can do to the demo's own processes and network, on the page or in the terminal. No action waits for
 * the cluster, and each prints one line. An action that is impossible at the moment throws an {@link
 * IllegalStateException}, whose message is meant for the visitor.
 *
 * <p>Like a process supervisor, this class restarts a node that has shut itself down, though not during a partition.
 * Thread safe.
 */
final class DemoControls {
    /**
     * How long the resolver waits for a partition to heal. With the default, a visitor could hardly write on both
     * sides.
     */
    static final int GRACE_SECONDS = 15;

    static final List<String> NODE_FLAGS = List.of(
            "-Dmuster.downing.local.stable-after=" + GRACE_SECONDS + "s",
            "-Dmuster.downing.local.give-up-after=" + 2 * GRACE_SECONDS + "s");

    private static final int USUAL_NODES = 3;
    private static final Comparator<DemoNodeProcess> BY_NUMBER =
            Comparator.comparingInt(node -> Integer.parseInt(node.name().substring(1)));

    private final DemoCluster cluster;
    private final PrintStream out;
    private final TourLease tour = new TourLease(TourLease.TIMEOUT, this::restore);

    /** The processes, the bots' clicks and the tour's caption, which the page receives as JSON. */
    record View(
            List<ProcessView> nodes,
            int graceSeconds,
            boolean canCut,
            VisitLedger.Tally visits,
            @Nullable String tour) {}

    /** One process. Its node id, cluster address and page are empty unless it has come up, and its failure is empty unless it has exited before that. */
    record ProcessView(
            String name,
            String state,
            long pid,
            String run,
            String address,
            String web,
            boolean cutOff,
            String failure) {}

    /** Takes control of a cluster whose first nodes are up. */
    DemoControls(DemoCluster cluster, PrintStream out) {
        this.cluster = cluster;
        this.out = out;
        cluster.liveNodes().forEach(this::supervise);
    }

    TourLease tour() {
        return tour;
    }

    void announceLauncher(URI address) {
        cluster.announceLauncher(address);
    }

    View view(VisitLedger.Tally visits) {
        return new View(
                cluster.allNodes().stream().sorted(BY_NUMBER).map(this::toView).toList(),
                GRACE_SECONDS,
                cluster.network().unavailableReason().isEmpty(),
                visits,
                tour.caption());
    }

    private ProcessView toView(DemoNodeProcess node) {
        Optional<DemoNodeProcess.StartupInfo> info = node.addresses();
        return new ProcessView(
                node.name(),
                describeState(node),
                node.pid(),
                info.map(DemoNodeProcess.StartupInfo::id).orElse(""),
                info.map(DemoNodeProcess.StartupInfo::cluster).orElse(""),
                info.map(up -> up.page().toString()).orElse(""),
                cluster.network().isIsolated(node.name()),
                node.state() == State.EXITED ? node.startupFailure() : "");
    }

    synchronized void kill(String name) {
        DemoNodeProcess node = find(name, State.STARTING, State.RUNNING, State.PAUSED, State.STOPPING);
        node.kill();
        out.println("  killed " + name + " (pid " + node.pid() + ") with kill -9");
    }

    synchronized void stop(String name) {
        find(name, State.RUNNING).requestStop();
        out.println("  asked " + name + " to leave the cluster");
    }

    synchronized void pause(String name) throws IOException, InterruptedException {
        find(name, State.RUNNING).pauser().pause();
        out.println("  paused " + name + " with SIGSTOP");
    }

    synchronized void resume(String name) throws IOException, InterruptedException {
        find(name, State.PAUSED).pauser().resume();
        out.println("  resumed " + name);
    }

    synchronized void cutOff(String name) {
        cluster.network().unavailableReason().ifPresent(reason -> {
            throw new IllegalStateException("Partitions are unavailable on this machine: " + reason);
        });
        DemoNodeProcess node = find(name, State.RUNNING, State.PAUSED);
        if (cluster.network().isIsolated(name)) {
            throw new IllegalStateException(name + " is already cut off");
        } else if (cluster.liveNodes().stream()
                .allMatch(other -> other == node || cluster.network().isIsolated(other.name()))) {
            throw new IllegalStateException(name + " is the last node on its side; add another one first");
        }
        cluster.network().isolate(name);
        out.println("  cut " + name + " off, using " + cluster.network().modeName() + "; press h to heal");
    }

    /** Restores the network, and restarts the nodes that have shut themselves down. */
    synchronized void heal() {
        if (cluster.network().isPartitioned()) {
            cluster.network().heal();
        }
        out.println("  healed: all nodes can reach each other");
        restartExitedNodes();
    }

    /** Starts a node, under the name of one that is gone if there is such a name on this side of the cut. */
    synchronized void addNode() throws IOException {
        Optional<String> freeName = cluster.allNodes().stream()
                .filter(node -> !node.isAlive() && !cluster.network().isIsolated(node.name()))
                .min(BY_NUMBER)
                .map(DemoNodeProcess::name);
        if (cluster.liveNodes().size() >= DemoCluster.MAX_NODES) {
            throw new IllegalStateException("The demo runs at most " + DemoCluster.MAX_NODES + " nodes on one machine");
        }
        start(freeName.isPresent() ? freeName.get() : cluster.allocateNodeName());
    }

    /** Undoes all faults, so that at least three nodes run and reach each other. */
    private synchronized void restore() {
        if (cluster.network().isPartitioned()) {
            heal();
        }
        for (DemoNodeProcess node : nodesIn(State.PAUSED)) {
            try {
                resume(node.name());
            } catch (IOException e) {
                out.println("  failed to resume " + node.name() + ": " + e.getMessage());
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
            }
        }
        addMissingNodes();
    }

    private synchronized void addMissingNodes() {
        try {
            for (int count =
                            nodesIn(State.STARTING, State.RUNNING, State.PAUSED).size();
                    count < USUAL_NODES;
                    count++) {
                addNode();
            }
        } catch (IOException | IllegalStateException e) {
            out.println("  not adding a node yet: " + e.getMessage());
            for (DemoNodeProcess seed : nodesIn(State.STARTING)) {
                var unused = seed.startupFuture().thenRunAsync(this::addMissingNodes);
            }
        }
    }

    private List<DemoNodeProcess> nodesIn(State... states) {
        return cluster.allNodes().stream()
                .filter(node -> List.of(states).contains(node.state()))
                .toList();
    }

    private void start(String name) throws IOException {
        DemoNodeProcess node = cluster.launchJoining(name);
        out.println("  starting " + name);
        var unused = node.startupFuture().thenRunAsync(() -> {
            out.println("  " + node.describe());
            restartUnlessPartitioned();
        });
        supervise(node);
    }

    private void supervise(DemoNodeProcess node) {
        node.onExit(() -> {
            if (node.state() == State.EXITED) {
                boolean wasUp = node.addresses().isPresent();
                out.println("  " + node.name() + (wasUp ? " shut itself down" : " did not come up") + "; its log is "
                        + node.logFile());
                restartUnlessPartitioned();
            }
        });
    }

    private synchronized void restartUnlessPartitioned() {
        if (cluster.liveNodes().stream().noneMatch(node -> cluster.network().isIsolated(node.name()))) {
            restartExitedNodes();
        }
    }

    /** Leaves out a node that never came up, which would fail again, and one that is beyond the cut. */
    private void restartExitedNodes() {
        for (DemoNodeProcess node : cluster.allNodes()) {
            if (node.state() == State.EXITED
                    && node.addresses().isPresent()
                    && !cluster.network().isIsolated(node.name())) {
                try {
                    start(node.name());
                } catch (IOException | IllegalStateException e) {
                    out.println("  not restarting " + node.name() + " yet: " + e.getMessage());
                }
            }
        }
    }

    private DemoNodeProcess find(String name, State... allowed) {
        DemoNodeProcess node = cluster.allNodes().stream()
                .filter(candidate -> candidate.name().equals(name))
                .findFirst()
                .orElseThrow(() -> new IllegalStateException("The demo has no node of that name"));
        if (!List.of(allowed).contains(node.state())) {
            throw new IllegalStateException("That is not possible while " + name + " is " + describeState(node));
        }
        return node;
    }

    private static String describeState(DemoNodeProcess node) {
        return node.state().name().toLowerCase(Locale.ROOT);
    }
}
