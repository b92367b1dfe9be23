package dev.muster.sharding.cluster.routing;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

import dev.muster.entities.delivery.DeliveryEntry;
import dev.muster.entities.delivery.DeliveryEntry.EvictionWatermark;
import dev.muster.entities.delivery.DeliveryEntry.Generation;
import dev.muster.entities.delivery.DeliveryEntry.HandledMessage;
import dev.muster.entities.delivery.DeliveryEntry.MessageSettled;
import dev.muster.entities.delivery.DeliveryEntry.OutgoingMessage;
import dev.muster.entities.delivery.DeliveryEntry.Reminder;
import dev.muster.entities.delivery.DeliveryEntry.ReminderRemoved;
import dev.muster.entities.delivery.DeliveryEntry.SenderEvicted;
import dev.muster.entities.delivery.DeliveryRecord;
import dev.muster.entities.delivery.StoredReply;
import dev.muster.entities.delivery.WakeupEntries;
import dev.muster.entities.delivery.WakeupSchedule;
import dev.muster.entities.entity.RememberedEntities;
import dev.muster.entities.foundation.request.EncodedReply;
import dev.muster.entities.foundation.request.EntityName;
import dev.muster.entities.foundation.request.IdempotencyKey;
import dev.muster.entities.foundation.request.OutboxMessageKey;
import dev.muster.entities.foundation.request.ReplyStatus;
import dev.muster.entities.storage.StoredDeliveryState;
import dev.muster.entities.storage.StoredEvent;
import dev.muster.entities.storage.StoredState;
import dev.muster.entityapi.codec.Cbor;
import dev.muster.entityapi.codec.EncodedValue;
import dev.muster.entityapi.protocol.Envelope;
import dev.muster.entityapi.protocol.ShardingStats;
import dev.muster.membership.NodeId;
import dev.muster.membership.wire.Extensions;
import dev.muster.sharding.RequestContext;
import dev.muster.sharding.cluster.placement.LoadReport;
import dev.muster.sharding.cluster.placement.ShardId;
import dev.muster.sharding.cluster.placement.StoreAccessReport;
import dev.muster.sharding.cluster.routing.ControlMessage.DrainShard;
import dev.muster.sharding.cluster.routing.ControlMessage.HandOffPrepared;
import dev.muster.sharding.cluster.routing.ControlMessage.HandOffWithdrawn;
import dev.muster.sharding.cluster.routing.ControlMessage.LocateShard;
import dev.muster.sharding.cluster.routing.ControlMessage.PrepareHandOff;
import dev.muster.sharding.cluster.routing.ControlMessage.ShardLocated;
import dev.muster.sharding.cluster.routing.ControlMessage.ShardReleased;
import dev.muster.sharding.cluster.transport.Pauses;
import dev.muster.sharding.cluster.transport.StreamBatch;
import dev.muster.sharding.cluster.transport.StreamCredit;
import dev.muster.sharding.cluster.transport.StreamPosition;
import java.io.IOException;
import java.io.NotSerializableException;
import java.net.URI;
import java.net.URL;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

@Tag("extended")
class EnvelopeSerializerTest {
    private static final NodeId NODE = new NodeId("127.0.0.1", 17355, -42);
    private static final ShardingStats TALLIES = new ShardingStats();
    private static final EnvelopeSerializer SERIALIZER = new EnvelopeSerializer(TALLIES);

    private static final DeliveryRecord LEDGER = new DeliveryRecord(
            -5,
            List.of(new StoredReply(
                    new IdempotencyKey("order-\u00e4", 17), "add", 18, EncodedReply.success(new Cbor(new byte[] {4})))),
            List.of());

    private static final OutboxMessageKey.Origin ORIGIN =
            new OutboxMessageKey.Origin(new EntityName("Purse", "\u00e4"), -7);

    private static final RequestContext CONTEXT =
            RequestContext.of("user", "\u00e4=b").with("tenant", "");

    private static final DeliveryRecord MESSAGES = new DeliveryRecord(
            0,
            LEDGER.replies(),
            List.of(
                    new Generation(-7, 12),
                    new OutgoingMessage(12, new EntityName("Purse", "b"), new EncodedValue("add", Cbor.EMPTY), "tag"),
                    new OutgoingMessage(
                            13,
                            new EntityName("Purse", "b"),
                            new EncodedValue("add", Cbor.EMPTY),
                            "",
                            true,
                            "00-a-b-01",
                            CONTEXT,
                            Extensions.NONE),
                    new Reminder("untraced", 1, new EncodedValue("add", Cbor.EMPTY), "").withContext(CONTEXT),
                    new Reminder(
                            "traced",
                            1,
                            new EncodedValue("add", Cbor.EMPTY),
                            "",
                            "00-a-b-01 state=1",
                            RequestContext.empty(),
                            Extensions.NONE),
                    new MessageSettled(11),
                    new HandledMessage(ORIGIN, 3, EncodedReply.failure(ReplyStatus.REJECTED, "no")),
                    new SenderEvicted(ORIGIN),
                    new EvictionWatermark(2),
                    new Reminder("expire", 1_800_000_000_000L, new EncodedValue("add", Cbor.EMPTY), "UTC 0 6 * * 1"),
                    new ReminderRemoved("gone"),
                    new DeliveryEntry.ProcessContext(CONTEXT)));

    static Stream<Envelope> envelopes() {
        EncodedValue encoded = new EncodedValue("add", new Cbor(new byte[] {1, 2, 3}));
        return Stream.of(
                EncodedReply.success(Cbor.EMPTY),
                EncodedReply.failure(ReplyStatus.REJECTED, "by must not be 0"),
                new StoredEvent("Counter", encoded),
                new StoredEvent("Counter", encoded, CONTEXT),
                new StoredState(new EncodedValue("Counter", new Cbor(new byte[100_000]))),
                new StoredState(encoded, LEDGER),
                new StoredDeliveryState(LEDGER),
                new StoredState(encoded, MESSAGES),
                new StoredDeliveryState(MESSAGES),
                new WakeupEntries("Counter", List.of(new WakeupEntries.Entry("visits", WakeupSchedule.NEVER))),
                new RememberedEntities("Counter", List.of("visits", "\u00e4"), List.of("gone")),
                RememberedEntities.adding("Counter", Set.of("visits"), Set.of("visits"), Extensions.NONE),
                new LocateShard("Counter", 255, 7, NODE),
                new ShardLocated("Counter", 0, 7, NODE, 12),
                new DrainShard("Counter", 3, NODE, 12, 2),
                new ShardReleased("Counter", 3, NODE, 12),
                new PrepareHandOff("Counter", List.of(1, 2, 255), 9),
                new HandOffPrepared("Counter", List.of(), 9),
                new HandOffWithdrawn("Counter", List.of(3), 9),
                new ControlMessage.ForgetHomes("Counter", List.of(3, 255)),
                new ControlMessage.ShardsMoved("Counter", List.of(3, 255)),
                new ControlMessage.OwnerNotices(
                        "Counter",
                        List.of(
                                new ControlMessage.DrainShard("Counter", 3, NODE, 4, 5),
                                new ControlMessage.ShardReleased("Counter", 6, NODE, 7))),
                new StreamBatch(
                        NODE,
                        7,
                        0,
                        1,
                        StreamPosition.START,
                        0,
                        new Cbor(new byte[] {1}),
                        0,
                        new StreamBatch.Credit(4, new StreamPosition(2, 130, 9_000))),
                new StoreAccessReport(List.of("Counter", "Cart")),
                new ControlMessage.QueryLoad("Counter"),
                new ControlMessage.LoadReported(
                        "Counter",
                        new LoadReport(
                                List.of(new LoadReport.ShardRate(new ShardId(3), 12.5)),
                                new LoadReport.BusiestEntity("\u20ac".repeat(500), new ShardId(3), 80))),
                new ControlMessage.LoadReported("Counter", new LoadReport(List.of(), null)),
                new StreamCredit(NODE, -7, 3, 1, new StreamPosition(2, 130, 9_000)),
                new StreamBatch(
                        NODE, 7, 0, 1, new StreamPosition(2, 130, 9_000), 1, new Cbor(new byte[] {1, 2, 9, 0})));
    }

    static Stream<Envelope> framesOfAResend() {
        return Stream.of(
                new StreamCredit(NODE, -7, 3, 1, new StreamPosition(2, 130, 9_000), Pauses.NONE, 0),
                new StreamBatch(NODE, 7, 0, 1, new StreamPosition(2, 130, 9_000), 0, new Cbor(new byte[] {1}), 3));
    }

    @ParameterizedTest
    @MethodSource({"envelopes", "framesOfAResend"})
    void every_envelope_round_trips(Envelope envelope) throws NotSerializableException {
        byte[] bytes = SERIALIZER.toBinary(envelope);

        assertThat(SERIALIZER.fromBinary(bytes, SERIALIZER.manifest(envelope))).isEqualTo(envelope);
    }

    @ParameterizedTest
    @MethodSource({"envelopes", "framesOfAResend"})
    void a_truncated_frame_is_rejected_and_counted(Envelope envelope) {
        byte[] bytes = SERIALIZER.toBinary(envelope);
        long before = TALLIES.malformedFrames.sum();

        assertThatExceptionOfType(NotSerializableException.class)
                .isThrownBy(() ->
                        SERIALIZER.fromBinary(Arrays.copyOf(bytes, bytes.length - 1), SERIALIZER.manifest(envelope)));

        assertThat(TALLIES.malformedFrames.sum() - before).isEqualTo(1);
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "A", "E", "S", "T", "U", "SC", "SP", "K", "M", "L", "W", "B", "C", "OB", "OO", "OC", "OR", "HP", "HD",
                "X", ""
            })
    void malformed_bytes_only_ever_throw_not_serializable(String manifest) {
        long seed = 42;
        SplittableRandom random = new SplittableRandom(seed);
        int refused = 0;
        for (int round = 0; round < 2_000; round++) {
            byte[] bytes = new byte[random.nextInt(40)];
            random.nextBytes(bytes);
            if (bytes.length > 0 && random.nextBoolean()) {
                bytes[0] = (byte) (1 + random.nextInt(2));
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
    void the_fuzz_corpus_contains_every_envelope_kind_and_malformed_frames() throws IOException {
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
