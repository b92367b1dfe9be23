package dev.muster.membership.swim;

import static org.assertj.core.api.Assertions.assertThat;

import dev.muster.membership.PeerHealth.Liveness;
import dev.muster.membership.SwimMetrics;
import dev.muster.membership.resolver.HeldUp;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.apache.pekko.actor.ActorRef;
import org.apache.pekko.actor.ActorSelection;
import org.apache.pekko.actor.ActorSelectionMessage;
import org.apache.pekko.actor.ActorSystem;
import org.apache.pekko.actor.Dropped;
import org.apache.pekko.actor.Props;
import org.apache.pekko.actor.UntypedAbstractActor;
import org.apache.pekko.cluster.Cluster;
import org.apache.pekko.testkit.javadsl.TestKit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Checks that user traffic and blocked user threads do not delay failure detection. */
@Tag("real-time")
class ControlStreamTest {
    private static final String SETTINGS = PlainNodes.ADOPTED + """
            pekko.actor.serializers.held-up = "dev.muster.membership.resolver.HeldUp$Serializer"
            pekko.actor.serialization-bindings { "dev.muster.membership.resolver.HeldUp" = held-up }
            pekko.remote.artery.advanced.outbound-message-queue-size = 64
            muster.swim.local.probe { interval = 1s, most-timeout = 900ms }
            muster.swim.local.suspicion.least = 2s
            pekko.actor.default-dispatcher.fork-join-executor { parallelism-min = 2, parallelism-max = 2 }
            """;
    /** More probes than it takes to suspect a node and mark it unreachable with these settings. */
    private static final int PROBES = 4;

    private static final int BURST = 100;
    private static final Object LAST = "last";

    private final PlainNodes nodes = new PlainNodes();

    @AfterEach
    void stopNodes() {
        nodes.close();
    }

    @Test
    @Tag("slow")
    void a_saturated_ordinary_stream_delays_no_frame_and_causes_no_suspicion() {
        List<ActorSystem> cluster = nodes.startCluster(2, SETTINGS);
        ActorSystem sender = cluster.get(0);
        ActorSystem receiver = cluster.get(1);
        TestKit slow = new TestKit(receiver);
        TestKit dropped = new TestKit(sender);
        sender.getEventStream().subscribe(dropped.getRef(), Dropped.class);
        ActorSelection user = sender.actorSelection(
                slow.getRef().path().toStringWithAddress(Cluster.get(receiver).selfAddress()));
        HeldUp message = HeldUp.untilReleased();
        try {
            nodes.await(() -> droppedOf(BURST, user, message, dropped) == BURST);
            long before = answered(sender);
            List<Long> troubles = troubles(cluster);

            nodes.await(() -> droppedOf(BURST, user, message, dropped) > 0 && answered(sender) >= before + PROBES);

            assertThat(droppedOf(BURST, user, message, dropped)).isPositive();
            slow.expectNoMessage(Duration.ofMillis(1));
            assertHealthy(cluster, troubles);
            assertThat(SwimExtension.get(sender).metrics().count("connections-replaced"))
                    .isZero();
        } finally {
            message.readable().countDown();
        }
        slow.expectMsgClass(Duration.ofMinutes(1), HeldUp.class);
    }

    @Test
    @Tag("slow")
    void blocked_user_threads_delay_no_probe_and_cause_no_suspicion() throws Exception {
        List<ActorSystem> cluster = nodes.startCluster(2, SETTINGS);
        CountDownLatch release = new CountDownLatch(1);
        CountDownLatch blocked = new CountDownLatch(4);
        try {
            for (ActorSystem system : cluster) {
                for (int actor = 0; actor < 8; actor++) {
                    system.actorOf(Props.create(Blocking.class, () -> new Blocking(blocked, release)))
                            .tell("block", ActorRef.noSender());
                }
            }
            assertThat(blocked.await(1, TimeUnit.MINUTES)).isTrue();
            List<Long> before = new ArrayList<>();
            cluster.forEach(system -> before.add(answered(system)));
            List<Long> troubles = troubles(cluster);

            nodes.await(() -> answered(cluster.get(0)) >= before.get(0) + PROBES
                    && answered(cluster.get(1)) >= before.get(1) + PROBES);

            assertHealthy(cluster, troubles);
        } finally {
            release.countDown();
        }
    }

    /**
     * Sends {@code messages} copies and returns how many were dropped because the ordinary stream's queue was full.
     * Dropped messages of other senders are not counted.
     */
    private static int droppedOf(int messages, ActorSelection user, HeldUp message, TestKit dropped) {
        for (int sent = 0; sent < messages; sent++) {
            user.tell(message, ActorRef.noSender());
        }
        dropped.getRef().tell(LAST, ActorRef.noSender());
        int count = 0;
        for (Object event = next(dropped); event != LAST; event = next(dropped)) {
            if (((Dropped) event).message() instanceof ActorSelectionMessage selected && selected.msg() == message) {
                count++;
            }
        }
        return count;
    }

    private static Object next(TestKit kit) {
        return kit.receiveOne(Duration.ofMinutes(1));
    }

    /**
     * Returns each node's count of failed probes and suspicions. It may be nonzero if the machine stalled during
     * startup.
     */
    private static List<Long> troubles(List<ActorSystem> cluster) {
        return cluster.stream()
                .map(ControlStreamTest::metrics)
                .map(metrics -> metrics.count("suspicions") + metrics.count("probes-failed"))
                .toList();
    }

    private static void assertHealthy(List<ActorSystem> cluster, List<Long> troublesBefore) {
        assertThat(troubles(cluster))
                .as("%s", cluster.stream().map(ControlStreamTest::metrics).toList())
                .isEqualTo(troublesBefore);
        for (ActorSystem system : cluster) {
            assertThat(PlainNodes.unreachable(system)).isEmpty();
            assertThat(SwimExtension.get(system).health().peers())
                    .extracting("liveness")
                    .containsExactly(Liveness.ALIVE);
        }
    }

    private static SwimMetrics metrics(ActorSystem system) {
        return SwimExtension.get(system).metrics();
    }

    private static long answered(ActorSystem system) {
        return metrics(system).count("probes-answered");
    }

    /** An actor that blocks its dispatcher thread, which is a common mistake in applications. */
    static final class Blocking extends UntypedAbstractActor {
        private final CountDownLatch blocked;
        private final CountDownLatch release;

        Blocking(CountDownLatch blocked, CountDownLatch release) {
            this.blocked = blocked;
            this.release = release;
        }

        @Override
        public void onReceive(Object message) throws InterruptedException {
            blocked.countDown();
            release.await();
        }
    }
}
