package dev.muster.entityapi.codec;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Arrays;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

class PlainCanonicalEncoderTest {
    sealed interface Choice {}

    record Nothing() implements Choice {}

    record Scalars(String text, long number, int count, boolean flag, Long boxed, Boolean boxedFlag) {}

    record Nested(List<Scalars> lines, Scalars first, Nothing empty, List<String> names) {}

    record Unusual(long number, Choice choice, Set<String> tags) {}

    static List<Object> values() {
        Scalars zero = new Scalars("", 0, 0, false, 0L, false);
        Scalars small = new Scalars(null, 1, -1, true, null, null);
        Scalars large = new Scalars("\u00e4".repeat(5000), Long.MIN_VALUE, Integer.MAX_VALUE, true, 1L << 31, true);
        return List.of(
                new Nothing(),
                zero,
                small,
                large,
                new Scalars("x", -(1L << 31) - 1, Integer.MIN_VALUE, true, 1L << 32, true),
                new Nested(List.of(), null, null, null),
                new Nested(List.of(zero, small, large), zero, new Nothing(), List.of("", "a")),
                new Nested(List.of(small), small, null, Arrays.asList("a", null)),
                new Unusual(1, new Nothing(), null),
                new Unusual(1, null, Set.of("b", "a")));
    }

    @ParameterizedTest
    @MethodSource("values")
    void the_bytes_are_those_of_the_canonical_encoding(Object value) {
        TypeCodec codec = TypeCodec.of(value.getClass());

        assertThat(PlainCanonicalEncoder.encode(codec, value)).isEqualTo(CanonicalEncoding.encode(codec, value));
    }
}
