package dev.muster.entities.delivery;

import static org.assertj.core.api.Assertions.assertThat;

import dev.muster.entities.foundation.request.EncodedReply;
import dev.muster.entities.foundation.request.FailureCodec;
import dev.muster.entities.foundation.request.IdempotencyKey;
import dev.muster.entities.foundation.request.ReplyStatus;
import dev.muster.entities.foundation.request.RequestFingerprint;
import dev.muster.entities.foundation.request.WireFields;
import dev.muster.entityapi.codec.Cbor;
import dev.muster.membership.wire.FrameReader;
import dev.muster.membership.wire.FrameWriter;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

/** A fingerprint is stored without a change to the format of stored replies. */
class StoredFingerprintTest {
    private static final IdempotencyKey KEY = new IdempotencyKey(
            "k", 17, new RequestFingerprint(new RequestFingerprint.Hash(1, -2), new RequestFingerprint.Hash(-3, 4)));

    static List<EncodedReply> answers() {
        return List.of(
                EncodedReply.success(new Cbor(new byte[24])),
                EncodedReply.failure(ReplyStatus.REJECTED, "A".repeat(32)),
                EncodedReply.failure(ReplyStatus.REJECTED, ""),
                FailureCodec.rejected("x", "no"),
                FailureCodec.rejected("x".repeat(22), "a code that would fill the size of a fingerprint"),
                FailureCodec.rejected("x".repeat(64), "no"));
    }

    @ParameterizedTest
    @MethodSource("answers")
    void a_reply_is_read_back_with_or_without_its_fingerprint(EncodedReply answer) {
        DeliveryRecord stored = new DeliveryRecord(
                0,
                List.of(
                        new StoredReply(KEY, "Add", 18, answer),
                        new StoredReply(
                                KEY.withFingerprint(
                                        KEY.fingerprint().withPrincipal(RequestFingerprint.hashPrincipal("ann"))),
                                "Add",
                                18,
                                answer),
                        new StoredReply(new IdempotencyKey("plain", 17), "Add", 18, answer)),
                List.of());

        assertThat(DeliveryRecordCodec.readRepliesOnly(write(stored))).isEqualTo(stored);
    }

    @ParameterizedTest
    @MethodSource("answers")
    void a_reader_without_fingerprints_finds_the_same_key_and_result(EncodedReply answer) {
        FrameReader in = write(DeliveryRecord.ofReply(new StoredReply(KEY, "Add", 18, answer)));

        assertThat(List.of(in.readZigzag(), in.readVarint())).containsExactly(0L, 1L);
        assertThat(WireFields.readIdempotencyKey(in)).isEqualTo(new IdempotencyKey("k", 17));
        assertThat(WireFields.readName(in)).isEqualTo("Add");
        assertThat(in.readZigzag()).isEqualTo(18);
        assertThat(resultOf(WireFields.readReply(in))).isEqualTo(resultOf(answer));
        assertThat(in.remaining()).isZero();
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 90, 91, 200})
    void the_contexts_of_calls_are_read_back_and_leave_the_replies_as_439c92586_stores_them(int count) {
        List<StoredReply> withContexts = new ArrayList<>();
        List<StoredReply> without = new ArrayList<>();
        RequestFingerprint ann = KEY.fingerprint().withPrincipal(RequestFingerprint.hashPrincipal("ann"));
        for (int index = 0; index < count; index++) {
            EncodedReply answer = answers().get(index % answers().size());
            long context = index % 3 == 1 ? RequestFingerprint.UNKNOWN : -1 - index;
            withContexts.add(new StoredReply(KEY.withFingerprint(ann.withSeparateContext(context)), "Add", 18, answer));
            without.add(new StoredReply(KEY.withFingerprint(ann), "Add", 18, answer));
        }
        DeliveryRecord stored = new DeliveryRecord(0, withContexts, List.of(new DeliveryEntry.ReminderRemoved("own")));

        FrameWriter out = new FrameWriter(1);
        DeliveryRecordCodec.writeWithEntries(stored, out);

        assertThat(DeliveryRecordCodec.readWithEntries(new FrameReader(out.toBytes(), 1)))
                .isEqualTo(stored);
        assertThat(DeliveryRecordCodec.readRepliesOnly(new FrameReader(out.toBytes(), 1))
                        .replies())
                .isEqualTo(without);
    }

    @Test
    void a_reply_of_439c92586_answers_any_context_but_no_other_principal() {
        IdempotencyKey ann =
                KEY.withFingerprint(KEY.fingerprint().withPrincipal(RequestFingerprint.hashPrincipal("ann")));
        RequestFingerprint retry = ann.fingerprint().withSeparateContext(-7);

        assertThat(KEY.withFingerprint(retry).hasOtherCallerThan(ann)).isFalse();
        assertThat(KEY.withFingerprint(retry).hasOtherCallerThan(KEY)).isFalse();
        assertThat(KEY.withFingerprint(retry).hasOtherCallerThan(new IdempotencyKey("k", 17)))
                .isFalse();
        assertThat(KEY.withFingerprint(retry.withPrincipal(RequestFingerprint.hashPrincipal("bob")))
                        .hasOtherCallerThan(ann))
                .isTrue();
    }

    private static Object resultOf(EncodedReply answer) {
        return answer.status() == ReplyStatus.SUCCESS ? answer.value() : answer.text();
    }

    private static FrameReader write(DeliveryRecord stored) {
        FrameWriter out = new FrameWriter(1);
        DeliveryRecordCodec.writeRepliesOnly(stored, out);
        return new FrameReader(out.toBytes(), 1);
    }
}
