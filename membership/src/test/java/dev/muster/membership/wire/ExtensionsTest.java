package dev.muster.membership.wire;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.Arrays;
import java.util.HexFormat;
import org.junit.jupiter.api.Test;

class ExtensionsTest {
    private static final Extension KNOWN = Extension.required(1, out -> out.writeVarint(7));
    private static final Extension NEWER = Extension.optional(2, out -> out.writeString("hi"));

    @Test
    void the_encoding_is_a_count_and_then_each_marked_tag_with_its_length_and_content() {
        assertThat(HexFormat.of().formatHex(encode(Extensions.of(KNOWN, NEWER))))
                .isEqualTo("01" + "02" + "030107" + "0403026869");
    }

    @Test
    void a_skipped_extension_survives_a_change_to_a_known_one() {
        Extensions read = decode(encode(Extensions.of(KNOWN, NEWER)), 1);

        Extensions stored = decode(encode(read.with(Extension.required(1, out -> out.writeVarint(8)))), 2);

        assertThat(stored.above(1).all()).containsExactly(NEWER);
        assertThat(stored.find(1).readVarint()).isEqualTo(8);
    }

    @Test
    void an_unknown_required_extension_is_refused_with_the_remedy() {
        assertThatThrownBy(() -> decode(encode(Extensions.of(NEWER, KNOWN)), 0))
                .isInstanceOf(UnknownExtensionException.class)
                .hasMessageContaining("extension 1")
                .hasMessageContaining("upgrade this node");
    }

    @Test
    void extensions_that_are_cut_off_are_malformed() {
        byte[] whole = encode(Extensions.of(KNOWN, NEWER));

        for (int length = 1; length < whole.length; length++) {
            byte[] cut = Arrays.copyOf(whole, length);
            assertThatThrownBy(() -> decode(cut, 2)).isExactlyInstanceOf(MalformedFrameException.class);
        }
    }

    private static byte[] encode(Extensions extensions) {
        FrameWriter out = new FrameWriter(1);
        extensions.write(out);
        return out.finish();
    }

    private static Extensions decode(byte[] frame, int lastKnownTag) {
        return Extensions.read(new FrameReader(frame, 1), lastKnownTag);
    }
}
