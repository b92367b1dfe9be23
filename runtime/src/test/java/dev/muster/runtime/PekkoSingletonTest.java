package dev.muster.runtime;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;
import static org.awaitility.Awaitility.await;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import dev.muster.membership.downing.ShardRegions;
import dev.muster.runtime.shutdown.ResourceStack;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Consumer;
import org.apache.pekko.actor.ActorRef;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.PostStop;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.apache.pekko.cluster.sharding.ShardCoordinator;
import org.apache.pekko.cluster.sharding.typed.ClusterShardingSettings;
import org.apache.pekko.cluster.sharding.typed.javadsl.ClusterSharding;
import org.apache.pekko.cluster.sharding.typed.javadsl.Entity;
import org.apache.pekko.cluster.sharding.typed.javadsl.EntityTypeKey;
import org.apache.pekko.cluster.typed.ClusterSingleton;
import org.apache.pekko.cluster.typed.SingletonActor;
import org.apache.pekko.dispatch.Futures;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import scala.collection.immutable.IndexedSeq;
import scala.concurrent.Future;

/** Runs an application's singletons and sharded actors, which do not check the node lease, beside Muster's entities. */
@Tag("slow")
@Tag("real-time")
class PekkoSingletonTest {
    private static final String GIVE_UP_AFTER = "muster.downing.local.give-up-after";
    private static final EntityTypeKey<String> CART = EntityTypeKey.create(String.class, "Cart");
    private static final Duration PATIENCE = Duration.ofSeconds(90);

    private final ResourceStack resources = new ResourceStack();
    private final List<String> events = new CopyOnWriteArrayList<>();

    @AfterEach
    void stop() {
        System.clearProperty(GIVE_UP_AFTER);
        ConfigFactory.invalidateCaches();
        resources.close();
    }

    @Test
    void a_singleton_restarts_only_after_its_cut_off_node_has_stopped_and_entities_do_not_wait(@TempDir Path data)
            throws IOException {
        cutOffTheHost(
                data, node -> ClusterSingleton.get(node.system()).init(SingletonActor.of(recorder(), "scheduler")));
    }

    @Test
    void a_sharded_actor_restarts_only_after_its_cut_off_node_has_stopped_and_entities_do_not_wait(@TempDir Path data)
            throws IOException {
        cutOffTheHost(data, this::startShardedActor);
    }

    /** Such a node runs no singleton manager. These nodes have no store, from which it could learn of its removal. */
    @Test
    void a_sharded_actor_also_stops_in_time_on_a_node_without_the_role_of_its_coordinator() throws IOException {
        System.setProperty(GIVE_UP_AFTER, "300s");
        ConfigFactory.invalidateCaches();
        Node oldest = resources.add(Node.named("shop").roles("coordinator").start());
        String seed = oldest.self().node().address();
        Node other = resources.add(
                Node.named("shop").roles("coordinator").seeds(seed).start());
        int bound = NodeStartTest.freePort();
        Relay proxy = resources.add(Relay.between(0, bound));
        Node host = resources.add(Node.named("shop")
                .seeds(seed)
                .host("127.0.0.1")
                .port(proxy.port())
                .bind("127.0.0.1", bound)
                .start());
        List.of(oldest, other, host).forEach(this::initWithCoordinatorRole);
        touch(host);
        await().atMost(PATIENCE).until(() -> !events.isEmpty());

        proxy.close();

        await().atMost(PATIENCE).until(() -> {
            touch(oldest);
            return events.size() > 1;
        });
        assertThat(events).startsWith("started", "stopped");
    }

    @Test
    void the_regions_of_entities_do_not_count_as_the_applications(@TempDir Path data) {
        Node node = start(Node.named("shop").data(data).coordination().topics());
        ShardRegions regions = ShardRegions.of(node.system());
        assertThat(regions.hasUnleasedRegion()).isFalse();

        startShardedActor(node);

        await().atMost(PATIENCE).until(regions::hasUnleasedRegion);
    }

    @Test
    void a_type_key_with_the_name_of_an_entity_type_is_refused(@TempDir Path data) {
        Node node = start(Node.named("shop").data(data));
        EntityTypeKey<String> key = EntityTypeKey.create(String.class, "Tally");

        assertThatIllegalArgumentException()
                .isThrownBy(() -> ClusterSharding.get(node.system()).init(Entity.of(key, context -> recorder())))
                .withMessageContainingAll("[Tally]", "MusterEntityType");

        assertThat(node.entity(Tally.class, "a").await(new Tally.Get())).isZero();
    }

    private void initWithCoordinatorRole(Node node) {
        Config settings = ConfigFactory.parseString(
                        "coordinator-singleton-role-override = off, coordinator-singleton.role = coordinator")
                .withFallback(node.system().settings().config().getConfig("pekko.cluster.sharding"));
        ClusterSharding.get(node.system())
                .init(Entity.of(CART, context -> recorder())
                        .withAllocationStrategy(new AtRequester())
                        .withSettings(ClusterShardingSettings.fromConfig(settings)));
    }

    private static void touch(Node node) {
        ClusterSharding.get(node.system()).entityRefFor(CART, "a").tell("touch");
    }

    private static final class AtRequester extends ShardCoordinator.AbstractShardAllocationStrategy {
        @Override
        public Future<ActorRef> allocateShard(
                ActorRef requester, String shard, Map<ActorRef, IndexedSeq<String>> allocations) {
            return Futures.successful(requester);
        }

        @Override
        public Future<Set<String>> rebalance(Map<ActorRef, IndexedSeq<String>> allocations, Set<String> inProgress) {
            return Futures.successful(Set.of());
        }
    }

    /** Each node keeps sending to the actor, so that it starts wherever its shard is allocated. */
    private void startShardedActor(Node node) {
        ClusterSharding.get(node.system()).init(Entity.of(CART, context -> recorder()));
        Duration interval = Duration.ofMillis(200);
        node.system()
                .scheduler()
                .scheduleWithFixedDelay(
                        Duration.ZERO,
                        interval,
                        () -> touch(node),
                        node.system().executionContext());
    }

    private void cutOffTheHost(Path data, Consumer<Node> startActor) throws IOException {
        System.setProperty(GIVE_UP_AFTER, "300s");
        ConfigFactory.invalidateCaches();
        int bound = NodeStartTest.freePort();
        Relay proxy = resources.add(Relay.between(0, bound));
        Node oldest = start(Node.named("shop")
                .data(data)
                .host("127.0.0.1")
                .port(proxy.port())
                .bind("127.0.0.1", bound));
        startActor.accept(oldest);
        await().atMost(PATIENCE).until(() -> !events.isEmpty());
        oldest.entity(Tally.class, "a").await(new Tally.Add(1));
        Node survivor =
                start(Node.named("shop").data(data).seeds(oldest.self().node().address()));
        startActor.accept(survivor);
        startActor.accept(
                start(Node.named("shop").data(data).seeds(oldest.self().node().address())));

        proxy.close();

        await().atMost(PATIENCE)
                .ignoreExceptions()
                .until(() -> survivor.entity(Tally.class, "a").await(new Tally.Get()) == 1);
        assertThat(events).containsOnlyOnce("started");
        await().atMost(PATIENCE).until(() -> events.size() == 3);
        assertThat(events).containsExactly("started", "stopped", "started");
    }

    private Node start(Node.Builder builder) {
        return resources.add(builder.entity(Tally.class, Tally::new).start());
    }

    private Behavior<String> recorder() {
        return Behaviors.setup(context -> {
            events.add("started");
            return Behaviors.receive(String.class)
                    .onAnyMessage(message -> Behaviors.same())
                    .onSignal(PostStop.class, signal -> {
                        events.add("stopped");
                        return Behaviors.same();
                    })
                    .build();
        });
    }
}
