package dev.muster.membership.wire;

import static org.assertj.core.api.Assertions.assertThat;

import dev.muster.membership.NodeId;
import dev.muster.membership.wire.DatagramLane.Mode;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.TreeMap;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests a node that sends a request twice per second, and one that answers each at once. */
class DatagramLaneTest {
    private static final long MILLIS = 1_000_000;

    private final TreeMap<Long, List<Runnable>> inFlight = new TreeMap<>();
    private final End asker = new End(new NodeId("a", 1, 1));
    private final End answerer = new End(new NodeId("b", 1, 2));
    private long nowMillis;
    private long latencyMillis = 10;

    private final class End implements DatagramLane.Paths {
        final NodeId id;
        final DatagramLane lane;
        final List<byte[]> frames = new ArrayList<>();
        final List<byte[]> datagrams = new ArrayList<>();
        int arteryPackets;
        boolean losesSentDatagrams;
        boolean losesArteryPackets;

        End(NodeId id) {
            this.id = id;
            this.lane = new DatagramLane(id, new byte[LanePacket.KEY_BYTES], 3_000 * MILLIS, this);
        }

        @Override
        public void sendDatagram(NodeId to, byte[] key, byte[] packet) {
            datagrams.add(packet);
            if (!losesSentDatagrams) {
                transmit(to, packet, true);
            }
        }

        @Override
        public void sendOverArtery(NodeId to, byte[] packet) {
            arteryPackets++;
            if (!losesArteryPackets) {
                transmit(to, packet, false);
            }
        }

        void receive(byte[] packet, boolean isDatagram) {
            lane.receive(nowMillis * MILLIS, LanePacket.decode(packet), isDatagram)
                    .ifPresent(frame -> {
                        frames.add(frame);
                        if (this == answerer) {
                            lane.send(nowMillis * MILLIS, asker.id, new byte[1], Mode.ONE_WAY);
                        }
                    });
        }
    }

    @BeforeEach
    void exchangeKeysAndProofs() {
        asker.lane.setMembers(List.of(answerer.id));
        answerer.lane.setMembers(List.of(asker.id));
        ask(3);
        resetCounts();
    }

    @Test
    void working_datagrams_need_neither_copies_nor_acknowledgments() {
        ask(10);

        assertThat(asker.frames).hasSize(10);
        assertThat(asker.datagrams.size() + answerer.datagrams.size()).isEqualTo(20);
        assertThat(asker.arteryPackets + answerer.arteryPackets).isZero();
    }

    @ParameterizedTest
    @CsvSource({"true, true", "true, false", "false, true"})
    void each_request_is_answered_once_and_before_the_next_when_datagrams_stop(boolean outbound, boolean inbound) {
        asker.losesSentDatagrams = outbound;
        answerer.losesSentDatagrams = inbound;

        for (int count = 1; count <= 10; count++) {
            ask(1);
            assertThat(asker.frames).hasSize(count);
        }

        assertThat(asker.arteryPackets).isLessThanOrEqualTo(outbound ? 10 : 2);
        assertThat(answerer.arteryPackets).isLessThanOrEqualTo(inbound ? 10 : 2);
    }

    @Test
    void answers_return_to_artery_although_the_requests_already_use_it() {
        asker.losesSentDatagrams = true;
        ask(5);
        answerer.losesSentDatagrams = true;

        ask(2);

        assertThat(asker.frames).hasSize(7);
    }

    @Test
    void copies_end_when_datagrams_work_again() {
        asker.losesSentDatagrams = answerer.losesSentDatagrams = true;
        ask(5);
        asker.losesSentDatagrams = answerer.losesSentDatagrams = false;
        ask(2);
        resetCounts();

        ask(5);

        assertThat(asker.arteryPackets + answerer.arteryPackets).isZero();
    }

    @Test
    void copies_end_while_the_link_stays_slow() {
        latencyMillis = 1_000;
        ask(10);
        resetCounts();

        ask(20);

        assertThat(asker.arteryPackets + answerer.arteryPackets).isZero();
    }

    @ParameterizedTest
    @CsvSource({"5000, 5, 0", "60000, 0, 1"})
    void a_large_frame_is_split_or_sent_over_artery(int length, int datagrams, int arteryPackets) {
        byte[] frame = new byte[length];
        new SplittableRandom(1).nextBytes(frame);

        asker.lane.send(nowMillis * MILLIS, answerer.id, frame, Mode.REQUEST);
        run(500);

        assertThat(answerer.frames).containsExactly(frame);
        assertThat(asker.datagrams).hasSize(datagrams).allMatch(it -> it.length <= DatagramLane.MAX_PACKET_BYTES);
        assertThat(asker.arteryPackets).isEqualTo(arteryPackets);
    }

    @Test
    void a_replayed_datagram_is_neither_delivered_nor_answered() {
        ask(100);
        List<byte[]> recorded = List.copyOf(asker.datagrams);
        resetCounts();

        recorded.forEach(packet -> answerer.receive(packet, true));
        run(500);

        assertThat(answerer.frames).isEmpty();
        assertThat(answerer.datagrams.size() + answerer.arteryPackets).isZero();
    }

    @Test
    void a_key_that_was_lost_with_its_packet_is_sent_again() {
        for (End end : List.of(asker, answerer)) {
            end.lane.setMembers(List.of());
        }
        asker.lane.setMembers(List.of(answerer.id));
        answerer.lane.setMembers(List.of(asker.id));
        answerer.lane.send(nowMillis * MILLIS, asker.id, new byte[1], Mode.ONE_WAY);
        run(50);
        asker.losesArteryPackets = true;
        ask(1);
        asker.losesArteryPackets = false;

        ask(4);
        resetCounts();
        ask(4);

        assertThat(asker.frames).hasSize(4);
        assertThat(asker.arteryPackets + answerer.arteryPackets).isZero();
    }

    @Test
    void a_node_that_is_no_member_gets_no_answer() {
        answerer.lane.setMembers(List.of());

        ask(3);

        assertThat(answerer.frames).isEmpty();
        assertThat(answerer.datagrams.size() + answerer.arteryPackets).isZero();
    }

    private void transmit(NodeId to, byte[] packet, boolean isDatagram) {
        inFlight.computeIfAbsent(nowMillis + latencyMillis, due -> new ArrayList<>())
                .add(() -> (to.equals(asker.id) ? asker : answerer).receive(packet, isDatagram));
    }

    private void ask(int times) {
        for (int time = 0; time < times; time++) {
            asker.lane.send(nowMillis * MILLIS, answerer.id, new byte[1], Mode.REQUEST);
            run(500);
        }
    }

    private void run(long millis) {
        for (long step = 0; step < millis; step++) {
            nowMillis++;
            inFlight.getOrDefault(nowMillis, List.of()).forEach(Runnable::run);
            if (nowMillis % 100 == 0) {
                asker.lane.tick(nowMillis * MILLIS);
                answerer.lane.tick(nowMillis * MILLIS);
            }
        }
    }

    private void resetCounts() {
        for (End end : List.of(asker, answerer)) {
            end.frames.clear();
            end.datagrams.clear();
            end.arteryPackets = 0;
        }
    }
}
