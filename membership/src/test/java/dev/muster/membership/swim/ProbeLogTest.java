package dev.muster.membership.swim;

import static org.assertj.core.api.Assertions.assertThat;

import dev.muster.membership.NodeId;
import java.util.Optional;
import org.junit.jupiter.api.Test;

class ProbeLogTest {
    private static final NodeId PEER = new NodeId("peer", 1, 1);
    private static final SwimMessage PING = new SwimMessage.Ping(1, PEER);

    private final ProbeLog log = new ProbeLog();

    @Test
    void records_nothing_before_it_is_read() {
        log.onSent(0, PEER, PING);

        assertThat(log.read(1)).isEmpty();
    }

    @Test
    void records_the_probes_that_are_sent_and_the_acks_that_are_received() {
        SwimMessage ack = new SwimMessage.Ack(1, PEER, Optional.empty(), 0);
        log.read(0);

        log.onSent(1, PEER, PING);
        log.onReceived(2, PEER, PING);
        log.onSent(3, PEER, ack);
        log.onSent(4, PEER, new SwimMessage.IndirectPing(1, PEER));
        log.onReceived(5, PEER, ack);

        assertThat(log.read(6))
                .containsExactly(
                        new ProbeLog.Entry(1, ProbeLog.Kind.PING, PEER),
                        new ProbeLog.Entry(2, ProbeLog.Kind.INDIRECT_PING, PEER),
                        new ProbeLog.Entry(3, ProbeLog.Kind.ACK, PEER));
    }

    @Test
    void keeps_only_the_latest_entries() {
        log.read(0);

        for (int sent = 0; sent < 1000; sent++) {
            log.onSent(sent, PEER, PING);
        }

        assertThat(log.read(1000))
                .hasSize(ProbeLog.MAX_ENTRIES)
                .last()
                .extracting(ProbeLog.Entry::number)
                .isEqualTo(1000L);
    }

    @Test
    void stops_recording_when_nobody_reads() {
        log.read(0);

        log.onSent(ProbeLog.RECORDING_NANOS, PEER, PING);
        log.onSent(ProbeLog.RECORDING_NANOS + 1, PEER, PING);
        log.read(ProbeLog.RECORDING_NANOS + 2);
        log.onSent(ProbeLog.RECORDING_NANOS + 3, PEER, PING);

        assertThat(log.read(ProbeLog.RECORDING_NANOS + 4))
                .extracting(ProbeLog.Entry::number)
                .containsExactly(2L);
    }
}
