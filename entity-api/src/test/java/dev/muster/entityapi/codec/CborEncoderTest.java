package dev.muster.entityapi.codec;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.fasterxml.jackson.databind.ObjectWriter;
import java.io.IOException;
import java.lang.ref.WeakReference;
import java.math.BigDecimal;
import java.math.BigInteger;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Function;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class CborEncoderTest {
    private static final ObjectWriter WRITER = Mappers.ofValue(null).wire().writer();

    record Nested(Nested inner, List<String> texts) {}

    /** Encodes another value while it is being encoded. */
    record Reentrant(String text) {
        @Override
        public String text() {
            return text + TypeCodec.of(String.class).encode("inner").size();
        }
    }

    @Test
    void successive_values_get_the_bytes_of_a_new_generator() throws IOException {
        for (Object value : List.of(
                1L,
                Map.of(1, List.of("a")),
                "\u00e9".repeat(40_000),
                new byte[100_000],
                Collections.nCopies(10_000, nested(2)),
                nested(60),
                new Reentrant("a"),
                nested(1))) {
            assertThat(CborEncoder.encode(WRITER, value)).isEqualTo(WRITER.writeValueAsBytes(value));
        }
    }

    /** RFC 8949, section 3.4.3, requires one less than the magnitude, but stored values must keep their meaning. */
    @Test
    void a_negative_big_number_is_stored_with_its_magnitude() throws IOException {
        BigInteger integer = BigInteger.TWO.pow(64).negate();
        Map<Number, String> pinned = Map.of(
                BigInteger.valueOf(-5),
                "c34105",
                integer,
                "c349010000000000000000",
                new BigDecimal(integer, 2),
                "c48221c349010000000000000000");

        for (Map.Entry<Number, String> number : pinned.entrySet()) {
            byte[] stored = HexFormat.of().parseHex(number.getValue());
            assertThat(CborEncoder.encode(WRITER, number.getKey())).isEqualTo(stored);
            assertThat(Mappers.ofValue(null)
                            .wire()
                            .readValue(stored, number.getKey().getClass()))
                    .isEqualTo(number.getKey());
        }
    }

    @Test
    void a_failure_leaves_nothing_in_the_next_value() throws IOException {
        assertThatThrownBy(() -> CborEncoder.encode(WRITER, new Nested(null, List.of("a".repeat(20_000), "\ud83d"))))
                .isInstanceOf(IOException.class);

        assertThat(CborEncoder.encode(WRITER, nested(1))).isEqualTo(WRITER.writeValueAsBytes(nested(1)));
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 1, 13, 14, 15, 16, 40})
    void no_part_of_a_value_stays_reachable(int depth) throws IOException {
        assertCollected(encodeAndForget(depth, value -> value));
    }

    @Test
    void no_element_of_an_outermost_container_stays_reachable() throws IOException {
        assertCollected(encodeAndForget(0, List::of));
        assertCollected(encodeAndForget(0, Set::of));
        assertCollected(encodeAndForget(0, value -> new ArrayList<>(List.of(value))));
        assertCollected(encodeAndForget(0, value -> Map.of("key", value)));
        assertCollected(encodeAndForget(0, value -> new Nested[] {value}));
    }

    private static void assertCollected(WeakReference<?> reference) {
        for (int attempt = 0; attempt < 10 && reference.get() != null; attempt++) {
            System.gc();
        }
        assertThat(reference.get()).isNull();
    }

    private static WeakReference<?> encodeAndForget(int depth, Function<Nested, Object> wrap) throws IOException {
        Nested innermost = new Nested(null, null);
        Nested value = innermost;
        for (int level = 0; level < depth; level++) {
            value = new Nested(value, null);
        }
        CborEncoder.encode(WRITER, wrap.apply(value));
        return new WeakReference<>(innermost);
    }

    private static Nested nested(int depth) {
        return depth == 0 ? null : new Nested(nested(depth - 1), List.of("text"));
    }
}
