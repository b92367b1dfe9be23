package dev.muster.sharding.pekko;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;
import static scala.jdk.javaapi.CollectionConverters.asJava;

import com.typesafe.config.ConfigFactory;
import dev.muster.entities.lifecycle.HandOffDeadlines;
import dev.muster.sharding.ShardingSettings;
import dev.muster.sharding.cluster.placement.ConsistentHashAllocation;
import dev.muster.sharding.cluster.placement.ShardBalancing;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import org.apache.pekko.actor.ActorRef;
import org.apache.pekko.actor.ActorSystem;
import org.apache.pekko.actor.Props;
import org.apache.pekko.cluster.Cluster;
import org.apache.pekko.cluster.MemberStatus;
import org.apache.pekko.cluster.ddata.LWWRegister;
import org.apache.pekko.cluster.ddata.Replicator;
import org.apache.pekko.cluster.sharding.ClusterShardingSettings;
import org.apache.pekko.cluster.sharding.ShardCoordinator$Internal$BeginHandOff;
import org.apache.pekko.cluster.sharding.ShardCoordinator$Internal$BeginHandOffAck;
import org.apache.pekko.cluster.sharding.ShardCoordinator$Internal$GetShardHome;
import org.apache.pekko.cluster.sharding.ShardCoordinator$Internal$GracefulShutdownReq;
import org.apache.pekko.cluster.sharding.ShardCoordinator$Internal$HandOff;
import org.apache.pekko.cluster.sharding.ShardCoordinator$Internal$HostShard;
import org.apache.pekko.cluster.sharding.ShardCoordinator$Internal$Register;
import org.apache.pekko.cluster.sharding.ShardCoordinator$Internal$RegisterAck;
import org.apache.pekko.cluster.sharding.ShardCoordinator$Internal$ShardHome;
import org.apache.pekko.cluster.sharding.ShardCoordinator$Internal$ShardHomes;
import org.apache.pekko.cluster.sharding.ShardCoordinator$Internal$ShardStopped;
import org.apache.pekko.cluster.sharding.ShardCoordinator$Internal$State;
import org.apache.pekko.testkit.javadsl.TestKit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import scala.Option;

/**
 * The test acts as the coordinator's store and its regions. Each test starts with shard 0 allocated and the write that
 * allocates shards 1, 2 and 3 pending.
 */
@Tag("real-time")
@Tag("extended")
class CoordinatorActorTest {
    private static final Duration PATIENCE = Duration.ofMinutes(1);
    private static final Object ALL_FORGOTTEN = new ShardCoordinator$Internal$BeginHandOffAck("0,1,2,3");

    private final ActorSystem system = ActorSystem.create(
            "muster",
            ConfigFactory.parseString("pekko.cluster.sharding.handoff-timeout = 1 h")
                    .withFallback(ConfigFactory.load("sharding-test")));
    private final TestKit store = new TestKit(system);
    private final TestKit region = new TestKit(system);
    private final Queue<String> moved = new ConcurrentLinkedQueue<>();
    private ActorRef coordinator;
    private Replicator.Update<LWWRegister<ShardCoordinator$Internal$State>> batch;

    @BeforeEach
    void begin() {
        Cluster cluster = Cluster.get(system);
        cluster.join(cluster.selfAddress());
        await().atMost(PATIENCE).until(() -> cluster.selfMember().status().equals(MemberStatus.up()));
        Replicator.Get<?> read = start();
        store.reply(new Replicator.NotFound<>(read.key(), Option.empty()));
        register(region);
        // The coordinator repeats this, because the test starts no shard.
        region.ignoreMsg(new ShardCoordinator$Internal$HostShard("0")::equals);
        ask("0");
        Replicator.Update<LWWRegister<ShardCoordinator$Internal$State>> first = nextWrite();
        List.of("1", "2", "3").forEach(this::ask);
        succeed(first);
        assertThat(announcedTo(region)).containsExactly("0");
        batch = nextWrite();
        ask("0");
        next(region, ShardCoordinator$Internal$ShardHome.class); // Also consumes all earlier messages.
    }

    @AfterEach
    void end() {
        TestKit.shutdownActorSystem(system);
    }

    @Test
    void a_repeated_write_has_the_key_and_quorum_of_the_first() {
        coordinator.tell(new Replicator.UpdateTimeout<>(batch.key(), batch.request()), store.getRef());

        Replicator.Update<?> repeated = nextWrite();

        assertThat(List.of(repeated.key(), repeated.writeConsistency(), repeated.request()))
                .containsExactly(batch.key(), batch.writeConsistency(), batch.request());
    }

    @Test
    void a_repeated_read_equals_the_first() {
        system.stop(coordinator);
        Replicator.Get<?> first = start();

        store.reply(new Replicator.GetFailure<>(first.key(), Option.empty()));

        store.expectMsgEquals(first);
    }

    @Test
    void one_write_allocates_all_pending_shards() {
        assertThat(shardsIn(batch)).containsExactlyInAnyOrder("0", "1", "2", "3");

        succeed(batch);

        assertThat(announcedTo(region)).containsExactlyInAnyOrder("1", "2", "3");
    }

    @Test
    void a_home_is_not_published_while_its_write_is_pending_or_has_timed_out() {
        coordinator.tell(new Replicator.UpdateTimeout<>(batch.key(), batch.request()), store.getRef());
        assertThat(shardsIn(nextWrite())).isEqualTo(shardsIn(batch));

        List.of("1", "2", "3", "0").forEach(this::ask);

        region.expectMsgEquals(new ShardCoordinator$Internal$ShardHome("0", region.getRef()));
    }

    @Test
    void the_next_coordinator_honors_a_write_that_was_never_published() {
        system.stop(coordinator);

        start();
        store.reply(new Replicator.GetSuccess<>(
                batch.key(), Option.empty(), batch.modify().apply(Option.empty())));
        coordinator.tell(new ShardCoordinator$Internal$Register(region.getRef()), region.getRef());

        assertThat(announcedTo(region)).containsExactlyInAnyOrder("0", "1", "2", "3");
        assertThat(store.msgAvailable()).isFalse();
    }

    @Test
    void the_shards_of_a_lost_region_are_reallocated_in_one_write_without_a_request() {
        TestKit other = new TestKit(system);
        succeed(batch);
        register(other);

        system.stop(region.getRef());
        succeed(nextWrite());
        succeed(nextWrite());

        assertThat(announcedTo(other)).containsExactlyInAnyOrder("0", "1", "2", "3");
    }

    @Test
    void shards_do_not_wait_for_a_region_that_crashed_while_leaving() {
        TestKit other = new TestKit(system);
        succeed(batch);
        register(other);
        coordinator.tell(new ShardCoordinator$Internal$GracefulShutdownReq(region.getRef()), region.getRef());
        next(other, ShardCoordinator$Internal$BeginHandOff.class);
        ActorRef handOff = other.getLastSender();

        system.stop(region.getRef());
        succeed(nextWrite());
        handOff.tell(ALL_FORGOTTEN, other.getRef());

        List<String> announced = new ArrayList<>();
        while (announced.size() < 4) {
            succeed(nextWrite());
            announced.addAll(announcedTo(other));
        }
        assertThat(announced).containsExactlyInAnyOrder("0", "1", "2", "3");
    }

    @Test
    void each_message_of_a_hand_off_is_repeated_until_it_is_answered() {
        TestKit other = new TestKit(system);
        succeed(batch);
        register(other);
        coordinator.tell(new ShardCoordinator$Internal$GracefulShutdownReq(region.getRef()), region.getRef());
        ShardCoordinator$Internal$BeginHandOff begin = next(other, ShardCoordinator$Internal$BeginHandOff.class);
        ActorRef handOff = other.getLastSender();
        Object stop = new ShardCoordinator$Internal$HandOff(begin.shard());

        other.fishForMessage(PATIENCE, "the repeated " + begin, begin::equals);
        handOff.tell(ALL_FORGOTTEN, other.getRef());
        handOff.tell(ALL_FORGOTTEN, region.getRef());
        region.fishForMessage(PATIENCE, stop.toString(), stop::equals);
        region.fishForMessage(PATIENCE, "the repeated " + stop, stop::equals);
        handOff.tell(new ShardCoordinator$Internal$ShardStopped(begin.shard()), region.getRef());
        succeed(nextWrite());

        assertThat(announcedTo(other)).containsExactly(begin.shard());
        await().atMost(PATIENCE).until(() -> List.copyOf(moved).equals(List.of(begin.shard())));
    }

    /** Gives each region Pekko's messages, as its node would. */
    private final class LocalNodes implements RegionNodes {
        @Override
        public void forgetHomes(ActorRef recipient, List<String> shards, ActorRef replyTo) {
            shards.forEach(shard -> recipient.tell(new ShardCoordinator$Internal$BeginHandOff(shard), replyTo));
        }

        @Override
        public void announceMoved(Collection<ActorRef> regions, List<String> shards) {
            moved.addAll(shards);
        }
    }

    private Replicator.Get<?> start() {
        ConsistentHashAllocation allocation = new ConsistentHashAllocation(
                system,
                ShardingSettings.defaults(),
                "Door",
                new ShardBalancing(
                        system.settings().config(), HandOffDeadlines.DEFAULT, (address, type) -> {}, type -> false),
                due -> CompletableFuture.completedFuture(List.of()));
        ClusterShardingSettings settings = ClusterShardingSettings.create(system);
        ActorRef replicator = store.getRef();
        coordinator = system.actorOf(Props.create(
                CoordinatorActor.class,
                () -> new CoordinatorActor(
                        "Door", settings, allocation, new LocalNodes(), replicator, 5, Option.empty())));
        return store.expectMsgClass(Replicator.Get.class);
    }

    private void register(TestKit newcomer) {
        coordinator.tell(new ShardCoordinator$Internal$Register(newcomer.getRef()), newcomer.getRef());
        succeed(nextWrite());
        next(newcomer, ShardCoordinator$Internal$RegisterAck.class);
    }

    private void ask(String shard) {
        coordinator.tell(new ShardCoordinator$Internal$GetShardHome(shard), region.getRef());
    }

    @SuppressWarnings("unchecked") // a coordinator writes no other type
    private Replicator.Update<LWWRegister<ShardCoordinator$Internal$State>> nextWrite() {
        return store.expectMsgClass(Replicator.Update.class);
    }

    private void succeed(Replicator.Update<?> write) {
        coordinator.tell(new Replicator.UpdateSuccess<>(write.key(), write.request()), store.getRef());
    }

    private static Set<String> shardsIn(Replicator.Update<LWWRegister<ShardCoordinator$Internal$State>> write) {
        return asJava(write.modify().apply(Option.empty()).value().shards()).keySet();
    }

    private static List<String> announcedTo(TestKit host) {
        return asJava(
                next(host, ShardCoordinator$Internal$ShardHomes.class).homes().apply(host.getRef()));
    }

    private static <T> T next(TestKit host, Class<T> type) {
        return type.cast(host.fishForMessage(PATIENCE, type.getName(), type::isInstance));
    }
}
