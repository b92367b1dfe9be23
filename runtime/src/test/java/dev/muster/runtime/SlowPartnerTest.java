package dev.muster.runtime;

import static dev.muster.runtime.NodeStartTest.freePort;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.muster.crdt.CrdtSettings;
import dev.muster.crdt.Crdts;
import dev.muster.membership.ClusterFormation;
import dev.muster.membership.ContactPoint;
import dev.muster.membership.Membership;
import dev.muster.membership.NodeId;
import dev.muster.runtime.join.ClusterJoiner;
import dev.muster.runtime.startup.StartupPlan;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicInteger;
import org.apache.pekko.actor.testkit.typed.javadsl.ActorTestKit;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("slow")
@Tag("real-time")
class SlowPartnerTest {
    private final AtomicInteger invitations = new AtomicInteger();

    @Test
    void a_node_retries_formation_within_its_join_timeout_when_its_partner_is_late() throws IOException {
        int first = freePort();
        int second = freePort();
        int port = Math.min(first, second); // The node with the lowest address forms the cluster.
        int partnerPort = Math.max(first, second);
        String[] seeds = {"127.0.0.1:" + port, "127.0.0.1:" + partnerPort};
        StartupPlan plan = StartupPlan.create(
                Map.of("muster.cluster-name", "slow", "muster.port", partnerPort, "muster.seeds", List.of(seeds)),
                null,
                null,
                List.of());
        ActorSystem<Void> partner = ActorSystem.create(Behaviors.empty(), "muster", plan.config());
        // A starting node waits for the replicated data of every member.
        Crdts.start(partner, Membership.start(partner), CrdtSettings.local());
        ClusterFormation.start(
                partner,
                ClusterJoiner.formationSettings(plan.settings(), new ContactPoint("127.0.0.1", partnerPort)),
                this::onlyTheSecondTime);

        try (Node node = Node.named("slow")
                .port(port)
                .seeds(seeds)
                .joinTimeout(Duration.ofMinutes(2))
                .start()) {
            await().atMost(Duration.ofMinutes(1))
                    .untilAsserted(() -> assertThat(node.membership().members()).hasSize(2));
            assertThat(invitations).hasValueGreaterThan(1);
        } finally {
            ActorTestKit.shutdown(partner, Duration.ofMinutes(2));
        }
    }

    private CompletionStage<?> onlyTheSecondTime(List<NodeId> members) {
        return invitations.incrementAndGet() == 1
                ? new CompletableFuture<>()
                : CompletableFuture.completedFuture(members);
    }
}
