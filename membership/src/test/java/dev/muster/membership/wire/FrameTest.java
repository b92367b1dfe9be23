package dev.muster.membership.wire;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.Arrays;
import java.util.HexFormat;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class FrameTest {
    @ParameterizedTest(name = "{0} is {1}")
    @CsvSource({"0, 00", "1, 01", "127, 7f", "128, 8001", "300, ac02", "-1, ffffffffffffffffff01"})
    void varints_match_the_protocol_buffers_encoding(long value, String hex) {
        assertThat(HexFormat.of()
                        .formatHex(new FrameWriter(1).writeVarint(value).toBytes()))
                .isEqualTo("01" + hex);
    }

    @ParameterizedTest
    @ValueSource(longs = {0, 1, -1, 63, -64, 64, Long.MAX_VALUE, Long.MIN_VALUE})
    void every_number_round_trips(long value) {
        byte[] frame = new FrameWriter(3)
                .writeVarint(value)
                .writeZigzag(value)
                .writeFixed64(value)
                .toBytes();

        FrameReader reader = new FrameReader(frame, 3);

        assertThat(reader.version()).isEqualTo(3);
        assertThat(reader.readVarint()).isEqualTo(value);
        assertThat(reader.readZigzag()).isEqualTo(value);
        assertThat(reader.readFixed64()).isEqualTo(value);
        reader.expectEnd();
    }

    @Test
    void strings_and_bytes_round_trip() {
        byte[] frame = new FrameWriter(1)
                .writeString("größe 🙂")
                .writeBytes(new byte[] {1, 2, 3})
                .toBytes();

        FrameReader reader = new FrameReader(frame, 1);

        assertThat(reader.readString(64)).isEqualTo("größe 🙂");
        assertThat(reader.readBytes(3)).containsExactly(1, 2, 3);
    }

    @Test
    void rejects_an_excessive_length_before_allocating() {
        byte[] claimsTwoGigabytes =
                new FrameWriter(1).writeVarint(Integer.MAX_VALUE).toBytes();

        assertThatThrownBy(() -> new FrameReader(claimsTwoGigabytes, 1).readBytes(Integer.MAX_VALUE))
                .isInstanceOf(MalformedFrameException.class)
                .hasMessageContaining("too early");
        assertThatThrownBy(() -> new FrameReader(claimsTwoGigabytes, 1).readString(1_024))
                .isInstanceOf(MalformedFrameException.class)
                .hasMessageContaining("between 0 and 1024");
        assertThatThrownBy(() -> new FrameReader(claimsTwoGigabytes, 1).readCount(Integer.MAX_VALUE, 8))
                .isInstanceOf(MalformedFrameException.class)
                .hasMessageContaining("does not fit");
    }

    @ParameterizedTest(name = "bytes [{0}]")
    @ValueSource(strings = {"", "00", "02", "01ffffffffffffffffffff01", "01ffffffffffffffffff02"})
    void rejects_malformed_bytes(String hex) {
        byte[] frame = HexFormat.of().parseHex(hex);

        assertThatThrownBy(() -> new FrameReader(frame, 1).readVarint()).isInstanceOf(MalformedFrameException.class);
    }

    @Test
    void rejects_invalid_utf_8() {
        byte[] frame =
                new FrameWriter(1).writeBytes(new byte[] {(byte) 0xC3, 0x28}).toBytes();

        assertThatThrownBy(() -> new FrameReader(frame, 1).readString(8))
                .isInstanceOf(MalformedFrameException.class)
                .hasMessageContaining("UTF-8");
    }

    @Test
    void detects_trailing_bytes() {
        byte[] frame = new FrameWriter(1).writeVarint(1).writeVarint(2).toBytes();
        FrameReader reader = new FrameReader(frame, 1);
        reader.readVarint();

        assertThatThrownBy(reader::expectEnd).isInstanceOf(MalformedFrameException.class);
    }

    @Test
    void truncated_and_corrupted_frames_throw_only_malformed_frame_exception() {
        byte[] good = new FrameWriter(1)
                .writeString("node-1")
                .writeVarint(3)
                .writeFixed64(1)
                .writeFixed64(2)
                .writeFixed64(3)
                .writeBytes(new byte[100])
                .toBytes();
        int refused = 0;
        for (long seed = 0; seed < 5_000; seed++) {
            SplittableRandom random = new SplittableRandom(seed);
            byte[] bad = Arrays.copyOf(good, random.nextInt(good.length + 1));
            if (bad.length > 0) {
                bad[random.nextInt(bad.length)] ^= (byte) (1 << random.nextInt(8));
            }
            refused += readOrRefuse(bad) ? 0 : 1;
        }

        assertThat(refused).isBetween(4_000, 5_000);
    }

    /** Returns whether the frame is valid. Any exception other than {@link MalformedFrameException} fails the test. */
    private static boolean readOrRefuse(byte[] bytes) {
        try {
            FrameReader reader = new FrameReader(bytes, 1);
            reader.readString(64);
            int count = reader.readCount(16, Long.BYTES);
            for (int index = 0; index < count; index++) {
                reader.readFixed64();
            }
            reader.readBytes(128);
            reader.expectEnd();
            return true;
        } catch (MalformedFrameException refused) {
            return false;
        }
    }
}
