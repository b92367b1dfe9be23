package dev.muster.sharding.core.delivery;

import static org.assertj.core.api.Assertions.assertThat;

import dev.muster.membership.wire.FrameReader;
import dev.muster.membership.wire.FrameWriter;
import dev.muster.sharding.foundation.codec.Cbor;
import dev.muster.sharding.foundation.request.EncodedReply;
import dev.muster.sharding.foundation.request.FailureCodec;
import dev.muster.sharding.foundation.request.IdempotencyKey;
import dev.muster.sharding.foundation.request.ReplyStatus;
import dev.muster.sharding.foundation.request.RequestFingerprint;
import dev.muster.sharding.foundation.request.WireFields;
import java.util.List;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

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
                                KEY.withFingerprint(KEY.fingerprint().withCaller(RequestFingerprint.callerOf("ann"))),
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

    private static Object resultOf(EncodedReply answer) {
        return answer.status() == ReplyStatus.SUCCESS ? answer.value() : answer.text();
    }

    private static FrameReader write(DeliveryRecord stored) {
        FrameWriter out = new FrameWriter(1);
        DeliveryRecordCodec.writeRepliesOnly(stored, out);
        return new FrameReader(out.toBytes(), 1);
    }
}
