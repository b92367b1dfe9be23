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
import dev.muster.membership.wire.MalformedFrameException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.Random;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

class FramesTest {
    private static final long A = -7;
    private static final long B = 12345678901234L;
    /** One of those who wrote what is in the examples, and neither the first nor the last of them. */
    private static final long WRITER = 0;

    private static final Shard SHARD = shard(60);
    /** Behind the version, two nodes, the kind and the shard. */
    private static final int DEPTH_AT = 1 + 2 * Long.BYTES + 2;

    static Stream<Message> messages() {
        CausalContext dots = SHARD.context();
        Delta delta = SHARD.whole();
        return Stream.of(
                new Message.Deltas(3, List.of(new Message.Part(0, delta), new Message.Part(255, Delta.EMPTY))),
                new Message.Ack(77),
                new Message.Summary(9, -1, -5, true),
                new Message.Hashes(9, Collections.nCopies(Key.SHARDS, 42L)),
                new Message.Seen(3, 9, -4, dots),
                new Message.Branches(3, new Branch(2, 0x45L << 56), Collections.nCopies(Branch.CHILDREN, -1L)),
                new Message.Narrow(3, List.of(Branch.ROOT, new Branch(1, 0xFL << 60))),
                new Message.Doubts(3, dots),
                new Message.Ask(7, 3),
                new Message.Told(7, dots),
                new Message.Persist(7, Collections.nCopies(Key.SHARDS, 300L)),
                new Message.Persisted(7),
                new Message.Want("stock", 5));
    }

    /** With writes of every type, by replicas of both signs, and with gaps. */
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
    void there_is_an_example_of_every_kind_of_message() {
        List<Class<?>> examples = new ArrayList<>();
        messages().forEach(message -> examples.add(message.getClass()));

        assertThat(examples).containsExactlyInAnyOrder(Message.class.getPermittedSubclasses());
    }

    @ParameterizedTest
    @MethodSource("messages")
    void what_was_written_is_read_and_written_the_same(Message message) {
        for (long sender : List.of(A, WRITER)) {
            Envelope envelope = new Envelope(sender, B, message);

            byte[] frame = Frames.encoded(envelope);

            assertThat(Frames.decoded(frame)).isEqualTo(envelope);
            assertThat(Frames.encoded(Frames.decoded(frame))).isEqualTo(frame);
        }
    }

    @ParameterizedTest
    @MethodSource("messages")
    void mutated_and_truncated_frames_are_read_or_refused_but_nothing_else(Message message) {
        byte[] frame = Frames.encoded(new Envelope(A, B, message));
        int refused = 0;
        for (int seed = 0; seed < 3000; seed++) {
            Random random = new Random(seed);
            byte[] mutated = Arrays.copyOf(frame, random.nextInt(4) == 0 ? random.nextInt(frame.length) : frame.length);
            for (int flips = random.nextInt(4); flips >= 0 && mutated.length > 0; flips--) {
                mutated[random.nextInt(mutated.length)] = (byte) random.nextInt(256);
            }
            Object read = new ReplicatorSerializer().fromBinary(mutated, "e");
            assertThat(read).as("seed %d", seed).isInstanceOf(ReplicatorActor.Command.class);
            refused += read instanceof ReplicatorActor.Malformed ? 1 : 0;
            if (read instanceof Envelope envelope && envelope.message() instanceof Message.Deltas deltas) {
                requireThatTheyCanBeJoinedAndRead(deltas);
            }
        }
        assertThat(refused).isPositive();
    }

    private static void requireThatTheyCanBeJoinedAndRead(Message.Deltas deltas) {
        OperationLog log = new OperationLog("map" + Key.DIVIDER + "key");
        for (Message.Part part : deltas.parts()) {
            assertThat(log.shown(SHARD.join(part.delta()).shard())).hasSize(8);
        }
    }

    @Test
    void a_frame_that_is_too_large_is_refused_unread() {
        assertThatThrownBy(() -> Frames.decoded(new byte[Frames.FRAME_BYTES + 1]))
                .isInstanceOf(MalformedFrameException.class)
                .hasMessageContaining("245760");
    }

    /** It had the replicas in other places, so that a frame might be read as what it is not. */
    @Test
    void a_frame_of_the_first_version_is_refused() {
        byte[] frame = Frames.encoded(new Envelope(A, B, new Message.Ack(7)));
        frame[0] = 1;

        assertThatThrownBy(() -> Frames.decoded(frame))
                .isInstanceOf(MalformedFrameException.class)
                .hasMessage("version must be 2, was 1");
    }

    @Test
    void digests_of_a_branch_with_none_below_it_are_refused_as_nobody_could_go_on_from_there() {
        Message root = new Message.Branches(3, Branch.ROOT, Collections.nCopies(Branch.CHILDREN, 0L));
        byte[] frame = Frames.encoded(new Envelope(A, B, root));
        assertThat(frame[DEPTH_AT]).isZero();
        frame[DEPTH_AT] = 15;

        assertThatThrownBy(() -> Frames.decoded(frame))
                .isInstanceOf(MalformedFrameException.class)
                .hasMessageContaining("branch must have others below it");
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
        return Frames.encoded(new Envelope(1, B, new Message.Deltas(1, List.of(new Message.Part(0, delta))))).length;
    }

    @Test
    void equal_shards_with_other_histories_have_equal_bytes() {
        Key key = new Key("set", Key.Type.SET);
        Delta left = AWSet.in(Shard.EMPTY, key).added(1, new byte[] {1});
        Delta right = AWSet.in(Shard.EMPTY, key).added(2, new byte[] {2});
        Shard one = Shard.EMPTY.join(left).shard().join(right).shard();
        Shard two = Shard.EMPTY.join(right).shard().join(left).shard();

        assertThat(Frames.encoded(new Envelope(A, B, new Message.Deltas(1, List.of(new Message.Part(0, one.whole()))))))
                .isEqualTo(Frames.encoded(new Envelope(
                        A, B, new Message.Deltas(1, List.of(new Message.Part(0, two.whole()))))));
    }
}
