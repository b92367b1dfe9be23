package dev.muster.suites;

import static org.assertj.core.api.Assertions.assertThat;

import dev.muster.faults.FaultKind;
import dev.muster.persistence.health.JournalMetrics;
import dev.muster.persistence.health.StoreHealth;
import dev.muster.runtime.Node;
import dev.muster.runtime.health.Readiness;
import dev.muster.testkit.Cluster;
import dev.muster.testkit.ClusterNode;
import dev.muster.testkit.ClusterTest;
import dev.muster.testkit.Probe;
import java.io.Serializable;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletionException;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests the embedded journal with paused processes and a full disk. */
@ClusterTest(nodes = 3, entities = Ledger.class)
class StoreFaultsIT {
    /** The sender of the write that is paused across a takeover. */
    static final String STALE_SENDER = "stale";

    private static final String ID = "one";
    /** The time that a write waits for the lock, plus a margin. */
    private static final Duration BOUND = Duration.ofSeconds(5);

    /** The timeout of a request that the test may retry. */
    private static final Duration TRY = Duration.ofSeconds(15);

    /** The outcome of a request, as its caller saw it. */
    record Outcome(String text) implements Serializable {}

    static void requireStaleWriteRefusedBySqlite(Cluster cluster) {
        requireStaleWriteRefused(cluster, owner -> {
            String data = owner.call(node -> node.settings().storage().data().toString());
            JournalWriteLock lock = JournalWriteLock.take(Path.of(data));
            return new Obstacle(() -> owner.call(node -> JournalWriteLock.isAwaited()), lock::close, () -> {});
        });
    }

    /** Holds up a write, with callbacks for when its node has been paused and replaced. */
    record Obstacle(BooleanSupplier isMet, Runnable whenPaused, Runnable whenReplaced) {}

    /**
     * Pauses a node inside a write, lets another node take over, and asserts that the write is rejected when the first
     * node resumes.
     */
    static void requireStaleWriteRefused(Cluster cluster, Function<ClusterNode, Obstacle> before) {
        cluster.awaitAllUp();
        add(cluster.node("n1"), "first");
        ClusterNode owner = cluster.ownerOf(Ledger.class, ID);
        ClusterNode heir = cluster.anyOther(owner);

        long fencedBefore = owner.call(node -> JournalMetrics.of(node.system()).fencedWrites());
        Obstacle obstacle = before.apply(owner);
        owner.run(node -> tellOutcome(node, STALE_SENDER));
        cluster.await("the write is under way", Cluster.PATIENCE, obstacle.isMet());
        owner.pause();
        obstacle.whenPaused().run();
        cluster.await(
                "another node took over",
                Cluster.PATIENCE,
                () -> add(heir, "second").equals("stored"));
        obstacle.whenReplaced().run();
        owner.resume();

        Outcome outcome = owner.awaitEvent(
                        "its caller is told",
                        Cluster.PATIENCE,
                        event -> event.as(Outcome.class).isPresent())
                .as(Outcome.class)
                .orElseThrow();
        assertThat(outcome.text())
                .startsWith("WriteFailed")
                .contains("FencedException: The write to [Ledger|one] was rejected");
        long fenced = owner.call(node -> JournalMetrics.of(node.system()).fencedWrites());
        assertThat(fenced).isEqualTo(fencedBefore + 1);
        assertThat(senders(heir)).startsWith("first").contains("second").doesNotContain(STALE_SENDER);
    }

    @Test
    @Tag("chaos")
    void a_paused_process_holding_the_store_lock_blocks_only_writes_until_it_exits(Cluster cluster) {
        cluster.awaitAllUp();
        assertThat(add(cluster.node("n1"), "before")).isEqualTo("stored");
        ClusterNode owner = cluster.ownerOf(Ledger.class, ID);
        ClusterNode still = cluster.anyOther(owner);
        List<ClusterNode> others =
                cluster.nodes().stream().filter(node -> node != still).toList();
        still.run(JournalWriteLock::keep);

        still.pause();
        cluster.awaitUp(others, Cluster.PATIENCE);
        long beginNanos = System.nanoTime();
        String answer = add(owner, "locked out");
        Duration waited = Duration.ofNanos(System.nanoTime() - beginNanos);

        assertThat(answer)
                .startsWith("WriteFailed")
                .contains("is locked by process " + still.pid() + ", which is stopped");
        assertThat(waited).isLessThan(BOUND);
        assertThat(notReady(owner))
                .startsWith("journal-writable: The journal file")
                .contains("is locked by process");
        cluster.during(
                "the others remain members",
                Duration.ofSeconds(5),
                () -> others.stream().allMatch(node -> node.members().size() == 2));
        still.kill();
        cluster.await(
                "the node is ready again",
                Cluster.PATIENCE,
                () -> notReady(owner).isEmpty());
        others.forEach(node -> cluster.await(
                "writes succeed", Cluster.PATIENCE, () -> add(node, "after").equals("stored")));
    }

    @Test
    @Tag("slow")
    @ClusterTest(nodes = 2, entities = Ledger.class, faults = FaultKind.DISK_FULL)
    void a_full_disk_fails_writes_with_a_reason_until_space_is_freed(Cluster cluster) {
        cluster.awaitAllUp();
        ClusterNode node = cluster.node("n1");
        assertThat(add(node, "before")).isEqualTo("stored");

        cluster.disk().fill();
        cluster.await(
                "writes fail",
                Cluster.PATIENCE,
                () -> add(node, "x".repeat(50_000)).contains("the disk is full"));

        ClusterNode owner = cluster.ownerOf(Ledger.class, ID);
        String faults =
                owner.call(member -> StoreHealth.of(member.system()).faults().toString());
        assertThat(faults).contains("kind=FULL");
        assertThat(notReady(owner)).contains("cannot grow because the disk is full; free some space.");
        cluster.awaitAllUp();
        cluster.disk().free();
        cluster.await(
                "the node is ready again",
                Cluster.PATIENCE,
                () -> notReady(owner).isEmpty());
        cluster.await(
                "writes succeed", Cluster.PATIENCE, () -> add(node, "after").equals("stored"));
        assertThat(senders(node)).startsWith("before").endsWith("after");
    }

    /** Adds a line and returns "stored" or a description of the failure. */
    private static String add(ClusterNode through, String sender) {
        return through.call(node -> outcome(node, sender, TRY));
    }

    private static String outcome(Node node, String sender, Duration timeout) {
        try {
            node.entity(Ledger.class, ID)
                    .ask(new Ledger.Add(sender, 1), timeout)
                    .toCompletableFuture()
                    .join();
            return "stored";
        } catch (CompletionException failure) {
            Throwable cause = failure.getCause() == null ? failure : failure.getCause();
            return cause.getClass().getSimpleName() + " " + cause.getMessage();
        }
    }

    private static void tellOutcome(Node node, String sender) {
        Thread asking = new Thread(
                () -> Probe.push(new Outcome(outcome(node, sender, Cluster.PATIENCE))), "muster-test-asking");
        asking.setDaemon(true);
        asking.start();
    }

    /** Returns the sender of each line, in order. */
    private static List<String> senders(ClusterNode through) {
        List<Ledger.Line> lines = through.call(node -> LedgerRequests.lines(node, ID));
        return lines.stream().map(Ledger.Line::sender).toList();
    }

    private static String notReady(ClusterNode which) {
        return which.call(node -> {
            StringBuilder faults = new StringBuilder();
            for (Readiness.Fault fault : node.readiness().faults()) {
                faults.append(fault.check()).append(": ").append(fault.detail()).append('\n');
            }
            return faults.toString();
        });
    }
}
