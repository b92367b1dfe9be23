package dev.muster.membership.resolver;

import static org.assertj.core.api.Assertions.assertThat;

import dev.muster.membership.ClusterFormation;
import dev.muster.membership.Member;
import dev.muster.membership.Membership;
import dev.muster.membership.NodeId;
import dev.muster.membership.formation.ContactSource;
import dev.muster.membership.formation.FormationSettings;
import dev.muster.membership.lease.MusterDowning;
import dev.muster.membership.swim.PlainNodes;
import java.util.List;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.apache.pekko.actor.ActorSystem;
import org.apache.pekko.actor.typed.javadsl.Adapter;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Checks that Muster's time-critical work does not depend on threads that an application can block. */
@Tag("real-time")
class BusyApplicationTest {
    /**
     * The long stability period prevents downing for unreachability, so a removed member must have been proven dead.
     */
    private static final String ON_PROOF = PlainNodes.ADOPTED
            + "pekko.cluster.downing-provider-class = \"" + MusterDowning.class.getName() + "\"\n"
            + "muster.downing.local.stable-after = 10 min\n";

    private final PlainNodes nodes = new PlainNodes();
    private final BusyApplication application = new BusyApplication();

    @AfterEach
    void stopNodes() {
        application.close();
        nodes.close();
    }

    @Test
    @Tag("slow")
    void a_dead_member_is_detected_and_reported_while_the_application_is_busy() throws Exception {
        List<ActorSystem> cluster = nodes.startCluster(3, ON_PROOF);
        NodeId dead = PlainNodes.nodeOf(cluster.get(2));
        Membership membership = Membership.start(Adapter.toTyped(cluster.get(0)));
        nodes.await(() -> membership.members().size() == 3);
        application.block(cluster.get(0));
        application.block(cluster.get(1));

        PlainNodes.kill(cluster.get(2));

        nodes.await(() -> PlainNodes.members(cluster.get(0)).size() == 2);
        nodes.await(() -> membership.members().size() == 2);
        assertThat(membership.members()).extracting(Member::node).doesNotContain(dead);
    }

    @Test
    @Tag("slow")
    void a_node_joins_its_cluster_while_the_application_is_busy() {
        ActorSystem system = nodes.start(PlainNodes.ADOPTED);
        NodeId self = PlainNodes.nodeOf(system);
        application.block(system);

        ClusterFormation formation = ClusterFormation.start(
                Adapter.toTyped(system),
                FormationSettings.local(new ContactSource.Listed(new TreeSet<>(List.of(self.contactPoint()))), 1),
                members -> CompletableFuture.completedFuture(members));

        assertThat(formation.confirmed().toCompletableFuture()).succeedsWithin(2, TimeUnit.MINUTES);
    }
}
