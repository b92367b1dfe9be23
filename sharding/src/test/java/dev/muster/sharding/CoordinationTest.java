package dev.muster.sharding;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.apache.pekko.actor.ActorRef;
import org.apache.pekko.actor.UnhandledMessage;
import org.apache.pekko.actor.testkit.typed.javadsl.ActorTestKit;
import org.apache.pekko.actor.typed.javadsl.Adapter;
import org.apache.pekko.cluster.MemberStatus;
import org.apache.pekko.cluster.sharding.ShardCoordinator$Internal$StateInitialized$;
import org.apache.pekko.cluster.sharding.ShardRegion;
import org.apache.pekko.cluster.typed.Cluster;
import org.apache.pekko.cluster.typed.Join;
import org.apache.pekko.cluster.typed.Leave;
import org.apache.pekko.testkit.javadsl.TestKit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class TakeoverTest {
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

    /** What Pekko says at the end of its wait is unhandled by a coordinator at work, for which somebody must have ended the wait before. */
    @Test
    void a_coordinator_that_follows_another_one_does_not_wait() {
        Sharding first = join();
        join();
        // one shard, so that the next coordinator's node may have none
        first.entity(Door.class, "door").await(new Door.Knock());

        TestKit unhandled = new TestKit(Adapter.toClassic(kits.get(1).system()));
        unhandled.getSystem().eventStream().subscribe(unhandled.getRef(), UnhandledMessage.class);

        Cluster oldest = Cluster.get(kits.get(0).system());
        oldest.manager().tell(Leave.create(oldest.selfMember().address()));

        Object late = unhandled.fishForMessage(
                Duration.ofMinutes(2),
                "the end of the wait",
                event -> ((UnhandledMessage) event).message() == ShardCoordinator$Internal$StateInitialized$.MODULE$);
        ActorRef coordinator = ((UnhandledMessage) late).recipient();
        assertThat(coordinator.path().name()).isEqualTo("coordinator");
        TestKit asking = new TestKit(unhandled.getSystem());
        coordinator.tell(ShardRegion.getCurrentRegionsInstance(), asking.getRef());
        asking.expectMsgClass(ShardRegion.CurrentRegions.class);
    }

    private Sharding join() {
        ActorTestKit kit = TestNode.create(snapshots, Map.of("pekko.cluster.sharding.rebalance-interval", "500ms"));
        kits.add(kit);
        Sharding sharding = Sharding.start(
                kit.system(),
                List.of(new EntityType<>(Door.class, Door::new, TestNode.PATIENT)),
                ShardingSettings.defaults().withShards(16));
        Cluster cluster = Cluster.get(kit.system());
        cluster.manager()
                .tell(Join.create(Cluster.get(kits.get(0).system()).selfMember().address()));
        await().atMost(Duration.ofMinutes(2))
                .until(() -> cluster.selfMember().status().equals(MemberStatus.up()));
        return sharding;
    }
}
