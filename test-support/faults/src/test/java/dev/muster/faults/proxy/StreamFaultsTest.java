package dev.muster.faults.proxy;

import static org.assertj.core.api.Assertions.assertThat;

import dev.muster.faults.Bandwidth;
import dev.muster.faults.Delay;
import dev.muster.faults.link.LinkFaults;
import dev.muster.faults.link.LinkState;
import dev.muster.faults.proxy.StreamFaults.ChunkDecision;
import java.util.Arrays;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("extended")
class StreamFaultsTest {
    private static final long MILLI = 1_000_000;
    /** Close to overflow, as a {@link System#nanoTime} value can be. */
    private static final long NOW = Long.parseLong("9223372036850000000");

    private final StreamFaults faults = new StreamFaults(7);

    @Test
    void a_chunk_on_a_clear_link_is_due_immediately_and_uncorrupted() {
        assertThat(faults.onChunkArrived(NOW, NOW - 1, 100)).isEqualTo(new ChunkDecision(NOW, -1));
        assertThat(faults.reserveBandwidth(NOW, 100)).isEqualTo(NOW);
        assertThat(faults.maxChunkBytes()).isEqualTo(StreamFaults.MAX_CHUNK_BYTES);
    }

    @Test
    void a_chunk_is_due_after_its_delay() {
        set(LinkFaults.NONE.withDelay(Delay.between(20 * MILLI, 20 * MILLI)));

        assertThat(faults.onChunkArrived(NOW, NOW, 100).dueNanos()).isEqualTo(NOW + 20 * MILLI);
    }

    @Test
    void jitter_stretches_but_never_reorders() {
        set(LinkFaults.NONE.withDelay(Delay.between(0, 20 * MILLI)));

        long previous = NOW;
        long waits = 0;
        for (int i = 0; i < 1_000; i++) {
            long arrival = NOW + i * MILLI;
            long due = faults.onChunkArrived(arrival, previous, 100).dueNanos();
            assertThat(due - previous).as("chunk %d", i).isNotNegative();
            assertThat(due - arrival).as("chunk %d", i).isBetween(0L, 20 * MILLI);
            waits += due == previous ? 1 : 0;
            previous = due;
        }
        assertThat(waits).isPositive();
    }

    @Test
    void a_link_carries_its_rate_and_no_more() {
        set(LinkFaults.NONE.withBandwidth(new Bandwidth(100_000, 50_000)));

        long passed = NOW;
        for (int i = 0; i < 100; i++) {
            passed = faults.reserveBandwidth(NOW, 1_000);
        }

        assertThat(passed - NOW).isEqualTo(1_000 * MILLI);
        assertThat(faults.maxChunkBytes()).isEqualTo(StreamFaults.SEGMENT_BYTES);
        assertThat(faults.maxBufferedBytes(256 * 1024)).isEqualTo(50_000);
    }

    @Test
    void an_idle_link_does_not_accumulate_a_burst() {
        set(LinkFaults.NONE.withBandwidth(new Bandwidth(100_000, 50_000)));
        faults.reserveBandwidth(NOW, 1_000);

        assertThat(faults.reserveBandwidth(NOW + 5_000 * MILLI, 1_000)).isEqualTo(NOW + 5_010 * MILLI);
    }

    @Test
    void bytes_held_by_a_cut_respect_the_rate_after_the_heal() {
        set(LinkFaults.NONE.withBandwidth(new Bandwidth(100_000, 50_000)));
        faults.setState(faults.state().cut(), NOW);
        long healed = NOW + 1_000 * MILLI;
        faults.setState(new LinkState(LinkState.Passage.OPEN, faults.state().faults()), healed);

        assertThat(faults.reserveBandwidth(NOW, 1_000)).isEqualTo(healed + 10 * MILLI);
    }

    @Test
    void a_very_low_bandwidth_uses_small_chunks() {
        set(LinkFaults.NONE.withBandwidth(new Bandwidth(100, 1)));

        assertThat(faults.maxChunkBytes()).isEqualTo(5);
        assertThat(faults.maxBufferedBytes(1_000)).isEqualTo(5);
    }

    @Test
    void corruption_occurs_at_the_configured_rate_and_can_hit_any_bit() {
        set(LinkFaults.NONE.withCorruption(0.1));

        int flipped = 0;
        int[] byBit = new int[16];
        for (int i = 0; i < 20_000; i++) {
            int bit = faults.onChunkArrived(NOW, NOW, 2).flippedBit();
            if (bit >= 0) {
                flipped++;
                byBit[bit]++;
            }
        }

        assertThat(flipped).isBetween(1_800, 2_200);
        assertThat(Arrays.stream(byBit).min().orElseThrow()).isGreaterThan(60);
    }

    @Test
    void the_end_of_a_stream_is_never_corrupted() {
        set(LinkFaults.NONE.withCorruption(0.999));

        for (int i = 0; i < 100; i++) {
            assertThat(faults.onChunkArrived(NOW, NOW, 0).flippedBit()).isEqualTo(-1);
        }
    }

    @Test
    void the_same_seed_gives_the_same_decisions() {
        StreamFaults again = new StreamFaults(7);
        LinkState state = new LinkState(
                LinkState.Passage.OPEN, LinkFaults.NONE.withCorruption(0.5).withDelay(Delay.between(0, 9 * MILLI)));
        faults.setState(state, NOW);
        again.setState(state, NOW);

        for (int i = 0; i < 100; i++) {
            assertThat(faults.onChunkArrived(NOW, NOW, 99)).isEqualTo(again.onChunkArrived(NOW, NOW, 99));
        }
    }

    private void set(LinkFaults next) {
        faults.setState(new LinkState(LinkState.Passage.OPEN, next), NOW);
    }
}
