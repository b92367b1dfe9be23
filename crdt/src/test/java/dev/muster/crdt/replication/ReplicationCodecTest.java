package dev.muster.crdt.replication;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.muster.crdt.AWSet;
import dev.muster.crdt.OperationLog;
import dev.muster.crdt.PNCounter;
import dev.muster.crdt.causal.CausalContext;
import dev.muster.crdt.causal.Delta;
import dev.muster.crdt.causal.Key;
import dev.muster.crdt.causal.Shard;
import dev.muster.crdt.keyspace.HiddenKeys;
import dev.muster.membership.wire.Extension;
import dev.muster.membership.wire.Extensions;
import dev.muster.membership.wire.FrameWriter;
import dev.muster.membership.wire.MalformedFrameException;
import dev.muster.membership.wire.UnknownExtensionException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.Random;
import java.util.stream.Stream;
import org.junit.jupiter.api.Named;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

@Tag("extended")
class ReplicationCodecTest {
    private static final long A = -7;
    private static final long B = 12345678901234L;
    /** A replica that has writes in the examples and is neither the first nor the last of the writers. */
    private static final long WRITER = 0;

    private static final Shard SHARD = shard(60);

    static Stream<ReplicationMessage> messages() {
        CausalContext dots = SHARD.context();
        Delta delta = SHARD.whole();
        return Stream.of(
                new ReplicationMessage.Deltas(
                        3,
                        List.of(
                                new ReplicationMessage.ShardDelta(0, delta),
                                new ReplicationMessage.ShardDelta(255, Delta.EMPTY))),
                new ReplicationMessage.Ack(77),
                new ReplicationMessage.Summary(9, -1, -5, true),
                new ReplicationMessage.ShardHashes(9, Collections.nCopies(Key.SHARDS, 42L)),
                new ReplicationMessage.FetchMissing(3, 9, -4, dots),
                new ReplicationMessage.DigestQuery(7, 3, dots, dots.head(2)),
                new ReplicationMessage.DigestReply(7, dots, -4),
                new ReplicationMessage.DigestMismatch(3),
                new ReplicationMessage.ContextQuery(7, 3),
                new ReplicationMessage.ContextReply(7, dots, true),
                new ReplicationMessage.BatchQuery(7, List.of(3, 4, 255)),
                new ReplicationMessage.BatchReply(List.of(
                        new ReplicationMessage.ContextReply(-7, dots, false),
                        new ReplicationMessage.ContextReply(-8, CausalContext.EMPTY, true))),
                new ReplicationMessage.CancelFetch(3),
                new ReplicationMessage.PersistRequest(7, Collections.nCopies(Key.SHARDS, 300L)),
                new ReplicationMessage.PersistAck(7),
                new ReplicationMessage.StoredQuery(),
                new ReplicationMessage.StoredReply(Collections.nCopies(Key.SHARDS, 300L)),
                new ReplicationMessage.RightsRequest("stock", 5));
    }

    /** Builds a shard with writes of every type, positive and negative replica ids, and gaps in its context. */
    private static Shard shard(int writes) {
        OperationLog log = new OperationLog("map" + Key.DIVIDER + "key");
        Random random = new Random(1);
        Shard shard = Shard.EMPTY;
        for (int i = 0; i < writes; i++) {
            Delta delta = log.write(shard, random.nextInt(3) - 1L, random);
            shard = i % 7 == 0 ? shard : shard.join(delta).shard();
        }
        return shard;
    }

    @Test
    void a_batch_reply_without_its_last_flag_is_malformed() {
        ReplicationMessage.ContextReply joining =
                new ReplicationMessage.ContextReply(1, CausalContext.of(1, 1, 5), true);
        byte[] frame = ReplicationCodec.encode(new Envelope(A, B, new ReplicationMessage.BatchReply(List.of(joining))));

        assertThatThrownBy(() -> ReplicationCodec.decode(Arrays.copyOf(frame, frame.length - 1)))
                .isInstanceOf(MalformedFrameException.class);
    }

    @Test
    void there_is_an_example_of_every_kind_of_message() {
        List<Class<?>> examples = new ArrayList<>();
        messages().forEach(message -> examples.add(message.getClass()));

        assertThat(examples).containsExactlyInAnyOrder(ReplicationMessage.class.getPermittedSubclasses());
    }

    @ParameterizedTest
    @MethodSource("messages")
    void every_message_round_trips_to_the_same_bytes(ReplicationMessage message) {
        for (long sender : List.of(A, WRITER)) {
            Envelope envelope = new Envelope(sender, B, message);

            byte[] frame = ReplicationCodec.encode(envelope);

            assertThat(ReplicationCodec.decode(frame)).isEqualTo(envelope);
            assertThat(ReplicationCodec.encode(ReplicationCodec.decode(frame))).isEqualTo(frame);
        }
    }

    @ParameterizedTest
    @MethodSource("messages")
    void mutated_and_truncated_frames_are_either_decoded_or_rejected_as_malformed(ReplicationMessage message) {
        byte[] frame = ReplicationCodec.encode(new Envelope(A, B, message));
        int refused = 0;
        for (int seed = 0; seed < 3000; seed++) {
            Random random = new Random(seed);
            byte[] mutated = Arrays.copyOf(frame, random.nextInt(4) == 0 ? random.nextInt(frame.length) : frame.length);
            for (int flips = random.nextInt(4); flips >= 0 && mutated.length > 0; flips--) {
                mutated[random.nextInt(mutated.length)] = (byte) random.nextInt(256);
            }
            Object read = new ReplicatorSerializer().fromBinary(mutated, "e");
            assertThat(read).as("seed %d", seed).isInstanceOf(ReplicatorActor.Command.class);
            refused += read instanceof ReplicatorActor.MalformedFrame ? 1 : 0;
            if (read instanceof Envelope envelope && envelope.message() instanceof ReplicationMessage.Deltas deltas) {
                requireThatTheyCanBeJoinedAndRead(deltas);
            }
        }
        assertThat(refused).isPositive();
    }

    private static void requireThatTheyCanBeJoinedAndRead(ReplicationMessage.Deltas deltas) {
        OperationLog log = new OperationLog("map" + Key.DIVIDER + "key");
        for (ReplicationMessage.ShardDelta shardDelta : deltas.parts()) {
            assertThat(log.shown(SHARD.join(shardDelta.delta()).shard())).hasSize(8);
        }
    }

    @Test
    void an_oversized_frame_is_rejected_without_being_parsed() {
        assertThatThrownBy(() -> ReplicationCodec.decode(new byte[ReplicationCodec.MAX_FRAME_BYTES + 1]))
                .isInstanceOf(MalformedFrameException.class)
                .hasMessageContaining("245760");
    }

    @Test
    void a_frame_of_an_earlier_release_is_rejected() {
        byte[] frame = new FrameWriter(2)
                .writeFixed64(A)
                .writeFixed64(B)
                .writeVarint(2)
                .writeVarint(7)
                .toBytes();

        assertThatThrownBy(() -> ReplicationCodec.decode(frame))
                .isInstanceOf(MalformedFrameException.class)
                .hasMessage("version must be 3, was 2");
    }

    @Test
    void an_unknown_extension_is_skipped_unless_it_is_required() {
        assertThat(ReplicationCodec.decode(ackWith(Extension.optional(9, out -> out.writeString("new")))))
                .isEqualTo(new Envelope(A, B, new ReplicationMessage.Ack(7)));
        assertThatThrownBy(() -> ReplicationCodec.decode(ackWith(Extension.required(9, out -> {}))))
                .isInstanceOf(UnknownExtensionException.class);
    }

    private static byte[] ackWith(Extension extension) {
        FrameWriter frame = new FrameWriter(3);
        Extensions.of(extension).write(frame);
        return frame.writeFixed64(A)
                .writeFixed64(B)
                .writeVarint(2)
                .writeVarint(7)
                .toBytes();
    }

    @Test
    void deltas_are_small() {
        Key counter = new Key("k", Key.Type.COUNTER);
        Key set = new Key("k", Key.Type.SET);
        byte[] uuid = "123e4567-e89b-12d3-a456-426614174000".getBytes(StandardCharsets.UTF_8);

        assertThat(bytes(PNCounter.in(SHARD, counter).totalled(1, 1000))).isLessThanOrEqualTo(48);
        assertThat(bytes(AWSet.in(SHARD, set).added(1, uuid))).isLessThanOrEqualTo(32 + uuid.length);
    }

    private static int bytes(Delta delta) {
        return ReplicationCodec.encode(new Envelope(
                        1, B, new ReplicationMessage.Deltas(1, List.of(new ReplicationMessage.ShardDelta(0, delta)))))
                .length;
    }

    @Test
    void equal_shards_with_different_histories_have_equal_bytes() {
        Key key = new Key("set", Key.Type.SET);
        Delta left = AWSet.in(Shard.EMPTY, key).added(1, new byte[] {1});
        Delta right = AWSet.in(Shard.EMPTY, key).added(2, new byte[] {2});
        Shard one = Shard.EMPTY.join(left).shard().join(right).shard();
        Shard two = Shard.EMPTY.join(right).shard().join(left).shard();

        assertThat(ReplicationCodec.encode(new Envelope(
                        A,
                        B,
                        new ReplicationMessage.Deltas(1, List.of(new ReplicationMessage.ShardDelta(0, one.whole()))))))
                .isEqualTo(ReplicationCodec.encode(new Envelope(
                        A,
                        B,
                        new ReplicationMessage.Deltas(1, List.of(new ReplicationMessage.ShardDelta(0, two.whole()))))));
    }

    static Stream<Named<Delta>> damagedWrites() {
        Key timeToLive = HiddenKeys.timeToLive("k");
        Key stamp = HiddenKeys.expiryStamp("k");
        return Stream.of(
                Named.of("a time to live without a value", write(timeToLive, longs(1))),
                Named.of("a negative time to live", write(timeToLive, longs(1, -1))),
                Named.of("a time to live below a second", write(timeToLive, longs(1, 999))),
                Named.of("a huge time to live", write(timeToLive, longs(1, Long.MAX_VALUE))),
                Named.of("a stamp without a hash", write(stamp, longs(1))),
                Named.of("a stamp with a negative time", write(stamp, longs(-1, 1))),
                Named.of("a field of a map without a name", write(new Key(Key.DIVIDER + "k", Key.Type.SET), longs(1))),
                Named.of("a reset of sequence number 0", resetOf(0)),
                Named.of("a reset of a huge sequence number", resetOf(Long.MAX_VALUE)),
                Named.of("a takeover at sequence number 0", takeover(0, 1)),
                Named.of("a takeover of sequence number 0", takeover(1, 0)));
    }

    @ParameterizedTest
    @MethodSource("damagedWrites")
    void a_write_that_could_not_be_read_after_the_join_is_a_malformed_frame(Delta delta) {
        assertThat(receive(delta)).isInstanceOf(ReplicatorActor.MalformedFrame.class);
    }

    @Test
    void writes_at_the_limits_of_their_ranges_are_accepted() {
        Key timeToLive = HiddenKeys.timeToLive("k");

        assertThat(List.of(
                        write(timeToLive, longs(1, 0)),
                        write(timeToLive, longs(1, 1000)),
                        write(timeToLive, longs(1, Duration.ofDays(3650).toMillis())),
                        write(HiddenKeys.expiryStamp("k"), longs(0, -1)),
                        write(HiddenKeys.HAND_OVERS, new byte[] {99}),
                        resetOf(1),
                        takeover(1, 1)))
                .allSatisfy(delta -> assertThat(receive(delta)).isInstanceOf(Envelope.class));
    }

    private static Object receive(Delta delta) {
        ReplicationMessage.ShardDelta part =
                new ReplicationMessage.ShardDelta(delta.writes().get(0).key().shard(), delta);
        byte[] frame = ReplicationCodec.encode(new Envelope(A, B, new ReplicationMessage.Deltas(1, List.of(part))));
        return new ReplicatorSerializer().fromBinary(frame, "e");
    }

    private static Delta write(Key key, byte[] content) {
        return Shard.EMPTY.written(A, key, content, CausalContext.EMPTY);
    }

    private static byte[] longs(long... values) {
        ByteBuffer bytes = ByteBuffer.allocate(values.length * Long.BYTES);
        Arrays.stream(values).forEach(bytes::putLong);
        return bytes.array();
    }

    private static Delta resetOf(long observedSequence) {
        FrameWriter reset = new FrameWriter(1).writeVarint(2).writeVarint(1);
        reset.writeFixed64(B).writeVarint(observedSequence).writeZigzag(5);
        return write(Handles.counter("k"), reset.toBytes());
    }

    private static Delta takeover(long takeoverSequence, long lastSequence) {
        FrameWriter total = new FrameWriter(1).writeVarint(1).writeZigzag(5);
        total.writeVarint(1).writeZigzag(0); // The baseline of the total.
        total.writeVarint(1).writeFixed64(B).writeVarint(takeoverSequence);
        total.writeVarint(1).writeZigzag(0); // The baseline of the takeover.
        total.writeVarint(lastSequence).writeZigzag(5);
        return write(Handles.counter("k"), total.toBytes());
    }
}
