package dev.muster.membership.wire;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import java.util.Random;
import org.junit.jupiter.api.Test;

class UnicodeTest {
    private static final String GIFT = "\uD83C\uDF81";

    @Test
    void truncates_before_a_pair_that_does_not_fit() {
        assertThat(Unicode.truncate("a" + GIFT + "b", 2)).isEqualTo("a");
        assertThat(Unicode.truncate("a" + GIFT + "b", 3)).isEqualTo("a" + GIFT);
    }

    @Test
    void abbreviates_only_text_that_is_too_long() {
        assertThat(Unicode.abbreviate("abc", 3)).isEqualTo("abc");
        assertThat(Unicode.abbreviate("ab" + GIFT, 3)).isEqualTo("ab...");
    }

    @Test
    void the_error_names_the_text_and_the_position() {
        assertThatIllegalArgumentException()
                .isThrownBy(() -> Unicode.requireWellFormed("a key", "gift " + GIFT.charAt(0)))
                .withMessage("a key must be Unicode, has half a surrogate pair at index 5");
    }

    @Test
    void agrees_with_the_utf8_encoder_on_random_text() {
        Random random = new Random(1);
        for (int round = 0; round < 2000; round++) {
            StringBuilder builder = new StringBuilder();
            random.ints(random.nextInt(6), 0, 3).forEach(index -> builder.append(("a" + GIFT).charAt(index)));
            String text = builder.toString();

            assertThat(Unicode.isWellFormed(text)).isEqualTo(survivesUtf8(text));
            assertThat(survivesUtf8(Unicode.truncate(text, random.nextInt(7)))).isTrue();
        }
    }

    private static boolean survivesUtf8(String text) {
        return new String(text.getBytes(UTF_8), UTF_8).equals(text);
    }
}
