package dev.muster.samples.demo;

import java.io.Closeable;
import java.io.PrintStream;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.concurrent.Callable;
import java.util.concurrent.TimeUnit;

/**
 * The non-interactive demo, {@code ./muster demo --script}.
 *
 * <p>While it clicks on every node, it kills the owner of the visits counter and starts a replacement. It then isolates
 * the new owner, heals the network and restarts that node. Finally it checks that no acknowledged visit was lost, that
 * all nodes agree on a number of clicks within the {@link ExpectedRange}, and that presence shows no ended session.
 * The timeouts only end a check that hangs, so they leave room for a busy machine.
 */
final class ScriptedCheck {
    static final Duration TOTAL_TIMEOUT = Duration.ofMinutes(30);

    private static final Duration STEP_TIMEOUT = Duration.ofMinutes(2);
    private static final long CLICKING_MILLIS = 2_000;
    private static final long POLL_MILLIS = 50;

    private final DemoCluster cluster;
    private final PrintStream out;

    private final List<Closeable> tabs = new ArrayList<>();
    private final List<ClickRound> rounds = new ArrayList<>();
    /** The node that failed during each round. Clicks that it had not yet replicated may be lost. */
    private final Map<ClickRound, DemoNodeProcess> killedNodes = new LinkedHashMap<>();

    private final List<String> goneNodeNames = new ArrayList<>();

    ScriptedCheck(DemoCluster cluster, PrintStream out) {
        this.cluster = cluster;
        this.out = out;
    }

    /**
     * Runs the check against a cluster that is up.
     *
     * @return the descriptions of the failed checks; empty if all passed
     * @throws IllegalStateException if a step times out
     */
    List<String> run() throws Exception {
        try {
            return runSteps();
        } finally {
            for (Closeable tab : tabs) {
                tab.close();
            }
        }
    }

    private List<String> runSteps() throws Exception {
        List<DemoNodeProcess> initialNodes = cluster.liveNodes();
        NodeClient client = cluster.client(initialNodes.get(0));
        long visitsBefore = await("the visits counter replies", client::fetchVisits);
        openTabs(initialNodes);
        ClickRound steadyRound = clickFor(initialNodes, CLICKING_MILLIS);
        steadyRound.stop();
        long clicksSettled = steadyRound.clicks().stream()
                .mapToLong(ClickCounts::acknowledged)
                .sum();
        await("all nodes show " + clicksSettled + " clicks", () -> checkAllShowClicks(initialNodes, clicksSettled));
        out.printf("  clicked on three nodes: %s%n", steadyRound.summary());

        DemoNodeProcess owner = await("visits has an owner", cluster::findVisitsOwner);
        ClickRound failoverRound = startClicking(initialNodes);
        killedNodes.put(failoverRound, owner);
        goneNodeNames.add(owner.name());
        TimeUnit.MILLISECONDS.sleep(CLICKING_MILLIS / 2);
        long killedNanos = System.nanoTime();
        owner.kill();
        out.printf("  killed %s (pid %d), the owner of visits, with kill -9%n", owner.name(), owner.pid());
        List<DemoNodeProcess> survivors = cluster.liveNodes();
        await(
                "the visits counter replies after the kill",
                () -> checkFailoverComplete(owner, survivors, failoverRound, killedNanos));
        String newOwner = cluster.findVisitsOwner().map(DemoNodeProcess::name).orElse("?");
        out.printf(
                "  visits failed over to %s; the longest wait of a click was %.1f s%n",
                newOwner, failoverRound.longestWaitSeconds(survivors));

        DemoNodeProcess replacement = cluster.addNode();
        out.println("  " + replacement.describe());
        openTabs(List.of(replacement));
        failoverRound.addClicker(replacement);
        TimeUnit.MILLISECONDS.sleep(CLICKING_MILLIS);
        failoverRound.stop();
        out.printf("  kept clicking on %d nodes: %s%n", cluster.liveNodes().size(), failoverRound.summary());
        Optional<String> unavailableReason = cluster.network().unavailableReason();
        if (unavailableReason.isPresent()) {
            out.println("  partitions are unavailable on this machine: " + unavailableReason.get());
        } else {
            partitionAndHeal();
        }
        return verifyCounters(visitsBefore);
    }

    private void partitionAndHeal() throws Exception {
        List<DemoNodeProcess> all = cluster.liveNodes();
        await("all nodes show the same clicks", () -> agreedClickCount(all));
        DemoNodeProcess owner = await("visits has an owner", cluster::findVisitsOwner);
        ClickRound partitionRound = startClicking(all);
        goneNodeNames.add(owner.name());
        TimeUnit.MILLISECONDS.sleep(CLICKING_MILLIS / 2);
        long cutNanos = System.nanoTime();
        cluster.network().isolate(owner.name());
        out.printf(
                "  isolated %s, the owner of visits, using %s%n",
                owner.name(), cluster.network().modeName());
        await(owner.name() + " shuts itself down", () -> Optional.of(true).filter(ignored -> !owner.isAlive()));
        double shutdownSeconds = secondsSince(cutNanos);
        List<DemoNodeProcess> majority = cluster.liveNodes();
        await(
                "the visits counter replies during the partition",
                () -> checkFailoverComplete(owner, majority, partitionRound, cutNanos));
        double recoveredSeconds = secondsSince(cutNanos);

        cluster.network().heal();
        List<DemoNodeProcess> restarted = cluster.restartExitedNodes();
        restarted.forEach(node -> out.println("  " + node.describe()));
        openTabs(restarted);
        restarted.forEach(partitionRound::addClicker);
        TimeUnit.MILLISECONDS.sleep(CLICKING_MILLIS / 2);
        partitionRound.stop();
        out.printf(
                "  partitioned and healed in %.1f s: %s shut itself down after %.1f s, visits "
                        + "recovered after %.1f s; %s%n",
                secondsSince(cutNanos), owner.name(), shutdownSeconds, recoveredSeconds, partitionRound.summary());
    }

    private List<String> verifyCounters(long visitsBefore) throws Exception {
        List<DemoNodeProcess> liveNodes = cluster.liveNodes();
        ExpectedRange expectedVisits = ExpectedRange.forVisits(
                visitsBefore,
                rounds.stream().flatMap(round -> round.visits().stream()).toList());
        List<ClickCounts> safe = new ArrayList<>();
        for (ClickRound round : rounds) {
            DemoNodeProcess node = killedNodes.get(round);
            safe.addAll(node == null ? round.clicks() : round.clicksExcept(node));
        }
        ClickCounts atRisk = ClickCounts.NONE;
        for (Map.Entry<ClickRound, DemoNodeProcess> entry : killedNodes.entrySet()) {
            atRisk = atRisk.plus(entry.getKey().clicksOf(entry.getValue()));
        }
        ExpectedRange expectedClicks = ExpectedRange.forClicks(0, safe, atRisk);

        List<String> failures = new ArrayList<>();
        long total = await("visits can be read", cluster.client(liveNodes.get(0))::fetchVisits);
        checkCounter("visits", total, expectedVisits, failures);
        try {
            long clicks = await(
                    "all nodes show the same clicks, including those of the isolated node",
                    () -> agreedClickCount(liveNodes).filter(shown -> shown >= expectedClicks.min()));
            checkCounter("clicks", clicks, expectedClicks, failures);
            await("only live tabs and nodes are shown", () -> checkOnlyLiveNodesShown(liveNodes));
            out.printf(
                    "  OK      presence  %d tabs on %d nodes, no stale session of %s%n",
                    liveNodes.size(), liveNodes.size(), String.join(" or ", goneNodeNames));
        } catch (IllegalStateException e) {
            out.println("  FAILED  " + e.getMessage());
            failures.add(String.valueOf(e.getMessage()));
        }
        return failures;
    }

    private void checkCounter(String counter, long count, ExpectedRange expected, List<String> failures) {
        Optional<String> violation = expected.findViolation(count);
        violation.ifPresent(text -> failures.add(counter + ": " + text));
        out.printf(
                "  %-7s %-9s %d counted; expected between %d and %d%s%n",
                violation.isEmpty() ? "OK" : "FAILED",
                counter,
                count,
                expected.min(),
                expected.max(),
                violation.map(text -> " (" + text + ")").orElse(""));
    }

    private void openTabs(List<DemoNodeProcess> nodes) throws Exception {
        for (DemoNodeProcess node : nodes) {
            tabs.add(cluster.client(node).openTab(tabName(node)));
        }
        List<DemoNodeProcess> liveNodes = cluster.liveNodes();
        await("every node shows every tab", () -> checkOnlyLiveNodesShown(liveNodes));
    }

    /**
     * Returns a value if every node shows exactly the live nodes as members and exactly their tabs as present, and
     * empty otherwise.
     */
    private Optional<Boolean> checkOnlyLiveNodesShown(List<DemoNodeProcess> liveNodes) throws InterruptedException {
        SortedSet<String> names = new TreeSet<>();
        SortedSet<String> expectedTabs = new TreeSet<>();
        for (DemoNodeProcess node : liveNodes) {
            names.add(node.name());
            expectedTabs.add(tabName(node) + "@" + node.name());
        }
        for (DemoNodeProcess node : liveNodes) {
            Optional<DemoState> state = cluster.client(node).fetchState();
            if (state.isEmpty()
                    || !membersOf(state.get()).equals(names)
                    || !tabsOf(state.get()).equals(expectedTabs)) {
                return Optional.empty();
            }
        }
        return Optional.of(true);
    }

    private static SortedSet<String> membersOf(DemoState state) {
        return new TreeSet<>(
                state.members().stream().map(DemoState.MemberView::name).toList());
    }

    private static SortedSet<String> tabsOf(DemoState state) {
        return new TreeSet<>(state.present().stream()
                .map(tab -> tab.name() + "@" + tab.node())
                .toList());
    }

    private Optional<Boolean> checkAllShowClicks(List<DemoNodeProcess> nodes, long clicks) throws InterruptedException {
        return agreedClickCount(nodes).filter(shown -> shown == clicks).map(shown -> true);
    }

    /** Returns the number of clicks if all nodes show the same number, and empty otherwise. */
    private Optional<Long> agreedClickCount(List<DemoNodeProcess> nodes) throws InterruptedException {
        SortedSet<Long> shown = new TreeSet<>();
        for (DemoNodeProcess node : nodes) {
            Optional<DemoState> state = cluster.client(node).fetchState();
            if (state.isEmpty()) {
                return Optional.empty();
            }
            shown.add(state.get().clicks());
        }
        return shown.size() == 1 ? Optional.of(shown.first()) : Optional.empty();
    }

    /**
     * Returns a value once the visits counter has a new owner and every survivor has acknowledged a visit since the
     * failure.
     */
    private Optional<Boolean> checkFailoverComplete(
            DemoNodeProcess killed, List<DemoNodeProcess> survivors, ClickRound failoverRound, long killedNanos)
            throws InterruptedException {
        Optional<DemoNodeProcess> owner = cluster.findVisitsOwner();
        boolean isElsewhere = owner.isPresent() && !owner.get().name().equals(killed.name());
        return isElsewhere && failoverRound.allAcknowledgedVisitSince(killedNanos, survivors)
                ? Optional.of(true)
                : Optional.empty();
    }

    private ClickRound clickFor(List<DemoNodeProcess> nodes, long millis) throws InterruptedException {
        ClickRound round = startClicking(nodes);
        TimeUnit.MILLISECONDS.sleep(millis);
        return round;
    }

    private ClickRound startClicking(List<DemoNodeProcess> nodes) {
        ClickRound round = new ClickRound(cluster);
        rounds.add(round);
        nodes.forEach(round::addClicker);
        return round;
    }

    private static String tabName(DemoNodeProcess node) {
        return "tab of " + node.name();
    }

    private static double secondsSince(long nanos) {
        return (System.nanoTime() - nanos) / 1e9;
    }

    private static <T> T await(String condition, Callable<Optional<T>> attempt) throws Exception {
        long deadlineNanos = System.nanoTime() + STEP_TIMEOUT.toNanos();
        while (System.nanoTime() - deadlineNanos < 0) {
            Optional<T> result = attempt.call();
            if (result.isPresent()) {
                return result.get();
            }
            TimeUnit.MILLISECONDS.sleep(POLL_MILLIS);
        }
        throw new IllegalStateException(
                "Timed out after " + STEP_TIMEOUT.toSeconds() + " s waiting until " + condition);
    }
}
