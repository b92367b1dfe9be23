package dev.muster.membership.connection;

import static org.assertj.core.api.Assertions.assertThat;

import dev.muster.membership.swim.PlainNodes;
import java.util.List;
import java.util.stream.Collectors;
import org.apache.pekko.actor.ActorSystem;
import org.apache.pekko.cluster.Cluster;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("real-time")
class ReconnectMailboxTest {
    private static final String SETTINGS = PlainNodes.ADOPTED
            + "pekko.remote.artery.advanced { outbound-restart-backoff = 50ms, outbound-max-restarts = 1000000 }\n"
            + ReconnectMailbox.SETTINGS.entrySet().stream()
                    .map(setting -> setting + "\n")
                    .collect(Collectors.joining());

    @Test
    void attempts_to_a_dead_member_are_delayed_and_its_successor_still_joins() throws Exception {
        try (PlainNodes nodes = new PlainNodes()) {
            List<ActorSystem> cluster = nodes.startCluster(2, SETTINGS);
            ActorSystem survivor = cluster.get(0);
            int port = PlainNodes.nodeOf(cluster.get(1)).port();
            assertThat(delayedAttempts(survivor)).isZero();

            PlainNodes.kill(cluster.get(1));
            nodes.await(() -> delayedAttempts(survivor) > 3);
            ActorSystem successor = nodes.start(SETTINGS + "pekko.remote.artery.canonical.port = " + port);
            Cluster.get(successor).join(Cluster.get(survivor).selfAddress());

            nodes.await(() -> PlainNodes.members(successor).size() == 2);
        }
    }

    private static long delayedAttempts(ActorSystem system) {
        return ConnectionMonitor.of(system).counters().getOrDefault("reconnects-delayed", 0L);
    }
}
