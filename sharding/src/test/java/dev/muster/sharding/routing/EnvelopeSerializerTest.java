package dev.muster.sharding.routing;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

import dev.muster.membership.NodeId;
import dev.muster.sharding.codec.Cbor;
import dev.muster.sharding.codec.Encoded;
import dev.muster.sharding.codec.Envelope;
import dev.muster.sharding.codec.ShardingTallies;
import dev.muster.sharding.delivery.Agenda;
import dev.muster.sharding.delivery.AgendaEntries;
import dev.muster.sharding.delivery.Answered;
import dev.muster.sharding.delivery.LedgerEntry.Forgotten;
import dev.muster.sharding.delivery.LedgerEntry.ForgottenTo;
import dev.muster.sharding.delivery.LedgerEntry.Incoming;
import dev.muster.sharding.delivery.LedgerEntry.Life;
import dev.muster.sharding.delivery.LedgerEntry.Outgoing;
import dev.muster.sharding.delivery.LedgerEntry.Reminder;
import dev.muster.sharding.delivery.LedgerEntry.Settled;
import dev.muster.sharding.delivery.LedgerEntry.Unneeded;
import dev.muster.sharding.delivery.LedgerPart;
import dev.muster.sharding.entity.RememberedEntities;
import dev.muster.sharding.request.Answer;
import dev.muster.sharding.request.EntityName;
import dev.muster.sharding.request.RequestKey;
import dev.muster.sharding.request.SendKey;
import dev.muster.sharding.request.Verdict;
import dev.muster.sharding.routing.ControlMessage.DrainShard;
import dev.muster.sharding.routing.ControlMessage.HandOffPrepared;
import dev.muster.sharding.routing.ControlMessage.HandOffWithdrawn;
import dev.muster.sharding.routing.ControlMessage.LocateShard;
import dev.muster.sharding.routing.ControlMessage.PrepareHandOff;
import dev.muster.sharding.routing.ControlMessage.ShardLocated;
import dev.muster.sharding.routing.ControlMessage.ShardReleased;
import dev.muster.sharding.storage.StoredEvent;
import dev.muster.sharding.storage.StoredLedger;
import dev.muster.sharding.storage.StoredState;
import dev.muster.sharding.transport.Batch;
import dev.muster.sharding.transport.Credit;
import dev.muster.sharding.transport.Position;
import java.io.IOException;
import java.io.NotSerializableException;
import java.net.URI;
import java.net.URL;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.SplittableRandom;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

class EnvelopeSerializerTest {
    private static final NodeId NODE = new NodeId("127.0.0.1", 17355, -42);
    private static final ShardingTallies TALLIES = new ShardingTallies();
    private static final EnvelopeSerializer SERIALIZER = new EnvelopeSerializer(TALLIES);

    private static final LedgerPart LEDGER = new LedgerPart(
            -5,
            List.of(new Answered(
                    new RequestKey("order-\u00e4", 17), "add", 18, Answer.success(new Cbor(new byte[] {4})))),
            List.of());

    private static final SendKey.Origin ORIGIN = new SendKey.Origin(new EntityName("Purse", "\u00e4"), -7);

    private static final LedgerPart MESSAGES = new LedgerPart(
            0,
            LEDGER.answers(),
            List.of(
                    new Life(-7, 12),
                    new Outgoing(12, new EntityName("Purse", "b"), new Encoded("add", Cbor.NONE), "tag"),
                    new Outgoing(13, new EntityName("Purse", "b"), new Encoded("add", Cbor.NONE), "", "00-a-b-01"),
                    new Reminder("traced", 1, new Encoded("add", Cbor.NONE), "", "00-a-b-01 state=1"),
                    new Settled(11),
                    new Incoming(ORIGIN, 3, Answer.of(Verdict.REJECTED, "no")),
                    new Forgotten(ORIGIN),
                    new ForgottenTo(2),
                    new Reminder("expire", 1_800_000_000_000L, new Encoded("add", Cbor.NONE), "UTC 0 6 * * 1"),
                    new Unneeded("gone")));

    static Stream<Envelope> envelopes() {
        Encoded encoded = new Encoded("add", new Cbor(new byte[] {1, 2, 3}));
        return Stream.of(
                Answer.success(Cbor.NONE),
                Answer.of(Verdict.REJECTED, "by must not be 0"),
                new StoredEvent("Counter", encoded),
                new StoredState(new Encoded("Counter", new Cbor(new byte[100_000]))),
                new StoredState(encoded, LEDGER),
                new StoredLedger(LEDGER),
                new StoredState(encoded, MESSAGES),
                new StoredLedger(MESSAGES),
                new AgendaEntries("Counter", List.of(new AgendaEntries.Entry("visits", Agenda.NEVER))),
                new RememberedEntities("Counter", List.of("visits", "\u00e4"), List.of("gone")),
                new LocateShard("Counter", 255, 7, NODE),
                new ShardLocated("Counter", 0, 7, NODE, 12),
                new DrainShard("Counter", 3, NODE, 12, 2),
                new ShardReleased("Counter", 3, NODE, 12),
                new PrepareHandOff("Counter", List.of(1, 2, 255), 9),
                new HandOffPrepared("Counter", List.of(), 9),
                new HandOffWithdrawn("Counter", List.of(3), 9),
                new Credit(NODE, -7, 3, 1, new Position(2, 130, 9_000)),
                new Batch(NODE, 7, 0, 1, new Position(2, 130, 9_000), 1, new Cbor(new byte[] {1, 2, 9, 0})));
    }

    @ParameterizedTest
    @MethodSource("envelopes")
    void an_envelope_survives_the_wire(Envelope envelope) throws NotSerializableException {
        byte[] bytes = SERIALIZER.toBinary(envelope);

        assertThat(SERIALIZER.fromBinary(bytes, SERIALIZER.manifest(envelope))).isEqualTo(envelope);
    }

    @ParameterizedTest
    @MethodSource("envelopes")
    void a_cut_frame_is_refused_and_counted(Envelope envelope) {
        byte[] bytes = SERIALIZER.toBinary(envelope);
        long before = TALLIES.malformedFrames.sum();

        assertThatExceptionOfType(NotSerializableException.class)
                .isThrownBy(() ->
                        SERIALIZER.fromBinary(Arrays.copyOf(bytes, bytes.length - 1), SERIALIZER.manifest(envelope)));

        assertThat(TALLIES.malformedFrames.sum() - before).isEqualTo(1);
    }

    @ParameterizedTest
    @ValueSource(strings = {"A", "E", "S", "T", "K", "L", "B", "C", "OB", "OO", "OC", "OR", "HP", "HD", "X", ""})
    void hostile_bytes_are_refused_as_not_serializable_and_nothing_else(String manifest) {
        long seed = 42;
        SplittableRandom random = new SplittableRandom(seed);
        int refused = 0;
        for (int round = 0; round < 2_000; round++) {
            byte[] bytes = new byte[random.nextInt(40)];
            random.nextBytes(bytes);
            if (bytes.length > 0 && random.nextBoolean()) {
                bytes[0] = 1;
            }
            try {
                SERIALIZER.fromBinary(bytes, manifest);
            } catch (NotSerializableException expected) {
                refused++;
            }
        }
        assertThat(refused).as("seed %d", seed).isGreaterThan(1_900);
    }

    @Test
    void a_length_is_checked_before_it_is_allocated() {
        byte[] bytes = {1, 0, -1, -1, -1, -1, 7};

        assertThatExceptionOfType(NotSerializableException.class)
                .isThrownBy(() -> SERIALIZER.fromBinary(bytes, "S"))
                .withMessageContaining("number must be between 0 and");
    }

    @Test
    void the_corpus_of_the_fuzz_test_has_an_envelope_of_every_kind_and_frames_that_are_refused() throws IOException {
        TreeSet<String> kinds = new TreeSet<>();
        int refused = 0;
        for (byte[] input : corpus()) {
            String manifest = EnvelopeFuzzTest.MANIFESTS.get(input[0]);
            try {
                SERIALIZER.fromBinary(Arrays.copyOfRange(input, 1, input.length), manifest);
                kinds.add(manifest);
            } catch (NotSerializableException malformed) {
                refused++;
            }
        }

        assertThat(kinds).containsExactlyInAnyOrderElementsOf(EnvelopeFuzzTest.MANIFESTS);
        assertThat(refused).isGreaterThanOrEqualTo(14);
    }

    private static List<byte[]> corpus() throws IOException {
        URL directory = EnvelopeSerializerTest.class.getResource("EnvelopeFuzzTestInputs");
        List<byte[]> inputs = new ArrayList<>();
        try (Stream<Path> files = Files.list(Path.of(URI.create(String.valueOf(directory))))) {
            for (Path file : files.sorted().toList()) {
                inputs.add(Files.readAllBytes(file));
            }
        }
        return inputs;
    }
}
