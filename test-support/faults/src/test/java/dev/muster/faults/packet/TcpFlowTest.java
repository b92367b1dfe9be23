package dev.muster.faults.packet;

import static dev.muster.faults.packet.PacketFixtures.ACK;
import static dev.muster.faults.packet.PacketFixtures.A_TO_B;
import static dev.muster.faults.packet.PacketFixtures.B_TO_A;
import static dev.muster.faults.packet.PacketFixtures.FIN;
import static dev.muster.faults.packet.PacketFixtures.SYN;
import static dev.muster.faults.packet.PacketFixtures.tcp;
import static org.assertj.core.api.Assertions.assertThat;

import dev.muster.faults.link.LinkFaults;
import dev.muster.faults.link.LinkState;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("extended")
class TcpFlowTest {
    private static final int RST = 4;

    private static PacketSwitch openedConnection() {
        PacketSwitch packets = PacketFixtures.open(1);
        packets.receive(0, "a", tcp('a', 'b', 100, 0, SYN, 0));
        packets.receive(0, "b", tcp('b', 'a', 500, 101, SYN | ACK, 0));
        packets.receive(0, "a", tcp('a', 'b', 101, 501, ACK, 0));
        return packets;
    }

    private static List<TcpSegment> segments(List<PacketDelivery> arriving) {
        return arriving.stream()
                .map(delivery -> TcpSegment.parse(delivery.packet()).orElseThrow())
                .toList();
    }

    private static TcpSegment reset(char from, char to, int sequence, int acknowledgement) {
        return new TcpSegment(end(from), end(to), sequence, acknowledgement, RST | ACK, 0);
    }

    private static long end(char node) {
        return TcpSegment.endpoint(PacketFixtures.address(node), node);
    }

    @Test
    void both_ends_of_an_idle_connection_get_a_reset_with_the_expected_sequence_number() {
        PacketSwitch packets = openedConnection();

        List<PacketDelivery> arriving = packets.reset("a", "b");

        assertThat(segments(arriving)).containsExactly(reset('b', 'a', 501, 101), reset('a', 'b', 101, 501));
        assertThat(arriving).extracting(PacketDelivery::to).containsExactly("a", "b");
    }

    @Test
    void a_fin_counts_as_one_byte() {
        PacketSwitch packets = openedConnection();
        packets.receive(0, "a", tcp('a', 'b', 101, 501, FIN | ACK, 0));

        assertThat(segments(packets.reset("a", "b"))).contains(reset('a', 'b', 102, 501));
    }

    @Test
    void the_segment_checksum_matches_other_implementations() {
        byte[] segment = tcp('a', 'b', 1, 2, ACK, 3);

        assertThat((segment[36] & 0xFF) << 8 | (segment[37] & 0xFF)).isEqualTo(0x2224);
    }

    @Test
    void a_reset_has_the_right_checksums() {
        for (PacketDelivery delivery : openedConnection().reset("b", "a")) {
            byte[] bytes = PacketFixtures.bytes(delivery.packet());

            assertThat(InternetChecksum.compute(bytes, 0, 20)).isZero();
            assertThat(InternetChecksum.computeTcp(bytes, 20, bytes.length)).isZero();
        }
    }

    @Test
    void an_end_with_unacknowledged_data_gets_a_reset_for_both_possible_numbers() {
        PacketSwitch packets = openedConnection();
        packets.receive(0, "a", tcp('a', 'b', 101, 501, ACK, 50));

        assertThat(segments(packets.reset("a", "b")))
                .containsExactly(reset('b', 'a', 501, 151), reset('a', 'b', 101, 501), reset('a', 'b', 151, 501));
    }

    @Test
    void a_segment_sent_after_a_reset_is_dropped_and_answered_with_an_exact_reset() {
        PacketSwitch packets = openedConnection();
        packets.reset("a", "b");

        List<PacketDelivery> arriving = packets.receive(0, "b", tcp('b', 'a', 501, 120, ACK, 7));

        assertThat(segments(arriving)).containsExactly(reset('a', 'b', 120, 508));
        assertThat(packets.stats(B_TO_A).dropped(PacketDropReason.RESET)).isEqualTo(1);
    }

    @Test
    void a_reset_that_an_end_sends_itself_is_not_answered() {
        PacketSwitch packets = openedConnection();
        packets.reset("a", "b");

        assertThat(packets.receive(0, "b", tcp('b', 'a', 501, 0, RST, 0))).isEmpty();
    }

    @Test
    void a_new_connection_between_the_same_ports_is_not_reset() {
        PacketSwitch packets = openedConnection();
        packets.reset("a", "b");

        assertThat(packets.receive(0, "a", tcp('a', 'b', 20, 0, SYN, 0))).hasSize(1);
        assertThat(packets.receive(0, "b", tcp('b', 'a', 70, 21, SYN | ACK, 0)))
                .extracting(PacketDelivery::to)
                .containsExactly("a");
        assertThat(segments(packets.reset("a", "b"))).contains(reset('b', 'a', 71, 21));
    }

    @Test
    void connections_to_other_nodes_are_not_reset() {
        PacketSwitch packets = openedConnection();

        assertThat(packets.reset("a", "c")).isEmpty();
        assertThat(packets.receive(0, "a", tcp('a', 'b', 101, 501, ACK, 5))).hasSize(1);
    }

    @Test
    void resets_pass_a_cut() {
        PacketSwitch packets = openedConnection();
        packets.setState(A_TO_B, LinkState.CLEAR.cut());
        packets.setState(B_TO_A, LinkState.CLEAR.cut());

        assertThat(packets.reset("a", "b")).hasSize(2);
    }

    @Test
    void sequence_numbers_may_overflow() {
        PacketSwitch packets = PacketFixtures.open(1);
        packets.receive(0, "a", tcp('a', 'b', -5, 1, ACK, 10));
        packets.receive(0, "b", tcp('b', 'a', 1, 5, ACK, 0));

        assertThat(segments(packets.reset("a", "b"))).containsExactly(reset('b', 'a', 1, 5), reset('a', 'b', 5, 1));
    }

    @Test
    void a_rejecting_link_refuses_a_new_connection() {
        PacketSwitch packets = PacketFixtures.open(1);
        packets.setState(B_TO_A, new LinkState(LinkState.Passage.REJECT, LinkFaults.NONE));

        List<PacketDelivery> arriving = packets.receive(0, "b", tcp('b', 'a', 500, 0, SYN, 0));

        assertThat(segments(arriving)).containsExactly(reset('a', 'b', 0, 501));
        assertThat(packets.stats(B_TO_A).dropped(PacketDropReason.REJECTED)).isEqualTo(1);
    }

    @Test
    void a_rejecting_link_resets_an_existing_connection() {
        PacketSwitch packets = openedConnection();
        packets.setState(B_TO_A, new LinkState(LinkState.Passage.REJECT, LinkFaults.NONE));

        List<PacketDelivery> arriving = packets.receive(0, "b", tcp('b', 'a', 501, 101, ACK, 7));

        assertThat(segments(arriving)).containsExactly(reset('a', 'b', 101, 508));
    }

    @Test
    void the_least_recently_used_connection_is_evicted() {
        TcpFlowTable flows = new TcpFlowTable();
        for (int port = 0; port <= TcpFlowTable.CAPACITY; port++) {
            flows.trackAndCheckReset(
                    new TcpSegment(TcpSegment.endpoint(PacketFixtures.address('a'), port), end('b'), 1, 1, ACK, 0));
        }

        assertThat(flows.resetAllBetween(PacketFixtures.address('a'), PacketFixtures.address('b')))
                .hasSize(2 * TcpFlowTable.CAPACITY);
    }

    @Test
    void a_silenced_connection_delivers_nothing_and_gets_no_reset() {
        PacketSwitch packets = openedConnection();

        assertThat(packets.silence(A_TO_B, port -> port == 'a')).isEqualTo(1);

        assertThat(packets.receive(0, "a", tcp('a', 'b', 101, 501, ACK, 5))).isEmpty();
        assertThat(packets.receive(0, "b", tcp('b', 'a', 501, 101, RST, 0))).isEmpty();
        assertThat(packets.stats(B_TO_A).dropped(PacketDropReason.SILENCED)).isEqualTo(1);
    }

    @Test
    void silencing_spares_other_ports_and_connections_opened_in_the_other_direction() {
        PacketSwitch packets = openedConnection();

        assertThat(packets.silence(A_TO_B, port -> port != 'a')).isZero();
        assertThat(packets.silence(B_TO_A, port -> true)).isZero();

        assertThat(packets.receive(0, "a", tcp('a', 'b', 101, 501, ACK, 5))).hasSize(1);
    }

    @Test
    void a_new_connection_between_the_same_ports_is_not_silenced() {
        PacketSwitch packets = openedConnection();
        packets.silence(A_TO_B, port -> true);

        assertThat(packets.receive(0, "a", tcp('a', 'b', 20, 0, SYN, 0))).hasSize(1);
    }
}
