package dev.muster.membership.swim;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

/** Tests the clock that suspicion timers use, which advances only while this node receives packets. */
class LiveClockTest {
    private static final long GAP = 2_000;

    private final LiveClock clock = new LiveClock(GAP, 500);

    @Test
    void advances_with_real_time_while_packets_arrive() {
        clock.recordPacket(1_500);
        clock.recordPacket(3_000);

        assertThat(clock.liveTimeNanos(4_000)).isEqualTo(3_500);
        assertThat(clock.packetCount()).isEqualTo(2);
    }

    @Test
    void silence_counts_only_up_to_the_limit() {
        clock.recordPacket(1_500);

        assertThat(clock.liveTimeNanos(3_500)).isEqualTo(3_000);
        assertThat(clock.liveTimeNanos(90_000)).isEqualTo(3_000);

        clock.recordPacket(90_000);

        assertThat(clock.liveTimeNanos(90_000)).isEqualTo(3_000);
        assertThat(clock.liveTimeNanos(90_100)).isEqualTo(3_100);
    }

    @Test
    void a_stall_counts_neither_as_live_time_nor_as_silence() {
        clock.recordPacket(1_500);
        clock.recordStall(50_000);

        assertThat(clock.silenceNanos(52_000)).isEqualTo(500);
        assertThat(clock.liveTimeNanos(52_000)).isEqualTo(1_500);
    }

    @Test
    void a_packet_after_a_stall_resets_the_silence() {
        clock.recordStall(50_000);
        clock.recordPacket(51_000);

        assertThat(clock.silenceNanos(51_700)).isEqualTo(700);
    }

    @Test
    void a_time_beyond_the_silence_limit_is_never_reached_without_a_packet() {
        clock.recordPacket(500);

        assertThat(clock.nanosUntil(600, 1_000)).isEqualTo(900);
        assertThat(clock.nanosUntil(600, 2_000)).isEqualTo(1_900);
        assertThat(clock.nanosUntil(600, 2_001)).isEqualTo(Long.MAX_VALUE);
        assertThat(clock.nanosUntil(90_000, 1_000)).isZero();
    }
}
