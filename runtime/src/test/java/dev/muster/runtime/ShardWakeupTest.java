package dev.muster.runtime;

import dev.muster.sharding.Workflow;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.apache.pekko.actor.ActorRef;
import org.apache.pekko.cluster.sharding.ClusterSharding;
import org.apache.pekko.cluster.sharding.ShardCoordinator$Internal$HostShard;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Shards are activated to run their pending work even if they receive no requests. */
@Tag("real-time")
class ShardWakeupTest {
    private static final Set<String> WOKEN = ConcurrentHashMap.newKeySet();

    private static final class Sleeper extends Workflow<Sleeper, Sleeper.Plan> {
        record Plan() {}

        Sleeper() {
            step("sleep", plan -> pause(Duration.ofSeconds(3)));
            step("wake up", plan -> {
                WOKEN.add(id());
                return nothing();
            });
        }
    }

    @Test
    @Tag("slow")
    void a_workflow_resumes_after_a_restart_of_the_whole_cluster(@TempDir Path data) {
        Node.Builder sleepers = Node.named("sleepers").data(data).entity(Sleeper.class, Sleeper::new);
        try (Node node = sleepers.start()) {
            node.entity(Sleeper.class, "a").await(Sleeper.start(new Sleeper.Plan()));
        }

        try (Node node = sleepers.start()) {
            Awaitility.await("a workflow on " + node.self())
                    .atMost(Duration.ofMinutes(1))
                    .until(() -> WOKEN.contains("a"));
        }
    }

    @Test
    @Tag("slow")
    void an_allocated_shard_without_requests_is_checked_for_pending_work(@TempDir Path data) {
        Node.Builder sleepers = Node.named("sleepers").data(data).shards(1).entity(Sleeper.class, Sleeper::new);
        try (Node node = sleepers.start()) {
            node.entity(Sleeper.class, "b").await(Sleeper.start(new Sleeper.Plan()));
        }

        try (Node node = sleepers.start()) {
            ClusterSharding.get(node.system())
                    .shardRegion("Sleeper")
                    .tell(new ShardCoordinator$Internal$HostShard("0"), ActorRef.noSender());

            Awaitility.await().atMost(Duration.ofMinutes(1)).until(() -> WOKEN.contains("b"));
        }
    }

    @Test
    @Tag("slow")
    void shards_that_move_are_activated_on_their_new_owner(@TempDir Path data) {
        int shards = 16;
        Node.Builder sleepers = Node.named("sleepers").data(data).shards(shards).entity(Sleeper.class, Sleeper::new);
        try (Node first = sleepers.start()) {
            for (int shard = 0; awake(first) < shards; shard++) {
                first.entity(Sleeper.class, "s" + shard).await(Sleeper.start(new Sleeper.Plan()));
            }
            try (Node second = sleepers.seeds(first.self().node().address()).start()) {
                Awaitility.await("all shards on two nodes")
                        .atMost(Duration.ofMinutes(1))
                        .until(() -> awake(second) > 0 && awake(first) + awake(second) == shards);
            }
        }
    }

    private static long awake(Node node) {
        return node.shards(Sleeper.class).stream()
                .filter(shard -> shard.epoch() > 0)
                .count();
    }
}
