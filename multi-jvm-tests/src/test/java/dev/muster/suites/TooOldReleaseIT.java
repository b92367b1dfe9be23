package dev.muster.suites;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.muster.runtime.Node;
import dev.muster.testkit.Cluster;
import dev.muster.testkit.ClusterNode;
import dev.muster.testkit.ClusterTest;
import dev.muster.testkit.NodeSetup;
import dev.muster.testkit.Release;
import dev.muster.testkit.history.History;
import dev.muster.testkit.process.StartException;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.apache.pekko.actor.ActorRef;
import org.apache.pekko.actor.PoisonPill;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Current nodes and those that are older than {@link FormerMuster#PREVIOUS} refuse each other. */
@Tag("slow")
class TooOldReleaseIT {
    private static final String TOO_OLD = "runs a version of Muster that is too old for a rolling upgrade";
    private static final String REFUSED = "runs a newer Muster and refuses this version";

    /** An old node that also finds a member of the previous release reports its refusal only when it gives up. */
    static final class ImpatientThirdNode implements NodeSetup {
        @Override
        public void prepare(String name, Node.Builder node) {
            if (name.equals("n3")) {
                node.joinTimeout(Duration.ofSeconds(30));
            }
        }
    }

    @BeforeAll
    static void unpack() throws IOException, InterruptedException {
        FormerMuster.unpack(FormerMuster.OLDEST);
        FormerMuster.unpack(FormerMuster.WITH_WORKFLOWS);
        FormerMuster.unpack(FormerMuster.WITH_POSTGRESQL);
        FormerMuster.unpack(FormerMuster.WITH_VIEWS);
        FormerMuster.unpack(FormerMuster.WITH_SCHEDULES);
        FormerMuster.unpack(FormerMuster.WITH_CONTEXTS);
        FormerMuster.unpack(FormerMuster.PREVIOUS);
    }

    @Test
    @ClusterTest(nodes = 2, entities = Counter.class, release = FormerMuster.OLDEST)
    void the_oldest_release_needs_a_full_stop(Cluster cluster) {
        requireFullStop(cluster);
    }

    @Test
    @ClusterTest(nodes = 2, entities = Counter.class, release = FormerMuster.WITH_WORKFLOWS)
    void the_release_with_workflows_needs_a_full_stop(Cluster cluster) {
        requireFullStop(cluster);
    }

    @Test
    @ClusterTest(nodes = 2, entities = Counter.class, release = FormerMuster.WITH_POSTGRESQL)
    void the_release_with_postgresql_needs_a_full_stop(Cluster cluster) {
        requireFullStop(cluster);
    }

    @Test
    @ClusterTest(nodes = 2, entities = Counter.class, release = FormerMuster.WITH_VIEWS)
    void the_release_with_views_needs_a_full_stop(Cluster cluster) {
        requireFullStop(cluster);
    }

    @Test
    @ClusterTest(nodes = 2, entities = Counter.class, release = FormerMuster.WITH_SCHEDULES)
    void the_release_with_schedules_needs_a_full_stop(Cluster cluster) {
        requireFullStop(cluster);
    }

    @Test
    @ClusterTest(nodes = 2, entities = Counter.class, release = FormerMuster.WITH_CONTEXTS)
    void the_release_with_contexts_needs_a_full_stop(Cluster cluster) {
        requireFullStop(cluster);
    }

    @Test
    @ClusterTest(
            nodes = 1,
            entities = Ledger.class,
            setup = ImpatientThirdNode.class,
            release = FormerMuster.PREVIOUS,
            jvmFlags = {DowningFlags.LATE, DowningFlags.PATIENT})
    void an_old_node_is_refused_during_an_upgrade_and_harms_no_member(Cluster cluster, History history) {
        Release old = Release.of(Path.of(FormerMuster.WITH_CONTEXTS));
        cluster.awaitAllUp();
        ClusterNode current = cluster.start(Release.present());
        cluster.awaitAllUp();
        List<ClusterNode> members = List.copyOf(cluster.nodes());

        try (Load load = Load.beginPatiently(history, members)) {
            load.awaitAcknowledged(cluster, 100);
            assertThatThrownBy(() -> cluster.start(old)).hasMessageContaining(REFUSED);

            // The old node now hears only from the previous release, which admits it.
            current.run(node -> node.system()
                    .classicSystem()
                    .actorSelection("/system/muster-hello")
                    .tell(PoisonPill.getInstance(), ActorRef.noSender()));
            try {
                ClusterNode admitted = cluster.start(old);
                cluster.await(
                        "the old node has left",
                        Cluster.PATIENCE,
                        () -> !admitted.isAlive() || admitted.isTerminated());
            } catch (StartException leftWhileStarting) {
                assertThat(leftWhileStarting).hasMessageContaining("stopped during startup");
            }
            for (ClusterNode member : members) {
                cluster.await(
                        "the old node is removed",
                        Cluster.PATIENCE,
                        () -> member.members().size() == 2);
            }
            load.awaitAcknowledged(cluster, 100);

            Audit.requireAnswered(load);
        }

        assertThat(members).allMatch(member -> member.isAlive() && !member.isTerminated());
        Audit.requireValid(cluster, current, history);
    }

    @Test
    @ClusterTest(
            nodes = 3,
            entities = Counter.class,
            release = FormerMuster.WITH_CONTEXTS,
            jvmFlags = {DowningFlags.LATE, DowningFlags.PATIENT})
    void a_node_joins_only_when_the_last_member_has_reached_the_previous_release(Cluster cluster) {
        Release previous = Release.of(Path.of(FormerMuster.PREVIOUS));
        ClusterNode last = cluster.node("n2");
        ClusterNode joiner = cluster.node("n3");
        cluster.awaitAllUp();
        UpgradeInFlightIT.replace(cluster, cluster.node("n1"), previous);
        joiner.stop();

        requireRefused(cluster, joiner, () -> joiner.restart(Release.present()), last.address() + " " + TOO_OLD);

        UpgradeInFlightIT.replace(cluster, last, previous);
        joiner.restart(Release.present());
        cluster.awaitAllUp();
    }

    private static void requireFullStop(Cluster cluster) {
        ClusterNode old = cluster.node("n2");
        ClusterNode upgraded = cluster.node("n1");
        cluster.awaitAllUp();
        upgraded.stop();

        requireRefused(cluster, upgraded, () -> upgraded.restart(Release.present()), TOO_OLD);

        old.stop();
        upgraded.restart();
        cluster.awaitAllUp();

        requireRefused(cluster, old, old::restart, REFUSED);
        cluster.awaitAllUp();
    }

    private static void requireRefused(Cluster cluster, ClusterNode node, Runnable start, String reason) {
        assertThatThrownBy(start::run).hasMessageContaining(reason);
        cluster.await("the refused node has exited", Cluster.PATIENCE, () -> !node.isAlive());
    }
}
