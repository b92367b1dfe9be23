package dev.muster.membership.swim;

import static org.assertj.core.api.Assertions.assertThat;

import dev.muster.membership.NodeId;
import dev.muster.membership.PeerHealth.Liveness;
import dev.muster.membership.swim.Message.Packet;
import dev.muster.membership.wire.ControlFrame;
import dev.muster.membership.wire.ControlTransport;
import java.time.Duration;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import org.apache.pekko.actor.Address;
import org.apache.pekko.actor.ExtendedActorSystem;
import org.apache.pekko.actor.testkit.typed.javadsl.ActorTestKit;
import org.apache.pekko.actor.testkit.typed.javadsl.ManualTime;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.cluster.ClusterEvent.MemberRemoved;
import org.apache.pekko.cluster.ClusterEvent.MemberUp;
import org.apache.pekko.cluster.Member;
import org.apache.pekko.cluster.MemberStatus;
import org.apache.pekko.cluster.UniqueAddress;
import org.apache.pekko.util.Version;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import scala.collection.immutable.Set$;

class SwimActorTest {
    private static final ActorTestKit KIT = ActorTestKit.create(ManualTime.config());
    private static final ManualTime TIME = ManualTime.get(KIT.system());
    private static final NodeId SELF = new NodeId("127.0.0.1", 7_000, 1);
    private static final NodeId PEER = new NodeId("127.0.0.1", 7_001, 2);
    private static final NodeId OTHER = new NodeId("127.0.0.1", 7_002, 3);
    private static final Duration PERIOD = SwimSettings.lan().probe().interval();

    private final AtomicLong nowNanos = new AtomicLong(1);
    private final SwimView view = new SwimView();
    private final PacketCodec codec = new PacketCodec("red");
    private final BlockingQueue<Output> heard = new LinkedBlockingQueue<>();
    private final Swim swim = new Swim(SELF, 1_000, SwimSettings.lan(), new SplittableRandom(7), nowNanos.get());
    private final Duration untilFirstTick = Duration.ofNanos(swim.nextTickNanos() - nowNanos.get());
    private final ActorRef<SwimActor.Command> actor = KIT.spawn(SwimActor.create(new SwimActor.Setup(
            swim,
            PERIOD.toNanos(),
            codec,
            new ControlTransport((ExtendedActorSystem) KIT.system().classicSystem(), "nobody"),
            view,
            nowNanos::get,
            () -> {})));

    @AfterAll
    static void stop() {
        KIT.shutdownTestKit();
    }

    @AfterEach
    void stopActor() {
        KIT.stop(actor);
    }

    @Test
    void a_listener_is_told_the_present_first_then_each_change_whatever_another_one_throws() throws Exception {
        actor.tell(new SwimActor.Listen(output -> {
            throw new IllegalStateException("a listener's own fault");
        }));
        actor.tell(new SwimActor.Listen(heard::add));

        assertThat(nextChange()).isEqualTo(Fact.alive(SELF, 1_000));

        actor.tell(new SwimActor.Received(frameFromPeer()));

        assertThat(nextChange().node()).isEqualTo(PEER);
    }

    @Test
    void what_a_frame_says_is_seen_by_other_threads_and_gone_when_the_actor_stops() throws Exception {
        actor.tell(new SwimActor.Listen(heard::add));
        nextChange();
        nowNanos.addAndGet(PERIOD.toNanos() / 8);

        actor.tell(new SwimActor.Received(frameFromPeer()));

        assertThat(nextChange().status()).isEqualTo(Status.ALIVE);
        awaitMailRead();
        assertThat(view.at(PEER.contactPoint()))
                .map(standing -> standing.fact().node())
                .contains(PEER);
        assertThat(view.health().find(PEER)).map(peer -> peer.liveness()).contains(Liveness.ALIVE);

        KIT.stop(actor);

        assertThat(view.at(PEER.contactPoint())).isEmpty();
        assertThat(view.health().peers()).isEmpty();
    }

    @Test
    void a_tick_that_comes_late_waits_until_what_came_meanwhile_was_read() throws Exception {
        actor.tell(new SwimActor.Listen(heard::add));
        nextChange();
        nowNanos.addAndGet(PERIOD.multipliedBy(4).toNanos());

        TIME.timePasses(untilFirstTick.plusMillis(1));
        awaitMailRead();

        assertThat(view.counts()).isEmpty();

        TIME.timePasses(Duration.ofMillis(25));
        awaitMailRead();

        assertThat(view.counts()).containsEntry("ticks-late", 1L).containsEntry("stalls", 1L);
    }

    @Test
    void a_member_that_was_cleared_stays_so_until_the_cluster_of_this_node_has_removed_it() throws Exception {
        view.cleared(PEER);
        actor.tell(new SwimActor.Received(frameFromPeer()));
        actor.tell(new SwimActor.Received(
                frame(OTHER, Fact.alive(OTHER, 2_000), Fact.alive(PEER, 2_000).ended(Status.REMOVED))));
        awaitMailRead();

        assertThat(view.at(PEER.contactPoint())).isEmpty();
        assertThat(view.isCleared(PEER)).isTrue();

        actor.tell(new SwimActor.Followed(removalOfPeer()));
        awaitMailRead();

        assertThat(view.isCleared(PEER)).isFalse();
    }

    @Test
    @Tag("slow")
    void a_member_is_isolated_when_another_is_silent_and_not_when_somebody_is_who_never_joined() throws Exception {
        actor.tell(new SwimActor.Followed(new MemberUp(member(SELF, MemberStatus.up()))));
        actor.tell(new SwimActor.Received(frameFromPeer()));
        awaitMailRead();
        passInSilence(Duration.ofSeconds(15));

        assertThat(view.isIsolated()).isFalse();

        actor.tell(new SwimActor.Followed(new MemberUp(member(PEER, MemberStatus.up()))));
        awaitMailRead();

        assertThat(view.isIsolated()).isTrue();
    }

    private void passInSilence(Duration time) throws InterruptedException {
        Duration step = PERIOD.dividedBy(4);
        for (long passed = 0; passed < time.toNanos(); passed += step.toNanos()) {
            nowNanos.addAndGet(step.toNanos());
            TIME.timePasses(step);
            awaitMailRead();
        }
    }

    private static MemberRemoved removalOfPeer() {
        return new MemberRemoved(member(PEER, MemberStatus.removed()), MemberStatus.down());
    }

    private static Member member(NodeId node, MemberStatus status) {
        UniqueAddress address = new UniqueAddress(new Address("pekko", "red", node.host(), node.port()), node.uid());
        return new Member(address, 1, status, Set$.MODULE$.empty(), Version.Zero());
    }

    private ControlFrame frameFromPeer() {
        return frame(PEER, Fact.alive(PEER, 2_000));
    }

    private ControlFrame frame(NodeId from, Fact... facts) {
        return ControlFrame.of(codec.encode(new Packet(from, 0, new Message.Ping(9, SELF), List.of(facts))));
    }

    /** A fresh listener is told the present when all that was told before has been done. */
    private void awaitMailRead() throws InterruptedException {
        BlockingQueue<Output> present = new LinkedBlockingQueue<>();
        actor.tell(new SwimActor.Listen(present::add));
        assertThat(present.poll(2, TimeUnit.MINUTES)).isNotNull();
    }

    private Fact nextChange() throws InterruptedException {
        Output output = heard.poll(2, TimeUnit.MINUTES);
        assertThat(output).isInstanceOf(Output.Changed.class);
        return ((Output.Changed) output).after();
    }
}
