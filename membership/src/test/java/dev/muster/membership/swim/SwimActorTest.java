package dev.muster.membership.swim;

import static org.assertj.core.api.Assertions.assertThat;

import dev.muster.membership.NodeId;
import dev.muster.membership.PeerHealth.Liveness;
import dev.muster.membership.swim.SwimMessage.Packet;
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

@Tag("real-time")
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
    private final BlockingQueue<SwimOutput> heard = new LinkedBlockingQueue<>();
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
    void a_listener_gets_the_current_state_and_then_changes_even_if_another_throws() throws Exception {
        actor.tell(new SwimActor.AddListener(output -> {
            throw new IllegalStateException("a listener's own fault");
        }));
        actor.tell(new SwimActor.AddListener(heard::add));

        assertThat(nextChange()).isEqualTo(MemberState.alive(SELF, 1_000));

        actor.tell(new SwimActor.FrameReceived(frameFromPeer()));

        assertThat(nextChange().node()).isEqualTo(PEER);
    }

    @Test
    void received_state_is_visible_in_the_view_until_the_actor_stops() throws Exception {
        actor.tell(new SwimActor.AddListener(heard::add));
        nextChange();
        nowNanos.addAndGet(PERIOD.toNanos() / 8);

        actor.tell(new SwimActor.FrameReceived(frameFromPeer()));

        assertThat(nextChange().status()).isEqualTo(Status.ALIVE);
        awaitMailRead();
        assertThat(view.findByAddress(PEER.contactPoint()))
                .map(peerState -> peerState.memberState().node())
                .contains(PEER);
        assertThat(view.health().find(PEER)).map(peer -> peer.liveness()).contains(Liveness.ALIVE);

        KIT.stop(actor);

        assertThat(view.findByAddress(PEER.contactPoint())).isEmpty();
        assertThat(view.health().peers()).isEmpty();
    }

    @Test
    void a_late_tick_waits_until_pending_frames_are_handled() throws Exception {
        actor.tell(new SwimActor.AddListener(heard::add));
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
    void a_downed_member_stays_marked_until_the_local_cluster_removes_it() throws Exception {
        view.markDowned(PEER);
        actor.tell(new SwimActor.FrameReceived(frameFromPeer()));
        actor.tell(new SwimActor.FrameReceived(frame(
                OTHER,
                MemberState.alive(OTHER, 2_000),
                MemberState.alive(PEER, 2_000).withFinalStatus(Status.REMOVED))));
        awaitMailRead();

        assertThat(view.findByAddress(PEER.contactPoint())).isEmpty();
        assertThat(view.isDowned(PEER)).isTrue();

        actor.tell(new SwimActor.ClusterEventReceived(removalOfPeer()));
        awaitMailRead();

        assertThat(view.isDowned(PEER)).isFalse();
    }

    @Test
    @Tag("slow")
    void only_silent_cluster_members_cause_isolation_not_nodes_that_never_joined() throws Exception {
        actor.tell(new SwimActor.ClusterEventReceived(new MemberUp(member(SELF, MemberStatus.up()))));
        actor.tell(new SwimActor.FrameReceived(frameFromPeer()));
        awaitMailRead();
        passInSilence(Duration.ofSeconds(15));

        assertThat(view.isIsolated()).isFalse();

        actor.tell(new SwimActor.ClusterEventReceived(new MemberUp(member(PEER, MemberStatus.up()))));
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
        return frame(PEER, MemberState.alive(PEER, 2_000));
    }

    private ControlFrame frame(NodeId from, MemberState... facts) {
        return ControlFrame.of(codec.encode(new Packet(from, 0, new SwimMessage.Ping(9, SELF), List.of(facts))));
    }

    /**
     * Waits until the actor has processed all earlier messages, by adding a listener and waiting for its initial state.
     */
    private void awaitMailRead() throws InterruptedException {
        BlockingQueue<SwimOutput> present = new LinkedBlockingQueue<>();
        actor.tell(new SwimActor.AddListener(present::add));
        assertThat(present.poll(2, TimeUnit.MINUTES)).isNotNull();
    }

    private MemberState nextChange() throws InterruptedException {
        SwimOutput output = heard.poll(2, TimeUnit.MINUTES);
        assertThat(output).isInstanceOf(SwimOutput.MemberChanged.class);
        return ((SwimOutput.MemberChanged) output).after();
    }
}
