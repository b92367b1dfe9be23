package dev.muster.runtime.consumer;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.charset.StandardCharsets;
import org.junit.jupiter.api.Test;

class NameShortenerTest {
    @Test
    void names_that_fit_stay_as_they_are() {
        assertThat(NameShortener.shorten("bills|Order|17", 14)).isEqualTo("bills|Order|17");
    }

    @Test
    void long_names_are_shortened_to_fit_and_stay_distinct() {
        String some = "\uD83D\uDE00".repeat(300);

        String first = NameShortener.shorten(some + "1", 250);
        String second = NameShortener.shorten(some + "2", 250);

        assertThat(first.getBytes(StandardCharsets.UTF_8)).hasSizeLessThanOrEqualTo(250);
        assertThat(first).isNotEqualTo(second).isEqualTo(NameShortener.shorten(some + "1", 250));
        assertThat(StandardCharsets.UTF_8.newEncoder().canEncode(first)).isTrue();
    }
}
