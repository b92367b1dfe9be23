package dev.muster.entityapi.codec;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.junit.jupiter.params.provider.Arguments.arguments;

import com.fasterxml.jackson.databind.JavaType;
import dev.muster.sharding.UnserializableMessage;
import java.math.BigDecimal;
import java.math.BigInteger;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

/** Tests reading a number that was stored when its component had a different type. */
class ExactNumberDeserializerTest {
    private enum Color {
        RED
    }

    private record Before(double price) {}

    private record After(long price) {}

    static Stream<Arguments> reads_a_number_that_the_type_can_hold_exactly() {
        return Stream.of(
                arguments(3.0, 3L),
                arguments(3.0, BigInteger.valueOf(3)),
                arguments(2.75, 2.75f),
                arguments(0.1, 0.1f),
                arguments(0.5f, 0.5),
                arguments(Double.NaN, Float.NaN),
                arguments(Double.NEGATIVE_INFINITY, Float.NEGATIVE_INFINITY),
                arguments(7, 7.0),
                arguments(1, true),
                arguments(2.75, new BigDecimal("2.75")),
                arguments(new BigDecimal("0.1"), 0.1),
                arguments(new BigDecimal("1e400"), BigInteger.TEN.pow(400)),
                arguments(Long.MAX_VALUE, BigInteger.valueOf(Long.MAX_VALUE)));
    }

    @ParameterizedTest
    @MethodSource
    void reads_a_number_that_the_type_can_hold_exactly(Object stored, Object read) {
        assertThat(readAs(read.getClass(), stored)).isEqualTo(read);
    }

    static Stream<Arguments> rejects_a_number_that_the_type_cannot_hold() {
        return Stream.of(
                arguments(2.75, long.class),
                arguments(2.75f, Integer.class),
                arguments(-0.5, BigInteger.class),
                arguments(Double.NaN, long.class),
                arguments(Double.POSITIVE_INFINITY, long.class),
                arguments(1e300, float.class),
                arguments(new BigDecimal("1e400"), double.class),
                arguments(0.123456789, float.class),
                arguments((1L << 53) + 1, double.class),
                arguments(1L << 40, int.class),
                arguments(200, byte.class),
                arguments(2, boolean.class),
                arguments(0, Color.class),
                arguments("", long.class),
                arguments(" ", Integer.class),
                arguments(new double[] {2.75}, long[].class));
    }

    @ParameterizedTest
    @MethodSource
    void rejects_a_number_that_the_type_cannot_hold(Object stored, Class<?> type) {
        assertThatExceptionOfType(UnserializableMessage.class).isThrownBy(() -> readAs(type, stored));
    }

    @Test
    void the_error_names_the_component() {
        assertThatExceptionOfType(UnserializableMessage.class)
                .isThrownBy(() -> readAs(After.class, new Before(2.75)))
                .withMessage("the event cannot be decoded: price is 2.75, which long cannot hold");
        assertThat(readAs(After.class, new Before(2))).isEqualTo(new After(2));
    }

    @Test
    void collection_elements_are_checked_too() {
        JavaType longs = WireCodec.typeFactory().constructCollectionType(List.class, Long.class);
        Cbor bytes = new TypeCodec(WireCodec.typeFactory().constructType(double[].class), "it")
                .encode(new double[] {1, 2.75});

        assertThatExceptionOfType(UnserializableMessage.class)
                .isThrownBy(() -> new TypeCodec(longs, "it").decode(bytes))
                .withMessageContaining("2.75");
    }

    private static Object readAs(Class<?> type, Object stored) {
        Cbor bytes =
                new TypeCodec(WireCodec.typeFactory().constructType(stored.getClass()), "the event").encode(stored);
        return new TypeCodec(WireCodec.typeFactory().constructType(type), "the event").decode(bytes);
    }
}
