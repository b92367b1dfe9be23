package dev.muster.runtime.join;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import dev.muster.crdt.replication.MemberCapabilities;
import dev.muster.runtime.Node;
import dev.muster.runtime.SharedNode;
import dev.muster.runtime.StartFailure;
import dev.muster.sharding.cluster.release.MessageRoles;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.apache.pekko.actor.AbstractActor;
import org.apache.pekko.actor.ActorRef;
import org.apache.pekko.actor.ActorSystem;
import org.apache.pekko.actor.Address;
import org.apache.pekko.actor.ExtendedActorSystem;
import org.apache.pekko.actor.InvalidActorNameException;
import org.apache.pekko.actor.PoisonPill;
import org.apache.pekko.actor.Props;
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
import org.junit.jupiter.api.extension.RegisterExtension;

/** A node that answers with an old version of the handshake stands in for one that is too old. */
@Tag("real-time")
@Tag("extended")
class UpgradeGuardTest {
    private static final Duration PATIENCE = Duration.ofMinutes(1);
    private static final String HELLO_ACTOR = "muster-hello";
    private static final int OLD_VERSION = 3;
    private static final int PREVIOUS_VERSION = 4;

    @RegisterExtension
    static final SharedNode MEMBER = new SharedNode(UpgradeGuardTest::builder);

    private final Node member = MEMBER.get();
    private boolean hasStoppedActor;
    private @Nullable ActorSystem oldSystem;

    @AfterEach
    void stop() {
        if (hasStoppedActor || oldSystem != null) {
            MEMBER.discard();
        }
        if (oldSystem != null) {
            ((ExtendedActorSystem) oldSystem).finalTerminate();
        }
    }

    @Test
    void a_node_refuses_to_join_an_old_member_and_names_both_ways_to_upgrade() {
        String address = member.self().node().address();
        answerWithVersion(OLD_VERSION);

        assertThatThrownBy(() -> builder().seeds(address).start().close())
                .isInstanceOf(StartFailure.class)
                .hasMessage("member " + address + " runs a version of Muster that is too old for a rolling upgrade to"
                        + " this one; either stop all old nodes before you start this version, or first upgrade them"
                        + " to the release 439c92586");
    }

    @Test
    void a_node_joins_a_member_of_the_previous_release() {
        answerWithVersion(PREVIOUS_VERSION);

        try (Node joiner = builder().seeds(member.self().node().address()).start()) {
            assertThat(joiner.membership().members()).hasSize(2);
        }
    }

    @Test
    void a_node_does_not_start_beside_an_old_member_that_the_handshake_has_missed() {
        stopActor(UpgradeGuard.NAME); // The previous release admits old nodes.
        Cluster old = joinWithVersion(OLD_VERSION);
        await().atMost(PATIENCE).until(() -> old.selfMember().status().equals(MemberStatus.up()));

        assertThatThrownBy(() ->
                        builder().seeds(member.self().node().address()).start().close())
                .isInstanceOf(StartFailure.class)
                .hasMessageContaining(old.selfAddress().getPort().orElseThrow() + " runs a version of Muster");
    }

    @Test
    void the_handshake_of_an_old_node_is_refused() {
        assertThat(sendHello(OLD_VERSION).clusterName()).contains("refuses this version");
    }

    @Test
    void the_handshake_of_the_previous_release_is_accepted() {
        assertThat(sendHello(PREVIOUS_VERSION).clusterName()).isEqualTo("guarded");
    }

    @Test
    void an_old_node_that_has_joined_without_a_handshake_has_to_leave_once_it_is_up() {
        TestProbe<ClusterEvent.MemberEvent> probe = TestProbe.create(member.system());
        Cluster.get(system())
                .subscribe(
                        Adapter.toClassic(probe.ref()),
                        ClusterEvent.initialStateAsEvents(),
                        ClusterEvent.MemberUp.class,
                        ClusterEvent.MemberLeft.class);
        assertThat(probe.receiveMessage(PATIENCE).member().address()).isEqualTo(address());

        Cluster old = joinWithVersion(OLD_VERSION);

        assertThat(probe.receiveSeveralMessages(2, PATIENCE))
                .allMatch(event -> event.member().address().equals(old.selfAddress()))
                .map(event -> event.member().status())
                .containsExactly(MemberStatus.up(), MemberStatus.leaving());
        await().atMost(PATIENCE).until(old::isTerminated);
        await().atMost(PATIENCE).until(() -> member.membership().members().size() == 1);
    }

    @Test
    void a_node_has_the_roles_and_the_actor_that_the_previous_release_looks_for() {
        assertThat(Cluster.get(system()).getSelfRoles())
                .contains(
                        "muster:merges-hand-overs",
                        "muster:takes:16777216",
                        "muster:request-contexts",
                        "muster:starting");
        assertThat(system().actorSelection("/system/muster-commit-notices").resolveOne(PATIENCE))
                .succeedsWithin(PATIENCE);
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
        hasStoppedActor = true;
        ActorRef actor = system().actorSelection("/system/" + name)
                .resolveOne(PATIENCE)
                .toCompletableFuture()
                .join();
        assertThat(Patterns.gracefulStop(actor, PATIENCE, PoisonPill.getInstance()))
                .succeedsWithin(PATIENCE);
    }

    /** The member sends the request to itself. */
    private Hello.Response sendHello(int version) {
        return (Hello.Response) Patterns.ask(
                        system().actorSelection("/system/" + HELLO_ACTOR), new Hello.Request(version, ""), PATIENCE)
                .toCompletableFuture()
                .join();
    }

    private void answerWithVersion(int version) {
        Props props = responder(version);
        stopActor(HELLO_ACTOR);
        // The name becomes free a moment after the actor has stopped.
        await().atMost(PATIENCE)
                .ignoreException(InvalidActorNameException.class)
                .until(() -> ((ExtendedActorSystem) system()).systemActorOf(props, HELLO_ACTOR) != null);
    }

    private Props responder(int version) {
        Hello.Response own = sendHello(Hello.VERSION);
        Hello.Response response = new Hello.Response(
                own.clusterName(),
                own.protocolSummary(),
                own.shards(),
                own.journalIdentity(),
                version,
                own.markerStatus(),
                own.settings());
        return Props.create(Responder.class, () -> new Responder(response));
    }

    private static final class Responder extends AbstractActor {
        private final Hello.Response response;

        Responder(Hello.Response response) {
            this.response = response;
        }

        @Override
        public Receive createReceive() {
            return receiveBuilder()
                    .match(Hello.Request.class, request -> getSender().tell(response, ActorRef.noSender()))
                    .build();
        }
    }

    /** Joins a node without a handshake. It has the roles that 846288a6 and 439c92586 have in common. */
    private Cluster joinWithVersion(int version) {
        Config config = ConfigFactory.parseMap(Map.of(
                        "pekko.cluster.roles", List.of(MessageRoles.CONTEXT_ROLE, MemberCapabilities.CARETAKER_ROLE)))
                .withFallback(system().settings().config());
        ActorSystem started = ActorSystem.create("muster", config);
        oldSystem = started;
        ((ExtendedActorSystem) started).systemActorOf(responder(version), HELLO_ACTOR);
        Cluster cluster = Cluster.get(started);
        cluster.join(address());
        return cluster;
    }
}
