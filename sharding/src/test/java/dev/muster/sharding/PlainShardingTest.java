package dev.muster.sharding;

import static org.assertj.core.api.Assertions.assertThat;

import com.typesafe.config.ConfigFactory;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.apache.pekko.actor.ExtendedActorSystem;
import org.apache.pekko.actor.testkit.typed.javadsl.ActorTestKit;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.javadsl.Adapter;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.apache.pekko.cluster.MemberStatus;
import org.apache.pekko.cluster.sharding.typed.javadsl.ClusterSharding;
import org.apache.pekko.cluster.sharding.typed.javadsl.Entity;
import org.apache.pekko.cluster.sharding.typed.javadsl.EntityTypeKey;
import org.apache.pekko.cluster.typed.Cluster;
import org.apache.pekko.cluster.typed.Join;
import org.awaitility.Awaitility;
import org.awaitility.core.ConditionFactory;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests a plain Pekko Cluster Sharding application that uses only Muster's failure detector and downing provider. */
@Tag("real-time")
class PlainShardingTest {
    private static final EntityTypeKey<Where> GREETER = EntityTypeKey.create(Where.class, "greeter");
    private static final String SETTINGS = """
            pekko.actor.provider = cluster
            pekko.actor.allow-java-serialization = on
            pekko.actor.warn-about-java-serializer-usage = off
            pekko.remote.artery.canonical { hostname = "127.0.0.1", port = 0 }
            pekko.cluster.jmx.enabled = off
            pekko.cluster.gossip-interval = 200ms
            pekko.cluster.leader-actions-interval = 200ms
            pekko.cluster.unreachable-nodes-reaper-interval = 200ms
            pekko.cluster.sharding.number-of-shards = 4
            pekko.coordinated-shutdown.run-by-actor-system-terminate = off
            pekko.coordinated-shutdown.run-by-jvm-shutdown-hook = off
            pekko.loglevel = WARNING
            pekko.log-dead-letters = off
            muster.swim.profile = local
            muster.downing.stop-within = 1s

            pekko.cluster.failure-detector.implementation-class = "dev.muster.membership.swim.SwimFailureDetector"
            pekko.cluster.downing-provider-class = "dev.muster.membership.lease.MusterDowning"
            """;

    private final List<ActorTestKit> kits = new ArrayList<>();

    /** Asks an entity for the address of the node that hosts it. */
    record Where(ActorRef<String> replyTo) implements java.io.Serializable {
        private static final long serialVersionUID = 1L;
    }

    @AfterEach
    void stop() {
        kits.forEach(kit -> ((ExtendedActorSystem) kit.system().classicSystem()).finalTerminate());
    }

    @Test
    @Tag("slow")
    void the_entities_of_a_crashed_node_fail_over_within_seconds() {
        for (int node = 0; node < 3; node++) {
            start();
        }
        patiently().until(() -> kits.stream().allMatch(kit -> upMembers(kit.system()) == 3));
        ActorTestKit asker = kits.get(0);
        String victim = addressOf(kits.get(2));
        List<String> hosted = new ArrayList<>();
        patiently().until(() -> {
            hosted.clear();
            for (int id = 0; id < 20; id++) {
                if (where(asker, "e" + id).equals(victim)) {
                    hosted.add("e" + id);
                }
            }
            return !hosted.isEmpty();
        });

        ((ExtendedActorSystem) kits.get(2).system().classicSystem()).finalTerminate();

        patiently()
                .until(() -> hosted.stream()
                        .noneMatch(id -> where(asker, id).equals(victim)
                                || where(asker, id).isEmpty()));
        assertThat(upMembers(asker.system())).isEqualTo(2);
    }

    private void start() {
        ActorTestKit kit =
                ActorTestKit.create("plain", ConfigFactory.parseString(SETTINGS).withFallback(ConfigFactory.load()));
        kits.add(kit);
        String here = addressOf(kit);
        ClusterSharding.get(kit.system())
                .init(Entity.of(
                        GREETER,
                        context -> Behaviors.receiveMessage(where -> {
                            where.replyTo().tell(here);
                            return Behaviors.same();
                        })));
        Cluster cluster = Cluster.get(kit.system());
        cluster.manager()
                .tell(Join.create(Cluster.get(kits.get(0).system()).selfMember().address()));
    }

    /** Returns the address of the node that hosts an entity, or an empty string if the ask times out. */
    private static String where(ActorTestKit from, String id) {
        try {
            return ClusterSharding.get(from.system())
                    .entityRefFor(GREETER, id)
                    .ask(Where::new, Duration.ofSeconds(3))
                    .toCompletableFuture()
                    .join();
        } catch (java.util.concurrent.CompletionException unanswered) {
            return "";
        }
    }

    private static String addressOf(ActorTestKit kit) {
        return Cluster.get(kit.system()).selfMember().address().hostPort();
    }

    private static long upMembers(ActorSystem<?> system) {
        long count = 0;
        for (org.apache.pekko.cluster.Member member : org.apache.pekko.cluster.Cluster.get(Adapter.toClassic(system))
                .state()
                .getMembers()) {
            count += member.status().equals(MemberStatus.up()) ? 1 : 0;
        }
        return count;
    }

    private static ConditionFactory patiently() {
        return Awaitility.await().atMost(Duration.ofMinutes(2)).pollInterval(Duration.ofMillis(50));
    }
}
