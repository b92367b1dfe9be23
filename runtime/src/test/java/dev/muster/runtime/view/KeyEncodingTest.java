package dev.muster.runtime.view;

import static org.assertj.core.api.Assertions.assertThat;

import dev.muster.persistence.view.ViewStore;
import java.math.BigDecimal;
import java.time.DayOfWeek;
import java.time.Duration;
import java.time.Instant;
import java.time.LocalDate;
import java.time.OffsetDateTime;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import java.util.UUID;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

class KeyEncodingTest {
    private static final String LONG = "x".repeat(KeyEncoding.MAX_TEXT_BYTES);

    static Stream<List<?>> ascendingValues() {
        return Stream.of(
                List.of("", "\0", "\0\0", "A", "a", "a\0", "ab", LONG, LONG + "a", "y", "é", "\uFFFF", "😀"),
                List.of(Long.MIN_VALUE, -1L, 0L, 255L, 256L, Long.MAX_VALUE),
                List.of(Double.NEGATIVE_INFINITY, -2.5, -Double.MIN_VALUE, 0.0, 1e-9, Double.MAX_VALUE, Double.NaN),
                Stream.of(
                                "-1e30", "-10.5", "-10", "-9.99", "-0.01", "0", "1e-30", "0.1", "0.11", "1", "9.9",
                                "10", "1e30")
                        .map(BigDecimal::new)
                        .toList(),
                List.of(
                        Instant.MIN,
                        Instant.EPOCH.minusNanos(1),
                        Instant.EPOCH,
                        Instant.EPOCH.plusNanos(1),
                        Instant.MAX),
                List.of(Duration.ofNanos(-1), Duration.ZERO, Duration.ofDays(1)),
                List.of(LocalDate.MIN, LocalDate.EPOCH, LocalDate.MAX),
                List.of(new UUID(0, 1), new UUID(0, -1), new UUID(1, 0), new UUID(-1, 0)),
                List.of(DayOfWeek.MONDAY, DayOfWeek.FRIDAY),
                List.of(false, true));
    }

    @ParameterizedTest
    @MethodSource("ascendingValues")
    void each_value_and_all_its_continuations_precede_the_next_value(List<?> values) {
        byte[] previous = KeyEncoding.encode(null);
        for (Object value : values) {
            byte[] encoded = KeyEncoding.encode(value);

            assertThat(Arrays.compareUnsigned(KeyEncoding.endOf(previous), encoded))
                    .as("the position of %s", value)
                    .isNotPositive();
            previous = encoded;
        }
    }

    @Test
    void equal_magnitudes_have_the_same_key() {
        assertThat(KeyEncoding.encode(new BigDecimal("10.50"))).isEqualTo(KeyEncoding.encode(new BigDecimal("1.05e1")));
        assertThat(KeyEncoding.encode(-0.0)).isEqualTo(KeyEncoding.encode(0.0));
        assertThat(KeyEncoding.encode(OffsetDateTime.parse("2026-01-01T01:00+01:00")))
                .isEqualTo(KeyEncoding.encode(OffsetDateTime.parse("2026-01-01T00:00Z")));
    }

    @Test
    void long_texts_remain_distinct_and_fit_the_widest_index() {
        byte[] widest = KeyEncoding.encode(new BigDecimal("7".repeat(1000)));

        assertThat(KeyEncoding.encode(LONG + "a")).isNotEqualTo(KeyEncoding.encode(LONG + "b"));
        assertThat(widest.length * (ViewDefinition.MAX_FIELDS_PER_INDEX + 1)).isLessThan(ViewStore.MAX_KEY_BYTES);
    }

    @Test
    void the_stored_format_is_stable() {
        assertThat(Stream.of("ab", 1L, Instant.ofEpochSecond(1, 2), new BigDecimal("-1.5"))
                        .map(value -> HexFormat.of().formatHex(KeyEncoding.encode(value))))
                .containsExactly(
                        "01626300", "018000000000000001", "01800000000000000100000002", "01007ffffffffffffffecdc9ff");
    }
}
