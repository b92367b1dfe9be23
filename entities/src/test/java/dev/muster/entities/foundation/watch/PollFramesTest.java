package dev.muster.entities.foundation.watch;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.code_intelligence.jazzer.junit.FuzzTest;
import dev.muster.entities.foundation.request.WatchKey;
import dev.muster.entities.foundation.request.WireFields;
import dev.muster.entityapi.codec.Cbor;
import dev.muster.entityapi.codec.EncodedValue;
import dev.muster.membership.wire.FrameReader;
import dev.muster.membership.wire.FrameWriter;
import dev.muster.membership.wire.MalformedFrameException;
import dev.muster.sharding.Update.GapReason;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The encoding of polls and their results. With {@code JAZZER_FUZZ=1}, Jazzer searches for inputs that break it. */
class PollFramesTest {
    private static final PollResult RESULT = new PollResult(
            -5, 1, 3, 4, GapReason.DELETED, List.of(new PollResult.Entry(2, new EncodedValue("A", new Cbor(new byte[] {1
            })))));

    @ParameterizedTest
    @CsvSource({"0, 0, -1, true", "-9223372036854775808, -1, 9223372036854775807, false"})
    void a_poll_survives_a_round_trip(long feedId, long epoch, long position, boolean isImmediate) {
        WatchKey key = new WatchKey(feedId, epoch, position, isImmediate);
        FrameWriter out = new FrameWriter(1);

        WireFields.write(key, out);

        assertThat(WireFields.readWatchKey(new FrameReader(out.toBytes(), 1))).isEqualTo(key);
    }

    @Test
    void a_result_survives_a_round_trip() {
        assertThat(PollResult.decode(RESULT.toReply().value())).isEqualTo(RESULT);
    }

    @ParameterizedTest
    @CsvSource({"OWNER_CHANGED, 01", "FELL_BEHIND, 02", "DELETED, 03", "ERASED, 04", "UNKNOWN_POSITION, 05"})
    void the_encoding_of_a_gap_never_changes(GapReason reason, String code) {
        PollResult result = new PollResult(0, 1, 2, 3, reason, List.of());

        assertThat(HexFormat.of().formatHex(result.toReply().value().bytes()))
                .isEqualTo("02" + "0000000000000000" + "020406" + code + "00");
    }

    @Test
    void a_truncated_result_is_malformed() {
        byte[] frame = RESULT.toReply().value().bytes();

        for (int length = 0; length < frame.length; length++) {
            Cbor truncated = new Cbor(Arrays.copyOf(frame, length));
            assertThatThrownBy(() -> PollResult.decode(truncated)).isInstanceOf(MalformedFrameException.class);
        }
    }

    @Test
    void a_corrupted_result_is_decoded_or_malformed() {
        Random random = new Random(1);
        for (int round = 0; round < 10_000; round++) {
            byte[] frame = RESULT.toReply().value().bytes().clone();
            frame[random.nextInt(frame.length)] = (byte) random.nextInt();
            frame[random.nextInt(frame.length)] = (byte) random.nextInt();
            requireDecodedOrMalformed(frame);
        }
    }

    @FuzzTest(maxDuration = "60s")
    void any_bytes_are_a_result_or_malformed(byte[] bytes) {
        requireDecodedOrMalformed(bytes);
    }

    private static void requireDecodedOrMalformed(byte[] bytes) {
        PollResult result;
        try {
            result = PollResult.decode(new Cbor(bytes));
        } catch (MalformedFrameException malformed) {
            return;
        }
        assertThat(PollResult.decode(result.toReply().value())).isEqualTo(result);
    }
}
