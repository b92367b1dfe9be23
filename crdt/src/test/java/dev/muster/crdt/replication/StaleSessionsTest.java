package dev.muster.crdt.replication;

import static dev.muster.crdt.replication.SimulatedCluster.MILLI;
import static org.assertj.core.api.Assertions.assertThat;

import dev.muster.crdt.CrdtSettings;
import dev.muster.crdt.Presence;
import dev.muster.crdt.causal.Key;
import dev.muster.faults.Delay;
import dev.muster.faults.link.LinkFaults;
import dev.muster.membership.NodeId;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.TreeMap;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Checks that the presence sessions of removed node incarnations are never shown. */
class StaleSessionsTest {
    private static final int RESTARTS = 1000;
    private static final Key ROOM = new Key("room", Key.Type.PRESENCE);

    /** A longer flush interval needs fewer ticks and keeps the same order of events. */
    private static final CrdtSettings SETTINGS = CrdtSettings.lan().withFlushInterval(Duration.ofMillis(100));

    private final SimulatedCluster cluster = new SimulatedCluster(1, SETTINGS, 3);
    private final Map<NodeId, Presence.Session> last = new TreeMap<>();

    @Test
    @Tag("slow")
    void no_node_shows_a_session_of_a_removed_incarnation_across_1000_restarts() {
        cluster.faults(LinkFaults.quiet().withLoss(0.1).withDelay(Delay.between(MILLI, 50 * MILLI)));
        cluster.network().setCheckAfterEachEvent(() -> cluster.all().forEach(StaleSessionsTest::requireNoGhost));
        SplittableRandom random = new SplittableRandom(1);
        for (int restart = 0; restart < RESTARTS; restart++) {
            int number = random.nextInt(3);
            cluster.all().forEach(this::join);
            cluster.runFor(random.nextInt(100) * MILLI);
            cluster.crash(number);
            // Some nodes restart before all members have seen the removal of their previous incarnation.
            cluster.runFor(random.nextInt(2000) * MILLI);
            cluster.start(number);
        }

        cluster.all().forEach(this::join);
        cluster.runFor(10_000 * MILLI);
        List<Presence.Entry> present = room(cluster.node(0)).list();
        assertThat(present).hasSize(3).allMatch(entry -> isAlive(entry.node()));
        for (SimulatedCluster.Node node : cluster.all()) {
            assertThat(room(node).list()).isEqualTo(present);
            assertThat(node.store.shard(ROOM.shard()).key(ROOM).contents())
                    .as("sessions kept, shown or not")
                    .isEqualTo(3);
        }
    }

    /** Joins the room and closes the node's previous session, so that each incarnation has one session. */
    private void join(SimulatedCluster.Node node) {
        Presence.Session before = last.put(node.id, room(node).join(node.id.address(), Map.of()));
        if (before != null) {
            before.close();
        }
    }

    private boolean isAlive(NodeId node) {
        return cluster.all().stream().anyMatch(living -> living.id.equals(node));
    }

    private static Presence room(SimulatedCluster.Node node) {
        return node.topics.topic(ROOM.name());
    }

    private static void requireNoGhost(SimulatedCluster.Node node) {
        room(node).list().forEach(entry -> {
            if (node.topics.hasDeparted(entry.node())) {
                throw new AssertionError(node.id + " shows a session of " + entry.node() + ", which is removed");
            }
        });
    }
}
