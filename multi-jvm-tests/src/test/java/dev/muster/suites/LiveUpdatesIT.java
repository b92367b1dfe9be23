package dev.muster.suites;

import static org.assertj.core.api.Assertions.assertThat;

import dev.muster.faults.FaultKind;
import dev.muster.runtime.Node;
import dev.muster.testkit.Cluster;
import dev.muster.testkit.ClusterNode;
import dev.muster.testkit.ClusterTest;
import dev.muster.testkit.NodeSetup;
import dev.muster.testkit.Release;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Tests live updates on three nodes, each of which subscribes, writes and publishes while the owner fails. After every
 * fault, watchers never go back in time and end on the final value, followers get each event once, and every lost
 * message of a topic is signaled; see {@link LiveChecks}.
 */
@Tag("slow")
class LiveUpdatesIT {
    private static final Duration SHORT_CUT = Duration.ofMillis(1500);

    /** Delays downing enough that the short cut removes nobody. */
    private static final String STABLE_AFTER = "-Dmuster.downing.local.stable-after=5s";

    private static final String GIVE_UP_AFTER = "-Dmuster.downing.local.give-up-after=30s";

    static final class Setup implements NodeSetup {
        @Override
        public void prepare(String name, Node.Builder node) {
            node.entity(Score.class, Score::new).topics();
        }
    }

    @Test
    @ClusterTest(
            setup = Setup.class,
            faults = FaultKind.PARTITION,
            jvmFlags = {STABLE_AFTER, GIVE_UP_AFTER})
    void subscriptions_survive_a_short_cut_and_a_kill_of_the_owner(Cluster cluster) {
        cutBriefly(cluster, cluster.node("n2"));
        kill(cluster, cluster.node("n1"));
    }

    @Test
    @ClusterTest(
            setup = Setup.class,
            faults = FaultKind.PARTITION,
            jvmFlags = {STABLE_AFTER, GIVE_UP_AFTER})
    void subscriptions_survive_a_partition_that_isolates_the_owner(Cluster cluster) {
        isolate(cluster, cluster.node("n3"));
    }

    @Test
    @ClusterTest(
            setup = Setup.class,
            jvmFlags = {STABLE_AFTER, GIVE_UP_AFTER})
    void subscriptions_survive_a_pause_and_a_hand_off_of_the_owner(Cluster cluster) {
        pause(cluster, cluster.node("n2"));
        handOff(cluster, cluster.node("n3"));
    }

    @Test
    @ClusterTest(
            setup = Setup.class,
            release = "src/test/releases/score-1",
            jvmFlags = {DowningFlags.LATE, DowningFlags.PATIENT})
    void subscriptions_survive_a_rolling_release_that_changes_the_event(Cluster cluster) {
        LiveLoad load = LiveLoad.begin(cluster, "release", cluster.node("n2"));

        cluster.nodes().forEach(node -> replace(load, node));

        finishAfterOwnerChange(cluster, load);
    }

    private static void cutBriefly(Cluster cluster, ClusterNode owner) {
        LiveLoad load = LiveLoad.begin(cluster, "short-cut", owner);

        cluster.network().isolate(owner);
        cluster.during("the owner stays a member", SHORT_CUT, () -> !owner.isTerminated());
        cluster.network().heal();
        cluster.awaitAllUp();
        load.awaitProgress(cluster.nodes());

        load.finish();
    }

    private static void kill(Cluster cluster, ClusterNode owner) {
        LiveLoad load = LiveLoad.begin(cluster, "kill", owner);

        load.detach(owner);
        owner.kill();
        awaitFailover(cluster, load, owner);
        owner.restart();
        load.reattach(owner);

        finishAfterOwnerChange(cluster, load);
    }

    private static void isolate(Cluster cluster, ClusterNode owner) {
        LiveLoad load = LiveLoad.begin(cluster, "partition", owner);

        cluster.network().isolate(owner);
        awaitFailover(cluster, load, owner);
        load.detachRemoved(owner);
        cluster.recover();
        load.reattach(owner);

        finishAfterOwnerChange(cluster, load);
    }

    private static void pause(Cluster cluster, ClusterNode owner) {
        LiveLoad load = LiveLoad.begin(cluster, "pause", owner);

        load.pause(owner);
        awaitFailover(cluster, load, owner);
        owner.resume();
        load.detachRemoved(owner);
        cluster.recover();
        load.reattach(owner);

        finishAfterOwnerChange(cluster, load);
    }

    private static void handOff(Cluster cluster, ClusterNode owner) {
        LiveLoad load = LiveLoad.begin(cluster, "hand-off", owner);

        replace(load, owner);

        finishAfterOwnerChange(cluster, load);
    }

    private static void awaitFailover(Cluster cluster, LiveLoad load, ClusterNode owner) {
        List<ClusterNode> others =
                cluster.nodes().stream().filter(node -> !node.equals(owner)).toList();
        cluster.awaitUp(others, Cluster.PATIENCE);
        load.awaitProgress(others);
    }

    private static void replace(LiveLoad load, ClusterNode node) {
        load.detach(node);
        node.stop();
        node.restart(Release.present());
        load.reattach(node);
    }

    /** A subscriber also falls behind if its node takes longer to restart than the topic retains messages. */
    private static void finishAfterOwnerChange(Cluster cluster, LiveLoad load) {
        load.finish();
        assertThat(cluster.nodes())
                .allSatisfy(node -> assertThat(load.topicGaps(node))
                        .contains("OWNER_CHANGED")
                        .isSubsetOf("OWNER_CHANGED", "FELL_BEHIND"));
    }
}
