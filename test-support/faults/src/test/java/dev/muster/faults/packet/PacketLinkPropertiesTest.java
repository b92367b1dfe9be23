package dev.muster.faults.packet;

import static dev.muster.faults.packet.PacketFixtures.A_TO_B;
import static org.assertj.core.api.Assertions.assertThat;

import dev.muster.faults.Bandwidth;
import dev.muster.faults.Delay;
import dev.muster.faults.Reordering;
import dev.muster.faults.link.LinkFaults;
import dev.muster.faults.link.LinkState;
import dev.muster.faults.packet.PacketFixtures.Arrival;
import java.util.Arrays;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Checks the statistical properties and invariants of a packet link over many seeds. */
@Tag("extended")
class PacketLinkPropertiesTest {
    private static final int SEEDS = 20;
    private static final int COUNT = 5_000;
    private static final LinkFaults NONE = LinkFaults.NONE;

    /**
     * Asserts that a count is within five standard deviations of its binomial mean, which fails by chance about once in
     * two million checks.
     */
    private static void assertShare(String what, long seed, long happened, double probability) {
        assertShare(what, seed, happened, COUNT, probability);
    }

    private static void assertShare(String what, long seed, long happened, long count, double probability) {
        double mean = count * probability;
        double deviation = Math.sqrt(mean * (1 - probability));
        assertThat((double) happened)
                .as("%s, seed %d", what, seed)
                .isBetween(mean - 5 * deviation, mean + 5 * deviation);
    }

    @Test
    void each_fault_occurs_with_its_configured_probability() {
        long lost = 0;
        for (long seed = 0; seed < SEEDS; seed++) {
            LinkFaults faults =
                    new LinkFaults(0.2, 0.1, 0.05, 0.3, new Reordering(0.25, 1000), Delay.NONE, Bandwidth.UNLIMITED);
            PacketSwitch packets = PacketFixtures.open(seed, faults);

            PacketFixtures.run(packets, 0, COUNT, 1000, 100);

            PacketLinkStats count = packets.stats(A_TO_B);
            lost += count.dropped(PacketDropReason.LOST);
            assertShare("loss", seed, count.dropped(PacketDropReason.LOST), 0.2);
            assertShare("duplication", seed, count.duplicated(), 0.1);
            assertShare("replay", seed, count.replayed(), 0.05);
            long copies = count.arrived();
            assertThat(count.corrupted() / (double) copies).as("seed %d", seed).isBetween(0.25, 0.35);
            assertThat(count.heldBack() / (double) copies).as("seed %d", seed).isBetween(0.20, 0.30);
        }
        assertShare("loss over all seeds below", SEEDS, lost, (long) SEEDS * COUNT, 0.2);
    }

    @Test
    void faults_are_sampled_independently_for_a_duplicate() {
        for (long seed = 0; seed < SEEDS; seed++) {
            PacketSwitch packets = PacketFixtures.open(seed, NONE.withLoss(0.5).withDuplication(0.5));

            List<Arrival> arrivals = PacketFixtures.run(packets, 0, COUNT, 1000, 100);

            long distinct = arrivals.stream().map(Arrival::number).distinct().count();
            assertShare("at least one copy", seed, distinct, 0.75);
        }
    }

    @Test
    void delays_are_spread_evenly_over_their_range() {
        for (long seed = 0; seed < SEEDS; seed++) {
            PacketSwitch packets = PacketFixtures.open(seed, NONE.withDelay(Delay.between(1000, 3000)));

            List<Arrival> arrivals = PacketFixtures.run(packets, 0, COUNT, 10_000, 100);

            assertThat(arrivals).as("seed %d", seed).hasSize(COUNT);
            assertThat(arrivals)
                    .as("seed %d", seed)
                    .allMatch(arrival -> delay(arrival) >= 1000 && delay(arrival) <= 3000);
            double mean = arrivals.stream()
                    .mapToLong(PacketLinkPropertiesTest::delay)
                    .average()
                    .orElseThrow();
            assertThat(mean).as("seed %d", seed).isBetween(1950.0, 2050.0);
        }
    }

    private static long delay(Arrival arrival) {
        return arrival.atNanos() - arrival.number() * 10_000L;
    }

    @Test
    void order_is_kept_while_the_delay_has_no_range() {
        for (long seed = 0; seed < SEEDS; seed++) {
            LinkFaults faults = NONE.withLoss(0.1)
                    .withDelay(Delay.between(5000, 5000))
                    .withBandwidth(new Bandwidth(200_000_000, 100_000));
            PacketSwitch packets = PacketFixtures.open(seed, faults);

            List<Arrival> arrivals = PacketFixtures.run(packets, -3, COUNT, 300, 100);

            assertThat(arrivals).as("seed %d", seed).extracting(Arrival::number).isSorted();
        }
    }

    @Test
    void a_delay_with_a_range_reorders() {
        PacketSwitch packets = PacketFixtures.open(3, NONE.withDelay(Delay.between(0, 10_000)));

        List<Arrival> arrivals = PacketFixtures.run(packets, 0, COUNT, 1000, 100);

        assertThat(arrivals.stream().map(Arrival::number).toList())
                .isNotEqualTo(arrivals.stream().map(Arrival::number).sorted().toList());
    }

    @Test
    void a_saturated_link_carries_exactly_its_rate() {
        for (long rate : List.of(1_000L, 123_456L, 10_000_000L)) {
            PacketSwitch packets = PacketFixtures.open(1, NONE.withBandwidth(new Bandwidth(rate, 10_000)));
            long gapNanos = new Bandwidth(rate, 1).nanosFor(50);

            List<Arrival> arrivals = PacketFixtures.run(packets, 0, COUNT, gapNanos, 100);

            long lastNanos = arrivals.get(arrivals.size() - 1).atNanos();
            assertThat(arrivals.size() * 100 * 1e9 / lastNanos)
                    .as("rate %d", rate)
                    .isBetween(rate * 0.9999, rate * 1.0001);
            assertThat(packets.stats(A_TO_B).dropped(PacketDropReason.QUEUE_FULL))
                    .isGreaterThan(COUNT / 3);
        }
    }

    @Test
    void a_corrupted_packet_differs_in_one_bit_of_its_payload() {
        for (long seed = 0; seed < 200; seed++) {
            SplittableRandom random = new SplittableRandom(seed);
            byte[] before = PacketFixtures.tcp('a', 'b', 1, 1, PacketFixtures.ACK, random.nextInt(3));

            byte[] after = corrupted(before, before.length == 40 ? 24 : 40, random);

            assertThat(InternetChecksum.computeTcp(after, 20, after.length))
                    .as("seed %d", seed)
                    .isNotZero();
        }
    }

    @Test
    void corruption_spares_the_udp_header_which_later_fragments_lack() {
        byte[] datagram = PacketFixtures.udp('a', 'b', 7, 32);
        byte[] fragment = datagram.clone();
        fragment[7] = 5;
        SplittableRandom random = new SplittableRandom(1);

        boolean isHeaderTouched = false;
        for (int draw = 0; draw < 200; draw++) {
            corrupted(datagram, 28, random);
            byte[] after = corrupted(fragment, 20, random);
            isHeaderTouched |= !Arrays.equals(Arrays.copyOf(after, 28), Arrays.copyOf(fragment, 28));
        }
        assertThat(isHeaderTouched).isTrue();
    }

    /**
     * Corrupts a packet, asserts that exactly one bit at or after byte {@code least} differs, and returns the result.
     */
    private static byte[] corrupted(byte[] before, int least, SplittableRandom random) {
        byte[] after =
                PacketFixtures.bytes(Ipv4Packet.parse(before).orElseThrow().withFlippedBit(random.nextLong()));
        int differing = 0;
        for (int at = 0; at < before.length; at++) {
            int bits = Integer.bitCount((before[at] ^ after[at]) & 0xFF);
            assertThat(bits == 0 || at >= least).as("byte %d", at).isTrue();
            differing += bits;
        }
        assertThat(differing).isEqualTo(1);
        return after;
    }

    @Test
    void a_replayed_packet_is_one_of_the_last_that_were_sent() {
        PacketSwitch packets = PacketFixtures.open(1, NONE.withReplay(0.5));

        List<Arrival> arrivals = PacketFixtures.run(packets, 0, COUNT, 1000, 100);

        Set<Integer> seen = new HashSet<>();
        int replays = 0;
        for (Arrival arrival : arrivals) {
            if (!seen.add(arrival.number())) {
                replays++;
                assertThat(arrival.atNanos() / 1000 - arrival.number())
                        .isBetween(1L, (long) PacketLink.REPLAY_BUFFER_SIZE);
            }
        }
        assertThat(replays).isGreaterThan(COUNT / 3);
    }

    @Test
    void every_packet_is_delivered_dropped_or_in_flight() {
        for (long seed = 0; seed < 100; seed++) {
            SplittableRandom random = new SplittableRandom(seed);
            PacketSwitch packets = PacketFixtures.open(seed);
            for (int step = 0; step < 500; step++) {
                if (random.nextInt(20) == 0) {
                    packets.setState(A_TO_B, drawn(random));
                }
                packets.receive(step * 1000L, "a", PacketFixtures.udp('a', 'b', step, 40 + random.nextInt(1000)));
            }

            PacketLinkStats count = packets.stats(A_TO_B);
            long gone = count.arrived()
                    + count.dropped().values().stream()
                            .mapToLong(Long::longValue)
                            .sum();
            assertThat(count.sent()).as("seed %d", seed).isEqualTo(500);
            assertThat(count.sent() + count.duplicated() + count.replayed())
                    .as("seed %d", seed)
                    .isEqualTo(gone + packets.inFlightCount());
        }
    }

    private static LinkState drawn(SplittableRandom random) {
        LinkFaults faults = new LinkFaults(
                random.nextInt(2) * 0.3,
                random.nextInt(2) * 0.3,
                random.nextInt(2) * 0.3,
                random.nextInt(2) * 0.3,
                new Reordering(random.nextInt(2) * 0.3, 50_000),
                Delay.between(0, random.nextInt(2) * 100_000L),
                random.nextBoolean() ? Bandwidth.UNLIMITED : new Bandwidth(100_000_000, 20_000));
        LinkState state = new LinkState(LinkState.Passage.OPEN, faults);
        return random.nextInt(4) == 0 ? state.cut() : state;
    }

    @Test
    void the_same_seed_gives_the_same_arrivals() {
        LinkFaults faults = LinkFaults.harsh().withReplay(0.2).withCorruption(0.2);

        List<Arrival> once = PacketFixtures.run(PacketFixtures.open(7, faults), 0, 1000, 1_000_000, 100);
        List<Arrival> again = PacketFixtures.run(PacketFixtures.open(7, faults), 0, 1000, 1_000_000, 100);

        assertThat(again.stream().map(PacketLinkPropertiesTest::trace).toList())
                .isEqualTo(once.stream().map(PacketLinkPropertiesTest::trace).toList());
    }

    private static String trace(Arrival arrival) {
        return arrival.atNanos() + ":"
                + Arrays.hashCode(PacketFixtures.bytes(arrival.delivery().packet()));
    }
}
