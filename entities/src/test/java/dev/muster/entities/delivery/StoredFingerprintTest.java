package dev.muster.entities.delivery;

import static org.assertj.core.api.Assertions.assertThat;

import dev.muster.entities.foundation.request.EncodedReply;
import dev.muster.entities.foundation.request.FailureCodec;
import dev.muster.entities.foundation.request.IdempotencyKey;
import dev.muster.entities.foundation.request.ReplyStatus;
import dev.muster.entities.foundation.request.RequestFingerprint;
import dev.muster.entityapi.codec.Cbor;
import dev.muster.membership.wire.FrameReader;
import dev.muster.membership.wire.FrameWriter;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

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
                                KEY.withFingerprint(KEY.fingerprint()
                                        .withPrincipal(RequestFingerprint.hashPrincipal("ann"))
                                        .withSeparateContext(-7)
                                        .withSender(5)),
                                "Add",
                                18,
                                answer),
                        new StoredReply(new IdempotencyKey("plain", 17), "Add", 18, answer)),
                List.of());

        assertThat(DeliveryRecordCodec.read(write(stored))).isEqualTo(stored);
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

    private static FrameReader write(DeliveryRecord stored) {
        FrameWriter out = new FrameWriter(DeliveryRecordCodec.VERSION);
        DeliveryRecordCodec.write(stored, out);
        return new FrameReader(out.toBytes(), DeliveryRecordCodec.VERSION);
    }
}
