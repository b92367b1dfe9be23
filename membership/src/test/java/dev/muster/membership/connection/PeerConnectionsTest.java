package dev.muster.membership.connection;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.List;
import java.util.stream.IntStream;
import org.apache.pekko.actor.Address;
import org.apache.pekko.remote.UniqueAddress;
import org.junit.jupiter.api.Test;

class PeerConnectionsTest {
    private final PeerConnections peer = new PeerConnections(
            new UniqueAddress(new Address("pekko", "red", "127.0.0.1", 7_001), 1), Duration.ofSeconds(3));

    @Test
    void a_silent_peer_gets_two_requests_and_then_one_per_second_until_it_is_heard() {
        assertThat(ticksWithRequest(13)).containsExactly(1, 2, 4, 8, 12);

        peer.onHeard();

        assertThat(ticksWithRequest(3)).containsExactly(1, 2);
    }

    private List<Integer> ticksWithRequest(int ticks) {
        return IntStream.rangeClosed(1, ticks)
                .filter(tick -> peer.mayRequest())
                .boxed()
                .toList();
    }
}
