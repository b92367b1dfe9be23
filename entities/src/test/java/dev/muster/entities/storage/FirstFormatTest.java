package dev.muster.entities.storage;

import static org.assertj.core.api.Assertions.assertThat;

import dev.muster.entities.delivery.ArchiveHead;
import dev.muster.entities.delivery.DeliveryEntry.Generation;
import dev.muster.entities.delivery.DeliveryEntry.HandledMessage;
import dev.muster.entities.delivery.DeliveryEntry.LegacyErasure;
import dev.muster.entities.delivery.DeliveryEntry.OutgoingMessage;
import dev.muster.entities.delivery.DeliveryEntry.PipeEpoch;
import dev.muster.entities.delivery.DeliveryEntry.ProcessContext;
import dev.muster.entities.delivery.DeliveryEntry.Reminder;
import dev.muster.entities.delivery.DeliveryEntry.ReminderRemoved;
import dev.muster.entities.delivery.DeliveryEntry.RepliesArchived;
import dev.muster.entities.delivery.DeliveryRecord;
import dev.muster.entities.delivery.DeliveryRecordCodec;
import dev.muster.entities.delivery.FirstRecordFormat;
import dev.muster.entities.delivery.StoredReply;
import dev.muster.entities.entity.RememberedEntities;
import dev.muster.entities.foundation.request.EncodedReply;
import dev.muster.entities.foundation.request.EntityName;
import dev.muster.entities.foundation.request.FailureCodec;
import dev.muster.entities.foundation.request.IdempotencyKey;
import dev.muster.entities.foundation.request.OutboxMessageKey;
import dev.muster.entities.foundation.request.ReplyStatus;
import dev.muster.entities.foundation.request.RequestFingerprint;
import dev.muster.entityapi.codec.Cbor;
import dev.muster.entityapi.codec.EncodedValue;
import dev.muster.membership.store.JournalEntry;
import dev.muster.membership.wire.Extensions;
import dev.muster.membership.wire.FrameReader;
import dev.muster.sharding.RequestContext;
import java.io.IOException;
import java.io.InputStream;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Properties;
import java.util.UUID;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;

/** Reads frames that bd94942b2 has written, with every form that it stored in disguise. */
class FirstFormatTest {
    private static final Properties FRAMES = new Properties();
    private static final RequestContext ANN = RequestContext.of("user", "ann");
    private static final EncodedValue RING = new EncodedValue("Ring", Cbor.EMPTY);

    @BeforeAll
    static void loadFrames() throws IOException {
        try (InputStream in = FirstFormatTest.class.getResourceAsStream("bd94942b2-frames.properties")) {
            FRAMES.load(in);
        }
    }

    @Test
    void a_fingerprint_is_taken_out_of_each_kind_of_reply() {
        DeliveryRecord read = FirstRecordFormat.readReplies(open("replies"));

        assertThat(read.evictedBeforeMillis()).isEqualTo(-5);
        assertThat(meaningOf(read.replies())).isEqualTo(meaningOf(replies(28, false)));
    }

    @Test
    void each_reply_gets_its_caller() {
        DeliveryRecord read = FirstRecordFormat.readChanges(open("callers"));

        assertThat(meaningOf(read.replies())).isEqualTo(meaningOf(replies(91, true)));
        assertThat(read.entries()).containsExactly(new ReminderRemoved("own"));
    }

    @Test
    void marks_become_entries_and_the_removals_of_an_application_stay() {
        DeliveryRecord read = FirstRecordFormat.readChanges(open("entries"));

        assertThat(read.entries())
                .containsExactly(
                        new Generation(-7, 12),
                        new OutgoingMessage(12, new EntityName("Purse", "b"), RING, "tag")
                                .withTraceContext("00-a-b-01")
                                .withContext(ANN),
                        new Reminder("ring", 1, RING, "Z 0 0 * * *").withContext(ANN),
                        new LegacyErasure(true, 12, 0),
                        new LegacyErasure(false, 1, -1),
                        new HandledMessage(
                                new OutboxMessageKey.Origin(new EntityName("Purse", "a"), -7),
                                3,
                                FailureCodec.rejected("x", "no")),
                        new ReminderRemoved("muster-context user=ann"),
                        new ReminderRemoved("muster-erased 5"),
                        new ProcessContext(ANN),
                        new PipeEpoch(9),
                        new RepliesArchived(1, ArchiveHead.inFirstFormat(new UUID(2, -3), 4, 5), "a key", 6));
        assertThat(storeAgain(new StoredState(RING, read)).deliveryState().entries())
                .containsExactlyInAnyOrderElementsOf(read.entries());
    }

    @Test
    void a_snapshot_keeps_its_erasure_and_its_event_counts() {
        DeliveryRecord read = storeAgain(StoredState.read(open("snapshot"))).deliveryState();

        assertThat(read.entries()).containsExactly(new RepliesArchived(1, null, "", 0));
        assertThat(EntityGenerations.readErasure(read)).isEqualTo(1 << 20);
        assertThat(EventCounter.restore(2, 6, read).deletableUpTo()).isEqualTo(3);
    }

    @Test
    void an_event_keeps_its_context() {
        assertThat(StoredEvent.read(open("event"))).isEqualTo(new StoredEvent("Purse", RING, ANN));
    }

    @Test
    void an_empty_id_marks_a_remembered_entity() {
        assertThat(RememberedEntities.read(open("remembered")))
                .isEqualTo(
                        new RememberedEntities("Purse", List.of("b", "a"), List.of(), List.of("b"), Extensions.NONE));
    }

    @Test
    void a_patch_log_continues_after_its_interrupted_checkpoint() {
        PatchedState recovered = new PatchedState(StoredState.readCheckpoint(open("checkpoint"), frame("checkpoint"))
                .checkpoint());
        recovered.replay(List.of(entry(5, StoredPatch.read(open("patch")))), 5);
        assertThat(recovered.decode()).isEqualTo(purse(201, 4));

        byte[] checkpoint = recovered.decode().with(recovered.toCheckpoint()).toFrame();
        StoredPatch patch = recovered.patchTo(purse(202, 4), StoredPatch.FollowUp.NONE);

        PatchedState next = new PatchedState(
                StoredState.readCheckpoint(open(checkpoint), checkpoint).checkpoint());
        next.replay(List.of(entry(6, patch)), 6);
        assertThat(next.decode()).isEqualTo(purse(202, 4));
    }

    private static JournalEntry entry(long sequenceNr, StoredPatch patch) {
        return new JournalEntry(sequenceNr, patch, 0, "", "", null);
    }

    private static StoredState purse(int bytes, int replyCount) {
        return new StoredState(
                new EncodedValue("Purse", new Cbor(new byte[bytes])),
                new DeliveryRecord(0, replies(replyCount, true), List.of(new ProcessContext(ANN))));
    }

    private static List<StoredReply> replies(int count, boolean hasContexts) {
        List<EncodedReply> answers = List.of(
                EncodedReply.success(new Cbor(new byte[24])),
                EncodedReply.failure(ReplyStatus.REJECTED, "A".repeat(32)),
                EncodedReply.failure(ReplyStatus.REJECTED, ""),
                FailureCodec.rejected("x", "no"),
                FailureCodec.rejected("x".repeat(22), "no"),
                FailureCodec.rejected("x".repeat(64), "no", true),
                EncodedReply.failure(ReplyStatus.FORGOTTEN, "gone"));
        List<StoredReply> replies = new ArrayList<>();
        for (int index = 0; index < count; index++) {
            RequestFingerprint content = new RequestFingerprint(
                            new RequestFingerprint.Hash(1, -2), new RequestFingerprint.Hash(-3, index))
                    .withSeparateContext(hasContexts && index % 3 != 1 ? -1 - index : RequestFingerprint.UNKNOWN);
            RequestFingerprint fingerprint = switch (index % 4) {
                case 0 -> content;
                case 1 -> content.withPrincipal(-5);
                case 2 -> content.withSender(7);
                default -> null;
            };
            replies.add(new StoredReply(
                    new IdempotencyKey("k" + index, 17, fingerprint), "Add", 18, answers.get(index % 7)));
        }
        return replies;
    }

    /** A stored code may have padding, so failures are compared as their callers get them. */
    private static List<List<Object>> meaningOf(List<StoredReply> replies) {
        return replies.stream()
                .map(reply -> List.<Object>of(
                        reply.key(),
                        reply.requestName(),
                        reply.repliedAtMillis(),
                        reply.answer().status() == ReplyStatus.SUCCESS
                                ? reply.answer()
                                : FailureCodec.decode(reply.answer())))
                .toList();
    }

    private static StoredState storeAgain(StoredState stored) {
        return StoredState.read(open(stored.toFrame()));
    }

    private static FrameReader open(String name) {
        return open(frame(name));
    }

    private static FrameReader open(byte[] frame) {
        return new FrameReader(frame, DeliveryRecordCodec.VERSION);
    }

    private static byte[] frame(String name) {
        return Base64.getDecoder().decode(FRAMES.getProperty(name));
    }
}
