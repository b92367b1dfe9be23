package dev.muster.runtime.join;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import com.typesafe.config.Config;
import dev.muster.membership.wire.WireFormatCheck;
import dev.muster.runtime.Node;
import dev.muster.runtime.SharedNode;
import dev.muster.runtime.StartFailure;
import java.time.Duration;
import org.apache.pekko.actor.AbstractActor;
import org.apache.pekko.actor.ActorRef;
import org.apache.pekko.actor.ActorSystem;
import org.apache.pekko.actor.ExtendedActorSystem;
import org.apache.pekko.actor.InvalidActorNameException;
import org.apache.pekko.actor.PoisonPill;
import org.apache.pekko.actor.Props;
import org.apache.pekko.cluster.Invalid;
import org.apache.pekko.cluster.Valid;
import org.apache.pekko.pattern.Patterns;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** A node that answers with an old version of the handshake stands in for an old one. */
@Tag("real-time")
@Tag("extended")
class UpgradeGuardTest {
    private static final Duration PATIENCE = Duration.ofMinutes(1);
    private static final String HELLO_ACTOR = "muster-hello";
    private static final int OLD_VERSION = Hello.VERSION - 1;

    @RegisterExtension
    static final SharedNode MEMBER = new SharedNode(UpgradeGuardTest::builder);

    private final Node member = MEMBER.get();
    private boolean hasStoppedActor;

    @AfterEach
    void stop() {
        if (hasStoppedActor) {
            MEMBER.discard();
        }
    }

    @Test
    void a_node_refuses_to_join_an_old_member_and_names_the_full_stop() {
        String address = member.self().node().address();
        answerWithVersion(OLD_VERSION);

        assertThatThrownBy(() -> builder().seeds(address).start().close())
                .isInstanceOf(StartFailure.class)
                .hasMessage("the node " + address + " runs the release bd94942b2 of Muster or an earlier one, and the"
                        + " upgrade to this release is a full stop; stop all old nodes, also those of other clusters on"
                        + " the same store, and then start the new ones");
    }

    @Test
    void an_old_node_among_the_seeds_does_not_keep_a_node_from_joining_current_members() {
        try (Node current = builder().start()) {
            answerWithVersion(OLD_VERSION);
            // The probes of an old node are unreadable, so it never counts as a member to join through.
            stopActor("muster-swim");
            stopActor("muster-formation");

            try (Node joiner = builder()
                    .seeds(member.self().node().address(), current.self().node().address())
                    .start()) {
                assertThat(joiner.membership().members()).hasSize(2);
            }
        }
    }

    @Test
    void the_handshake_of_an_old_node_is_refused_through_a_setting() {
        assertThat(sendHello(OLD_VERSION).settings().values().get("muster.downing.strategy"))
                .contains("refuses this version");
    }

    @Test
    void the_handshake_of_the_oldest_nodes_is_refused_through_the_cluster_name() {
        assertThat(sendHello(1).clusterName()).contains("refuses this version");
    }

    @Test
    void an_actor_system_of_an_old_release_cannot_join_without_a_handshake() {
        Config config = system().settings().config();
        Config old = config.withoutPath("pekko.cluster.configuration-compatibility-check.checkers.muster-wire-format");
        WireFormatCheck check = new WireFormatCheck();

        assertThat(check.check(old, config)).isInstanceOf(Invalid.class);
        assertThat(check.check(config, config)).isEqualTo(Valid.getInstance());
        assertThat(check.check(old.withoutPath("muster"), config)).isEqualTo(Valid.getInstance());
    }

    private static Node.Builder builder() {
        return Node.named("guarded").host("127.0.0.1").port(0);
    }

    private ActorSystem system() {
        return member.system().classicSystem();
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
}
