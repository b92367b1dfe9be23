package dev.muster.suites.locks;

import static dev.muster.suites.locks.LockHolder.acquire;
import static org.assertj.core.api.Assertions.assertThat;

import dev.muster.faults.FaultKind;
import dev.muster.runtime.settings.NodeSettings;
import dev.muster.testkit.Cluster;
import dev.muster.testkit.ClusterNode;
import dev.muster.testkit.ClusterTest;
import dev.muster.testkit.history.Checks;
import dev.muster.testkit.history.History;
import dev.muster.testkit.history.Verdict;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.List;
import java.util.function.Consumer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests locks, leader election and cells across real processes. */
@ClusterTest(nodes = 3, setup = CoordinationSetup.class)
class LocksIT {
    private static final Duration LONG_PAUSE = Duration.ofSeconds(30);

    @Test
    @Tag("chaos")
    void a_holder_resuming_from_a_long_pause_detects_the_loss_and_its_token_is_rejected(
            Cluster cluster, History history, @TempDir Path folder) throws SQLException {
        String url = "jdbc:sqlite:" + folder.resolve("bills.db");
        ClusterNode holder = cluster.node("n3");
        ClusterNode next = cluster.node("n2");
        LockHolder former = LockHolder.holdAndLead(cluster, holder);
        assertThat(holder.<Boolean>call(
                        node -> CoordinationSetup.lock("bills").isHeld() && CoordinationSetup.bill(url)))
                .isTrue();

        try (Contenders contenders = new Contenders(cluster, history)) {
            contenders.awaitProgress();
            pauseBetweenWrites(holder);
            former.requireSucceeded(next);
            cluster.during("the next holder writes", LONG_PAUSE, () -> next.call(node -> CoordinationSetup.bill(url)));
            holder.resume();

            assertThat(holder.<List<Boolean>>call(node -> List.of(
                            CoordinationSetup.lock("bills").isHeld(),
                            !CoordinationSetup.term().isOver(),
                            CoordinationSetup.bill(url))))
                    .containsOnly(false);
            cluster.await(
                    "its subject is closed",
                    Cluster.PATIENCE,
                    () -> holder.call(node -> !CoordinationSetup.hasSubject()));
            replace(cluster, holder);
            contenders.awaitProgress();
        }
        requireLinearizable(cluster, history);
    }

    @Test
    @Tag("chaos")
    @ClusterTest(nodes = 3, setup = CoordinationSetup.class, faults = FaultKind.CLOCK)
    void histories_are_linearizable_while_clocks_jump_and_each_node_is_killed(Cluster cluster, History history) {
        cluster.awaitAllUp();
        try (Contenders contenders = new Contenders(cluster, history)) {
            for (ClusterNode victim : cluster.nodes()) {
                victim.clock().jump(Duration.ofHours(1));
                cluster.anyOther(victim).clock().jump(Duration.ofHours(-2));
                contenders.awaitProgress();
                victim.kill();
                victim.restart();
                cluster.awaitAllUp();
            }
            contenders.awaitProgress();
        }
        requireLinearizable(cluster, history);
    }

    @Test
    @Tag("chaos")
    @ClusterTest(nodes = 3, setup = CoordinationSetup.class, faults = FaultKind.CUT)
    void histories_are_linearizable_during_one_way_partitions(Cluster cluster, History history) {
        cluster.awaitAllUp();
        ClusterNode victim = cluster.node("n3");
        List<ClusterNode> others = cluster.nodes("n1", "n2");
        List<Consumer<ClusterNode>> cuts = List.of(
                other -> cluster.network().cut(victim, other),
                other -> cluster.network().cut(other, victim));
        try (Contenders contenders = new Contenders(cluster, history)) {
            for (Consumer<ClusterNode> cut : cuts) {
                acquire(victim);
                contenders.awaitProgress();
                others.forEach(cut);
                acquire(others.get(0));
                assertThat(victim.<Boolean>call(
                                node -> CoordinationSetup.lock("bills").isHeld()))
                        .isFalse();
                others.get(0).run(node -> CoordinationSetup.lock("bills").close());
                cluster.network().heal();
                replace(cluster, victim);
            }
            contenders.awaitProgress();
        }
        requireLinearizable(cluster, history);
    }

    @Test
    @Tag("chaos")
    @ClusterTest(nodes = 2, setup = CoordinationSetup.class)
    void the_oldest_candidate_succeeds_a_leaving_leader_even_if_another_waited_longer(Cluster cluster) {
        cluster.awaitAllUp();
        ClusterNode leader = cluster.node("n2");
        ClusterNode oldest = cluster.node("n1");
        ClusterNode youngest = cluster.start();
        cluster.awaitAllUp();
        leader.run(CoordinationSetup::lead);
        cluster.await("it leads", Cluster.PATIENCE, () -> leader.call(node -> CoordinationSetup.hasSubject()));
        for (ClusterNode candidate : List.of(youngest, oldest)) {
            candidate.run(CoordinationSetup::lead);
            cluster.during(
                    "a candidate waits",
                    Duration.ofSeconds(3),
                    () -> candidate.call(node -> !CoordinationSetup.hasSubject()));
        }

        leader.stop();

        cluster.await("the oldest leads", Cluster.PATIENCE, () -> oldest.call(node -> CoordinationSetup.hasSubject()));
        assertThat(youngest.<Boolean>call(node -> CoordinationSetup.term() == null))
                .isTrue();
    }

    /**
     * Pauses the node between writes, because a process paused inside a write keeps the embedded store locked for all
     * nodes.
     */
    private static void pauseBetweenWrites(ClusterNode victim) throws SQLException {
        if (victim.call(node -> node.settings().storage().store() != NodeSettings.Storage.Store.SQLITE)) {
            victim.pause();
            return;
        }
        String file = victim.call(node -> node.settings()
                .storage()
                .data()
                .resolve("journal.db")
                .toAbsolutePath()
                .toString());
        try (Connection connection = DriverManager.getConnection("jdbc:sqlite:" + file + "?busy_timeout=60000");
                Statement statement = connection.createStatement()) {
            statement.execute("BEGIN IMMEDIATE");
            victim.pause();
        }
    }

    private static void replace(Cluster cluster, ClusterNode removed) {
        removed.awaitTerminated(Cluster.PATIENCE);
        removed.kill();
        removed.restart();
        cluster.awaitAllUp();
    }

    private static void requireLinearizable(Cluster cluster, History history) {
        Verdict verdict = Checks.registers(history.transcript(), 1_000_000);
        cluster.note(verdict.describe());
        assertThat(verdict).isInstanceOf(Verdict.Valid.class);
    }
}
