package dev.muster.entities.delivery;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.muster.entities.delivery.DeliveryEntry.Generation;
import dev.muster.entities.delivery.DeliveryEntry.HandledMessage;
import dev.muster.entities.delivery.DeliveryEntry.OutgoingMessage;
import dev.muster.entities.delivery.DeliveryEntry.PipeEpoch;
import dev.muster.entities.delivery.DeliveryEntry.ProcessContext;
import dev.muster.entities.delivery.DeliveryEntry.Reminder;
import dev.muster.entities.delivery.DeliveryEntry.ReminderRemoved;
import dev.muster.entities.delivery.DeliveryEntry.RepliesArchived;
import dev.muster.entities.foundation.request.EncodedReply;
import dev.muster.entities.foundation.request.EntityName;
import dev.muster.entities.foundation.request.IdempotencyKey;
import dev.muster.entities.foundation.request.OutboxMessageKey;
import dev.muster.entities.foundation.request.ReplyStatus;
import dev.muster.entityapi.codec.Cbor;
import dev.muster.entityapi.codec.EncodedValue;
import dev.muster.membership.wire.Extension;
import dev.muster.membership.wire.Extensions;
import dev.muster.membership.wire.FrameReader;
import dev.muster.membership.wire.FrameWriter;
import dev.muster.membership.wire.UnknownExtensionException;
import dev.muster.sharding.RequestContext;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.UUID;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** An entity meets the extensions of a newer release in its stored data. */
class NewerRecordsTest {
    private static final EncodedValue RING = new EncodedValue("Ring", Cbor.EMPTY);
    private static final RequestContext ANN = RequestContext.of("user", "ann");
    private static final Extensions OPTIONAL = Extensions.of(Extension.optional(99, out -> out.writeString("new")));
    private static final Extensions REQUIRED = Extensions.of(Extension.required(99, out -> {}));

    private static List<DeliveryRecord> recordsWith(Extensions newer) {
        EncodedReply answer = new EncodedReply(ReplyStatus.SUCCESS, "", Cbor.EMPTY, newer);
        OutgoingMessage message = new OutgoingMessage(1, new EntityName("Purse", "b"), RING, "");
        return List.of(
                DeliveryRecord.EMPTY.withExtensions(newer),
                DeliveryRecord.ofReply(new StoredReply(new IdempotencyKey("k", 17), "Add", 18, answer)),
                recordOf(new HandledMessage(new OutboxMessageKey.Origin(new EntityName("Purse", "a"), 1), 3, answer)),
                recordOf(new Generation(1, 1), message.withContext(ANN).withSkipped(newer)),
                recordOf(new Reminder("ring", 1, RING, "").withSkipped(newer).repeatedAt(2)));
    }

    static List<DeliveryRecord> optional() {
        return recordsWith(OPTIONAL);
    }

    static List<DeliveryRecord> required() {
        return recordsWith(REQUIRED);
    }

    @ParameterizedTest
    @MethodSource("optional")
    void an_optional_extension_is_still_stored_after_a_later_write(DeliveryRecord newer) {
        DeliveryState state = new DeliveryState(ReplyRetention.DEFAULT, 1);

        state.apply(decode(encode(newer)));
        state.onWriteStored(state.prepareWrite(List.of(new ReminderRemoved("other")), List.of(), 0));

        assertThat(decode(encode(state.toFullRecord()))).isEqualTo(newer);
    }

    @ParameterizedTest
    @MethodSource("required")
    void a_required_extension_is_refused(DeliveryRecord newer) {
        assertThatThrownBy(() -> decode(encode(newer))).isInstanceOf(UnknownExtensionException.class);
    }

    @Test
    void an_erasure_removes_the_extensions() {
        DeliveryState state = new DeliveryState(ReplyRetention.DEFAULT, 1);
        state.apply(DeliveryRecord.EMPTY.withExtensions(OPTIONAL));

        assertThat(state.toTombstone()).isEqualTo(DeliveryRecord.EMPTY);
    }

    @Test
    void contexts_epochs_and_archives_are_not_stored_as_reminders() {
        DeliveryRecord stored = recordOf(
                new Reminder("ring", 1, RING, "").withContext(ANN),
                new ReminderRemoved("muster-pipes 5"),
                new ProcessContext(ANN),
                new PipeEpoch(9),
                new RepliesArchived(1, ArchiveHead.inFirstFormat(new UUID(2, 3), 4, 5), "k", 6));

        byte[] bytes = encode(stored);

        assertThat(new String(bytes, StandardCharsets.ISO_8859_1)).containsOnlyOnce("muster-");
        assertThat(decode(bytes)).isEqualTo(stored);
    }

    private static DeliveryRecord recordOf(DeliveryEntry... entries) {
        return new DeliveryRecord(0, List.of(), List.of(entries));
    }

    private static byte[] encode(DeliveryRecord stored) {
        FrameWriter out = new FrameWriter(DeliveryRecordCodec.VERSION);
        DeliveryRecordCodec.write(stored, out);
        return out.finish();
    }

    private static DeliveryRecord decode(byte[] bytes) {
        return DeliveryRecordCodec.read(new FrameReader(bytes, DeliveryRecordCodec.VERSION));
    }
}
