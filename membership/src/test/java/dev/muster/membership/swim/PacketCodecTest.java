package dev.muster.membership.swim;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.fail;

import com.sun.management.ThreadMXBean;
import dev.muster.membership.NodeId;
import dev.muster.membership.legacy.SwimFrameHeader;
import dev.muster.membership.swim.MemberState.SuspectingNodes;
import dev.muster.membership.swim.SwimMessage.Packet;
import dev.muster.membership.wire.FrameWriter;
import dev.muster.membership.wire.MalformedFrameException;
import dev.muster.membership.wire.NewerFrames;
import dev.muster.membership.wire.UnknownExtensionException;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.net.URI;
import java.net.URL;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.TreeSet;
import java.util.random.RandomGenerator;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("extended")
class PacketCodecTest {
    private static final int PACKET_BYTES = 1_400;
    private static final long MAX_ALLOCATED_BYTES = 64 * 1_024;

    private final PacketCodec codec = new PacketCodec("test");

    private List<Packet> samples(long seed) {
        RandomGenerator random = new SplittableRandom(seed);
        return CodecSamples.messages(random).stream()
                .map(message -> CodecSamples.packet(random, message))
                .toList();
    }

    /** Decodes {@code bytes}, or returns empty if they are malformed. Any other exception fails the test. */
    private Optional<Packet> decoded(byte[] bytes, String description) {
        try {
            return Optional.of(codec.decode(bytes));
        } catch (MalformedFrameException refused) {
            return Optional.empty();
        } catch (RuntimeException wrong) {
            return fail(description + ": " + HexFormat.of().formatHex(bytes), wrong);
        }
    }

    @Test
    void the_samples_cover_every_message_type() {
        TreeSet<String> sampled = new TreeSet<>();
        samples(1).forEach(packet -> sampled.add(packet.message().getClass().getSimpleName()));

        assertThat(sampled)
                .containsExactlyElementsOf(Arrays.stream(SwimMessage.class.getPermittedSubclasses())
                        .map(Class::getSimpleName)
                        .sorted()
                        .toList());
    }

    @Test
    void every_packet_round_trips() {
        for (long seed = 0; seed < 100; seed++) {
            for (Packet packet : samples(seed)) {
                assertThat(codec.decode(codec.encode(packet)))
                        .as("seed %d", seed)
                        .isEqualTo(packet);
            }
        }
    }

    @Test
    void the_size_estimate_of_a_member_state_is_a_tight_upper_bound() {
        RandomGenerator random = new SplittableRandom(1);
        for (int index = 0; index < 2_000; index++) {
            MemberState memberState = CodecSamples.memberState(random);
            int bytes = CodecSamples.encodedBytes(memberState);

            assertThat(PacketCodec.maxEncodedSize(memberState))
                    .as("%s", memberState)
                    .isBetween(bytes, bytes + 4);
        }
    }

    @Test
    void skips_an_unknown_extension_unless_it_is_required() {
        for (Packet packet : samples(1)) {
            byte[] frame = codec.encode(packet);

            assertThat(codec.decode(NewerFrames.withOptional(frame, 1 + Long.BYTES)))
                    .isEqualTo(packet);
            assertThatThrownBy(() -> codec.decode(NewerFrames.withRequired(frame, 1 + Long.BYTES)))
                    .isInstanceOf(UnknownExtensionException.class);
        }
    }

    @Test
    void rejects_a_frame_of_an_earlier_release_but_finds_its_sender() {
        byte[] frame = new FrameWriter(1)
                .writeFixed64(label())
                .writeNode(SwimHarness.node(2))
                .writeVarint(0)
                .writeVarint(0)
                .writeVarint(7)
                .toBytes();

        assertThatThrownBy(() -> codec.decode(frame)).hasMessage("version must be 2, was 1");
        assertThat(codec.isFromSameCluster(frame)).isTrue();
        assertThat(SwimFrameHeader.findSender(frame)).hasValue(SwimHarness.node(2));
        assertThat(SwimFrameHeader.findSender(codec.encode(samples(1).get(0)))).isEmpty();
    }

    @Test
    void rejects_frames_truncated_at_any_position() {
        for (Packet packet : samples(2)) {
            byte[] bytes = codec.encode(packet);
            for (int length = 0; length < bytes.length; length++) {
                byte[] cut = Arrays.copyOf(bytes, length);
                assertThatThrownBy(() -> codec.decode(cut))
                        .as("%s cut to %d", packet, length)
                        .isInstanceOf(MalformedFrameException.class);
            }
        }
    }

    @Test
    void frames_with_a_flipped_bit_are_rejected_or_round_trip() {
        int refused = 0;
        for (long seed = 0; seed < 1; seed++) {
            for (Packet packet : samples(seed)) {
                byte[] bytes = codec.encode(packet);
                for (int bit = 0; bit < 8 * Math.min(bytes.length, 250); bit++) {
                    byte[] flipped = bytes.clone();
                    flipped[bit / 8] ^= (byte) (1 << bit % 8);
                    Optional<Packet> read = decoded(flipped, "seed " + seed + " bit " + bit);
                    refused += read.isEmpty() ? 1 : 0;
                    if (read.isPresent()) {
                        assertThat(codec.decode(codec.encode(read.get()))).isEqualTo(read.get());
                    }
                }
            }
        }
        assertThat(refused).isGreaterThan(1_000);
    }

    @Test
    void random_bytes_after_a_valid_header_are_rejected_or_round_trip() {
        byte[] start = codec.encode(new Packet(SwimHarness.node(2), 0, new SwimMessage.Gossip(), List.of()));
        int packets = 0;
        for (long seed = 0; seed < 10_000; seed++) {
            RandomGenerator random = new SplittableRandom(seed);
            byte[] bytes = new byte[random.nextInt(120)];
            random.nextBytes(bytes);
            int kept = Math.min(bytes.length, random.nextInt(start.length + 1));
            System.arraycopy(start, 0, bytes, 0, kept);
            Optional<Packet> read = decoded(bytes, "seed " + seed);
            if (read.isPresent()) {
                packets++;
                assertThat(codec.decode(codec.encode(read.get())))
                        .as("seed %d", seed)
                        .isEqualTo(read.get());
            }
        }
        assertThat(packets).isPositive();
    }

    @Test
    void mutated_packets_are_rejected_or_round_trip() {
        List<byte[]> frames = new ArrayList<>();
        for (long seed = 0; seed < 5; seed++) {
            samples(seed).forEach(packet -> frames.add(codec.encode(packet)));
        }
        for (long seed = 0; seed < 15_000; seed++) {
            RandomGenerator random = new SplittableRandom(seed);
            byte[] mutated = mutated(frames, random);
            decoded(mutated, "seed " + seed)
                    .ifPresent(packet ->
                            assertThat(codec.decode(codec.encode(packet))).isEqualTo(packet));
        }
    }

    /**
     * Splices the tail of one frame onto another and changes a few bytes. The version and the cluster label are
     * preserved.
     */
    private static byte[] mutated(List<byte[]> frames, RandomGenerator random) {
        byte[] one = frames.get(random.nextInt(frames.size()));
        byte[] other = frames.get(random.nextInt(frames.size()));
        int cut = 9 + random.nextInt(one.length - 8);
        int from = Math.min(other.length, 9 + random.nextInt(other.length - 8));
        byte[] mutated = Arrays.copyOf(one, cut + other.length - from);
        System.arraycopy(other, from, mutated, cut, other.length - from);
        for (int changes = random.nextInt(4); changes > 0 && mutated.length > 9; changes--) {
            mutated[9 + random.nextInt(mutated.length - 9)] = (byte) random.nextInt();
        }
        return mutated;
    }

    /** The decoder must validate counts and lengths before it allocates memory for them. */
    @Test
    void no_packet_sized_input_makes_the_decoder_allocate_more_than_64_kib() {
        ThreadMXBean threads = (ThreadMXBean) ManagementFactory.getThreadMXBean();
        long most = 0;
        for (int round = 0; round < 2; round++) {
            for (byte[] input : hostile()) {
                assertThat(input.length).isLessThanOrEqualTo(PACKET_BYTES);
                long before = threads.getCurrentThreadAllocatedBytes();
                decoded(input, "hostile");
                most = Math.max(most, threads.getCurrentThreadAllocatedBytes() - before);
                if (round == 0) {
                    most = 0;
                }
            }
        }

        assertThat(most).isPositive().isLessThanOrEqualTo(MAX_ALLOCATED_BYTES);
    }

    /**
     * Returns inputs that maximize allocation: counts and lengths at every limit, and packets full of small member
     * states.
     */
    private List<byte[]> hostile() {
        List<byte[]> inputs = new ArrayList<>();
        for (long claim : new long[] {64, 65, 256, 1_024, 65_535, Integer.MAX_VALUE, Long.MAX_VALUE, -1}) {
            for (int kind = 0; kind < 12; kind++) {
                inputs.add(padded(header("a").writeVarint(claim)));
                inputs.add(padded(header("a").writeVarint(0).writeVarint(kind).writeVarint(claim)));
                inputs.add(padded(header("a").writeVarint(1).writeVarint(claim)));
            }
            FrameWriter host =
                    new FrameWriter(2).writeFixed64(label()).writeVarint(0).writeVarint(claim);
            inputs.add(padded(host));
            inputs.add(padded(new FrameWriter(2).writeFixed64(label()).writeVarint(claim)));
        }
        inputs.add(codec.encode(new Packet(SwimHarness.node(2), 0, new SwimMessage.Gossip(), smallFacts(64, 0))));
        inputs.add(codec.encode(new Packet(SwimHarness.node(2), 0, new SwimMessage.Gossip(), smallFacts(24, 4))));
        inputs.add(codec.encode(new Packet(SwimHarness.node(2), 0, new SwimMessage.Gossip(), smallFacts(46, 1))));
        inputs.add(codec.encode(new Packet(
                SwimHarness.node(2),
                0,
                new SwimMessage.BucketStates(smallFacts(26, 1), everyBucket()),
                smallFacts(3, 4))));
        inputs.add(codec.encode(new Packet(
                SwimHarness.node(2),
                0,
                new SwimMessage.BucketChecksums(
                        everyBucket().stream().map(bucket -> -1).toList()),
                List.of())));
        for (long seed = 0; seed < 300; seed++) {
            RandomGenerator random = new SplittableRandom(seed);
            byte[] noise = new byte[PACKET_BYTES];
            random.nextBytes(noise);
            System.arraycopy(header("a").toBytes(), 0, noise, 0, header("a").size());
            inputs.add(noise);
        }
        return inputs;
    }

    private static List<MemberState> smallFacts(int count, int suspecting) {
        List<MemberState> facts = new ArrayList<>();
        for (int index = 0; index < count; index++) {
            MemberState alive = MemberState.alive(new NodeId("a", 1, 1 + index), 0);
            long[] uids = new SplittableRandom(index).longs(suspecting).toArray();
            facts.add(suspecting == 0 ? alive : alive.suspectedBy(SuspectingNodes.of(uids)));
        }
        return facts;
    }

    private FrameWriter header(String host) {
        return new FrameWriter(2)
                .writeFixed64(label())
                .writeVarint(0)
                .writeString(host)
                .writeVarint(1)
                .writeFixed64(1)
                .writeVarint(0);
    }

    private long label() {
        byte[] bytes = codec.encode(new Packet(SwimHarness.node(2), 0, new SwimMessage.Gossip(), List.of()));
        return ByteBuffer.wrap(bytes, 1, 8).getLong();
    }

    private static byte[] padded(FrameWriter frame) {
        return Arrays.copyOf(frame.toBytes(), PACKET_BYTES);
    }

    @Test
    void rejects_an_oversized_frame_without_parsing_it() {
        assertThatThrownBy(() -> codec.decode(new byte[PacketCodec.MAX_FRAME_BYTES + 1]))
                .isInstanceOf(MalformedFrameException.class)
                .hasMessageContaining("at most");
    }

    @Test
    void recognizes_and_rejects_frames_from_another_cluster() {
        byte[] theirs = new PacketCodec("other").encode(samples(1).get(0));

        assertThat(codec.isFromSameCluster(theirs)).isFalse();
        assertThat(codec.isFromSameCluster(codec.encode(samples(1).get(0)))).isTrue();
        assertThat(codec.isFromSameCluster(new byte[8])).isFalse();
        assertThat(codec.isFromSameCluster(new byte[0])).isFalse();
        assertThatThrownBy(() -> codec.decode(theirs))
                .isInstanceOf(MalformedFrameException.class)
                .hasMessageContaining("another cluster");
    }

    @Test
    void rejects_a_sender_or_member_state_without_a_uid() {
        byte[] noSender = new FrameWriter(2)
                .writeFixed64(label())
                .writeVarint(0)
                .writeString("a")
                .writeVarint(1)
                .writeFixed64(0)
                .writeVarint(0)
                .writeVarint(0)
                .writeVarint(7)
                .toBytes();
        MemberState noRun = MemberState.alive(new NodeId("a", 1, 0), 0);
        byte[] noSubject = codec.encode(new Packet(SwimHarness.node(2), 0, new SwimMessage.Gossip(), List.of(noRun)));

        assertThatThrownBy(() -> codec.decode(noSender))
                .isInstanceOf(MalformedFrameException.class)
                .hasMessageContaining("sender must have a nonzero uid");
        assertThatThrownBy(() -> codec.decode(noSubject))
                .isInstanceOf(MalformedFrameException.class)
                .hasMessageContaining("member state must have a nonzero uid");
    }

    @Test
    void rejects_an_unknown_message_type_and_an_unknown_version() {
        assertThatThrownBy(() ->
                        codec.decode(header("a").writeVarint(0).writeVarint(10).toBytes()))
                .isInstanceOf(MalformedFrameException.class)
                .hasMessageContaining("unknown message type");
        assertThatThrownBy(() -> codec.decode(new byte[] {3}))
                .isInstanceOf(MalformedFrameException.class)
                .hasMessageContaining("version");
    }

    @Test
    void the_fuzz_corpus_contains_every_message_type_and_invalid_frames() throws IOException {
        PacketCodec fuzzed = new PacketCodec("fuzz");
        TreeSet<String> kinds = new TreeSet<>();
        int refused = 0;
        for (byte[] input : corpus()) {
            try {
                kinds.add(fuzzed.decode(input).message().getClass().getSimpleName());
            } catch (MalformedFrameException malformed) {
                refused++;
            }
        }

        assertThat(kinds).hasSize(SwimMessage.class.getPermittedSubclasses().length);
        assertThat(refused).isGreaterThanOrEqualTo(20);
    }

    private static List<byte[]> corpus() throws IOException {
        URL directory = PacketCodecTest.class.getResource("PacketCodecFuzzTestInputs");
        List<byte[]> inputs = new ArrayList<>();
        try (Stream<Path> files = Files.list(Path.of(URI.create(String.valueOf(directory))))) {
            for (Path file : files.sorted().toList()) {
                inputs.add(Files.readAllBytes(file));
            }
        }
        return inputs;
    }

    /**
     * A typical SWIM update takes about 35 bytes. The host name and the start time in milliseconds make Muster's
     * slightly longer.
     */
    @Test
    void a_typical_member_state_takes_about_forty_bytes() {
        MemberState memberState = MemberState.alive(new NodeId("10.0.0.17", 25_520, -3), 1_790_000_000_000L)
                .aliveAt(4)
                .suspectedBy(SuspectingNodes.of(5));

        assertThat(CodecSamples.encodedBytes(memberState)).isLessThanOrEqualTo(44);
    }

    private static List<Integer> everyBucket() {
        return IntStream.range(0, PacketCodec.BUCKETS).boxed().toList();
    }
}
