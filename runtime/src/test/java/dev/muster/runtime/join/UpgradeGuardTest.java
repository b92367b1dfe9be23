package dev.muster.runtime.join;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import dev.muster.membership.formation.FormationLauncher;
import dev.muster.runtime.Node;
import dev.muster.runtime.StartFailure;
import dev.muster.runtime.store.CommitNoticeActor;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.apache.pekko.actor.ActorRef;
import org.apache.pekko.actor.ActorSystem;
import org.apache.pekko.actor.Address;
import org.apache.pekko.actor.ExtendedActorSystem;
import org.apache.pekko.actor.PoisonPill;
import org.apache.pekko.actor.testkit.typed.javadsl.TestProbe;
import org.apache.pekko.actor.typed.javadsl.Adapter;
import org.apache.pekko.cluster.Cluster;
import org.apache.pekko.cluster.ClusterEvent;
import org.apache.pekko.cluster.MemberStatus;
import org.apache.pekko.pattern.Patterns;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** A node without the actor or the role of commit notices stands in for one that is too old. */
@Tag("real-time")
class UpgradeGuardTest {
    private static final Duration PATIENCE = Duration.ofMinutes(1);

    private final Node member = builder().start();
    private @Nullable ActorSystem oldSystem;

    @AfterEach
    void stop() {
        member.close();
        if (oldSystem != null) {
            ((ExtendedActorSystem) oldSystem).finalTerminate();
        }
    }

    @Test
    void a_node_refuses_to_join_an_old_member_and_names_both_ways_to_upgrade() {
        String address = member.self().node().address();
        stopActor(CommitNoticeActor.NAME);

        assertThatThrownBy(() -> builder().seeds(address).start().close())
                .isInstanceOf(StartFailure.class)
                .hasMessage("member " + address + " runs a version of Muster that is too old for a rolling upgrade to"
                        + " this one; either stop all old nodes before you start this version, or first upgrade them"
                        + " to the release b0dbc0ff");
    }

    @Test
    void a_node_does_not_start_beside_an_old_member_that_the_handshake_has_missed() {
        stopActor(UpgradeGuard.NAME); // The previous release admits old nodes.
        Cluster old = joinWithoutRole();
        await().atMost(PATIENCE).until(() -> old.selfMember().status().equals(MemberStatus.up()));

        assertThatThrownBy(() ->
                        builder().seeds(member.self().node().address()).start().close())
                .isInstanceOf(StartFailure.class)
                .hasMessageContaining(old.selfAddress().getPort().orElseThrow() + " runs a version of Muster");
    }

    @Test
    void the_handshake_of_an_old_node_is_refused() {
        stopActor(CommitNoticeActor.NAME);

        assertThat(sendFirstVersionOfHello().clusterName()).contains("refuses this version");
    }

    @Test
    void the_handshake_of_the_previous_release_is_accepted() {
        assertThat(sendFirstVersionOfHello().clusterName()).isEqualTo("guarded");
    }

    @Test
    void an_old_node_that_has_joined_without_a_handshake_has_to_leave() {
        Cluster old = joinWithoutRole();

        await().atMost(PATIENCE).until(old::isTerminated);
        await().atMost(PATIENCE).until(() -> member.membership().members().size() == 1);
    }

    @Test
    void an_old_node_leaves_only_after_it_was_up() {
        TestProbe<ClusterEvent.MemberEvent> probe = TestProbe.create(member.system());
        Cluster.get(system())
                .subscribe(
                        Adapter.toClassic(probe.ref()),
                        ClusterEvent.initialStateAsEvents(),
                        ClusterEvent.MemberUp.class,
                        ClusterEvent.MemberLeft.class);
        assertThat(probe.receiveMessage(PATIENCE).member().address()).isEqualTo(address());

        Cluster old = joinWithoutRole();

        assertThat(probe.receiveSeveralMessages(2, PATIENCE))
                .allMatch(event -> event.member().address().equals(old.selfAddress()))
                .map(event -> event.member().status())
                .containsExactly(MemberStatus.up(), MemberStatus.leaving());
    }

    @Test
    void a_node_that_is_still_starting_is_not_taken_for_an_old_one() {
        stopActor(CommitNoticeActor.NAME);
        stopActor(FormationLauncher.ACTOR_NAME);

        assertThat(UpgradeGuard.isTooOld(system(), address()))
                .succeedsWithin(PATIENCE)
                .isEqualTo(false);
    }

    @Test
    void a_node_advertises_every_role_that_the_previous_release_looks_for() {
        assertThat(Cluster.get(system()).getSelfRoles())
                .contains(
                        "muster:admin",
                        "muster:back-pressure",
                        "muster:commit-notices",
                        "muster:consumer-skips",
                        "muster:consumer-stripes",
                        "muster:load-reports",
                        "muster:narrower-readers",
                        "muster:open-steps",
                        "muster:relays-data",
                        "muster:store-reports",
                        "muster:stored-messages",
                        "muster:stored-traces",
                        "muster:takes:16777216",
                        "muster:views",
                        "muster:watches",
                        "muster:workflow-graphs");
    }

    private static Node.Builder builder() {
        return Node.named("guarded").host("127.0.0.1").port(0);
    }

    private ActorSystem system() {
        return member.system().classicSystem();
    }

    private Address address() {
        return Cluster.get(system()).selfAddress();
    }

    private void stopActor(String name) {
        ActorRef actor = system().actorSelection("/system/" + name)
                .resolveOne(PATIENCE)
                .toCompletableFuture()
                .join();
        assertThat(Patterns.gracefulStop(actor, PATIENCE, PoisonPill.getInstance()))
                .succeedsWithin(PATIENCE);
    }

    /** The member sends the request to itself. */
    private Hello.Response sendFirstVersionOfHello() {
        return (Hello.Response)
                Patterns.ask(system().actorSelection("/system/muster-hello"), new Hello.Request(1, ""), PATIENCE)
                        .toCompletableFuture()
                        .join();
    }

    private Cluster joinWithoutRole() {
        Config config = ConfigFactory.parseMap(Map.of("pekko.cluster.roles", List.of()))
                .withFallback(system().settings().config());
        ActorSystem started = ActorSystem.create("muster", config);
        oldSystem = started;
        Cluster cluster = Cluster.get(started);
        cluster.join(address());
        return cluster;
    }
}
