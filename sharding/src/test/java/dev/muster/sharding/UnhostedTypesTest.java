package dev.muster.sharding;

import static org.assertj.core.api.Assertions.assertThat;

import dev.muster.sharding.cluster.placement.TypeRoles;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.apache.pekko.actor.testkit.typed.javadsl.ActorTestKit;
import org.apache.pekko.actor.typed.javadsl.Adapter;
import org.apache.pekko.cluster.MemberStatus;
import org.apache.pekko.cluster.sharding.ShardRegion;
import org.apache.pekko.cluster.typed.Cluster;
import org.apache.pekko.cluster.typed.Join;
import org.apache.pekko.cluster.typed.Leave;
import org.apache.pekko.event.Logging;
import org.apache.pekko.testkit.javadsl.TestKit;
import org.awaitility.Awaitility;
import org.awaitility.core.ConditionFactory;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests a cluster of two releases, one of which has an additional entity type. */
@Tag("real-time")
class UnhostedTypesTest {
    private static final int SHARDS = 16;
    private static final EntityType<?> DOOR = new EntityType<>(Door.class, Door::new, TestNode.PATIENT);
    private static final EntityType<?> CART = new EntityType<>(Cart.class, Cart::new, TestNode.PATIENT);
    private static final EntityType<?> KEPT_CART =
            new EntityType<>(Cart.class, Cart::new, TestNode.PATIENT.withRemember(Remember.ENTITIES));

    private final List<Site> sites = new ArrayList<>();

    @TempDir
    private Path snapshots;

    static final class Door extends Entity<Door> {
        record Knock() implements Request<Door, Void> {}

        Door() {
            on(Knock.class, knock -> done());
        }
    }

    static final class Cart extends Entity<Cart> {
        record Push() implements Request<Cart, String> {}

        Cart() {
            on(Push.class, push -> reply(id()));
        }
    }

    private record Site(ActorTestKit kit, Sharding sharding) {
        Cluster cluster() {
            return Cluster.get(kit.system());
        }

        int carts() {
            return sharding.localShards().getOrDefault("Cart", 0);
        }

        /** Sends requests to carts in all shards. */
        void pushAllCarts() {
            for (int cart = 0; cart < 10 * SHARDS; cart++) {
                String id = "cart-" + cart;
                assertThat(sharding.entity(Cart.class, id).await(new Cart.Push()))
                        .isEqualTo(id);
            }
        }

        void leave() {
            cluster().manager().tell(Leave.create(cluster().selfMember().address()));
            patiently().until(() -> kit.system().whenTerminated().isCompleted());
        }
    }

    @AfterEach
    void stop() {
        sites.forEach(site -> site.kit().shutdownTestKit());
    }

    @Test
    @Tag("slow")
    void a_type_that_the_oldest_member_lacks_stays_available_while_members_join_and_leave() {
        Site oldest = join(DOOR);
        Site first = join(DOOR, CART);
        first.pushAllCarts();
        assertThat(first.carts()).isEqualTo(SHARDS);
        assertThat(first.sharding()
                        .where(Cart.class, "cart-1")
                        .toCompletableFuture()
                        .join())
                .hasValueSatisfying(owner -> assertThat(owner.uid())
                        .isEqualTo(first.cluster().selfMember().uniqueAddress().longUid()));

        oldest.leave();
        first.pushAllCarts();

        Site late = join(DOOR);
        Site second = join(DOOR, CART);
        patiently().until(() -> first.carts() == SHARDS / 2);
        second.pushAllCarts();
        assertThat(second.carts()).isEqualTo(SHARDS / 2);
        first.leave();
        second.pushAllCarts();
        assertThat(second.carts()).isEqualTo(SHARDS);
        assertThat(late.sharding().isReady()).isTrue();
        assertThat(late.sharding().localShards()).containsOnlyKeys("Door");
    }

    @Test
    @Tag("slow")
    void a_type_whose_last_host_has_left_logs_no_errors_and_resumes_when_another_joins() {
        Site last = join(DOOR, KEPT_CART);
        last.pushAllCarts();
        Site other = join(DOOR);
        TestKit errors = new TestKit(Adapter.toClassic(other.kit().system()));
        errors.getSystem().eventStream().subscribe(errors.getRef(), Logging.Error.class);

        last.leave();
        patiently().until(() -> regionsOfCart(errors).equals(List.of(address(other))));
        other.sharding().entity(Door.class, "door").await(new Door.Knock());

        Site again = join(DOOR, KEPT_CART);
        again.pushAllCarts();
        assertThat(again.carts()).isEqualTo(SHARDS);
        errors.expectNoMessage(Duration.ZERO);
    }

    /**
     * Returns the regions that the Cart coordinator on the node of {@code kit} reports, or an empty list if it does not
     * reply.
     */
    private static List<Object> regionsOfCart(TestKit kit) {
        TestKit asking = new TestKit(kit.getSystem());
        kit.getSystem()
                .actorSelection("/system/sharding/CartCoordinator/singleton/coordinator")
                .tell(ShardRegion.getCurrentRegionsInstance(), asking.getRef());
        Object answer = asking.receiveOne(Duration.ofMillis(500));
        return answer instanceof ShardRegion.CurrentRegions known ? List.copyOf(known.getRegions()) : List.of();
    }

    private static Object address(Site site) {
        return site.cluster().selfMember().address();
    }

    private Site join(EntityType<?>... types) {
        ActorTestKit kit = TestNode.create(
                snapshots,
                Map.of(
                        "pekko.cluster.sharding.rebalance-interval",
                        "500ms",
                        "pekko.cluster.roles",
                        List.copyOf(TypeRoles.toRoles(List.of(types)))));
        Site site = new Site(
                kit,
                Sharding.start(
                        kit.system(),
                        List.of(types),
                        ShardingSettings.defaults().withShards(SHARDS)));
        Cluster contact = sites.stream()
                .map(Site::cluster)
                .filter(cluster -> !cluster.isTerminated())
                .findFirst()
                .orElse(site.cluster());
        sites.add(site);
        site.cluster().manager().tell(Join.create(contact.selfMember().address()));
        patiently().until(() -> site.cluster().selfMember().status().equals(MemberStatus.up()));
        return site;
    }

    private static ConditionFactory patiently() {
        return Awaitility.await().atMost(Duration.ofSeconds(30));
    }
}
