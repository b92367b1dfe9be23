package dev.muster.sharding;

import static org.awaitility.Awaitility.await;

import dev.muster.sharding.cluster.placement.ShardId;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.apache.pekko.actor.CoordinatedShutdown;
import org.apache.pekko.actor.testkit.typed.javadsl.ActorTestKit;
import org.apache.pekko.cluster.typed.Cluster;
import org.apache.pekko.cluster.typed.Join;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Checks that real nodes use the coordinator that allocates many shards at once. */
@Tag("real-time")
@Tag("extended")
class BulkShardAllocationTest {
    private static final int SHARDS = 16;
    private static final Duration PATIENCE = Duration.ofMinutes(2);

    private final List<ActorTestKit> kits = new ArrayList<>();

    @TempDir
    private Path snapshots;

    static final class Door extends Entity<Door> {
        record Knock() implements Request<Door, Void> {}

        Door() {
            on(Knock.class, knock -> done());
        }
    }

    @AfterEach
    void stop() {
        kits.forEach(ActorTestKit::shutdownTestKit);
    }

    @Test
    void all_shards_are_allocated_after_first_use_and_only_those_of_a_leaving_node_move() {
        Sharding first = join();
        join();
        List<String> doors = oneInEachShard();

        doors.subList(0, 4).forEach(door -> first.entity(Door.class, door).await(new Door.Knock()));

        await().atMost(PATIENCE)
                .ignoreExceptions()
                .until(() -> doors.stream()
                        .allMatch(door -> first.where(Door.class, door)
                                .toCompletableFuture()
                                .join()
                                .isPresent()));

        int before = first.localShards().get("Door");
        CoordinatedShutdown.get(kits.get(1).system()).runAll(CoordinatedShutdown.clusterLeavingReason());

        await().atMost(PATIENCE).until(() -> first.localShards().get("Door") == before + SHARDS / 2);
        doors.forEach(door -> first.entity(Door.class, door).await(new Door.Knock()));
    }

    private static List<String> oneInEachShard() {
        Map<ShardId, String> doors = new TreeMap<>();
        for (int door = 0; doors.size() < SHARDS; door++) {
            doors.put(ShardId.of("door" + door, SHARDS), "door" + door);
        }
        return List.copyOf(doors.values());
    }

    private Sharding join() {
        ActorTestKit kit = TestNode.create(snapshots, Map.of("pekko.cluster.sharding.rebalance-interval", "20ms"));
        kits.add(kit);
        Sharding sharding = Sharding.start(
                kit.system(),
                List.of(new EntityType<>(Door.class, Door::new, TestNode.PATIENT)),
                ShardingSettings.defaults().withShards(SHARDS));
        Cluster cluster = Cluster.get(kit.system());
        cluster.manager()
                .tell(Join.create(Cluster.get(kits.get(0).system()).selfMember().address()));
        await().atMost(PATIENCE).until(sharding::isReady);
        return sharding;
    }
}
