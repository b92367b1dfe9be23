package dev.muster.entityapi.codec;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

import dev.muster.entityapi.protocol.TypeProtocol;
import dev.muster.entityapi.protocol.UpcastRegistry;
import dev.muster.sharding.Entity;
import dev.muster.sharding.Request;
import dev.muster.sharding.UnserializableMessage;
import dev.muster.sharding.Wire;
import java.math.BigDecimal;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Tests how one release decodes the requests of another. */
@SuppressWarnings("SameNameButDifferent") // the two releases use the same names
class OtherReleaseTest {
    private static final TypeProtocol OLD = new TypeProtocol(Old.class, Set.of(Old.Draw.class), new UpcastRegistry());
    private static final TypeProtocol NEW =
            new TypeProtocol(New.class, Set.of(New.Draw.class, New.Erase.class), new UpcastRegistry());
    private static final New.Dot PLAIN = new New.Dot(7, false, 0, -0.0, null, null, new byte[0], List.of(), Map.of());

    @Wire("Canvas")
    static final class Old extends Entity<Old> {
        enum Color {
            RED
        }

        sealed interface Shape permits Dot {}

        record Dot(int size) implements Shape {}

        record Draw(int width, Color color, Shape shape) implements Request<Old, Color> {
            Draw {
                if (width < 0) {
                    throw new IllegalArgumentException("width must not be negative, was " + width);
                }
            }
        }
    }

    @Wire("Canvas")
    static final class New extends Entity<New> {
        enum Color {
            RED,
            GREEN
        }

        sealed interface Shape permits Dot, Box {}

        @SuppressWarnings("ArrayRecordComponent") // user records may have array components
        record Dot(
                int size,
                boolean isBold,
                long layer,
                double angle,
                @Nullable BigDecimal price,
                @Nullable String title,
                byte[] icon,
                List<String> tags,
                Map<String, String> links)
                implements Shape {}

        record Box() implements Shape {}

        record Draw(long width, Color color, Shape shape) implements Request<New, Color> {}

        record Erase() implements Request<New, Void> {}
    }

    @Test
    void an_unknown_component_is_skipped_if_its_value_is_empty() {
        New.Dot withNulls = new New.Dot(7, false, 0, 0, null, null, new byte[0], List.of(), Map.of());

        assertThat(Stream.of(PLAIN, withNulls).map(dot -> read(new New.Draw(1, New.Color.RED, dot))))
                .containsOnly(new Old.Draw(1, Old.Color.RED, new Old.Dot(7)));
    }

    static Stream<New.Dot> dotsWithMore() {
        BigDecimal cent = new BigDecimal("0.01");
        return Stream.of(
                new New.Dot(7, true, 0, 0, null, null, new byte[0], List.of(), Map.of()),
                new New.Dot(7, false, -1, 0, null, null, new byte[0], List.of(), Map.of()),
                new New.Dot(7, false, 0, Double.NaN, null, null, new byte[0], List.of(), Map.of()),
                new New.Dot(7, false, 0, 0, cent, null, new byte[0], List.of(), Map.of()),
                new New.Dot(7, false, 0, 0, new BigDecimal("0.00"), null, new byte[0], List.of(), Map.of()),
                new New.Dot(7, false, 0, 0, null, "", new byte[0], List.of(), Map.of()),
                new New.Dot(7, false, 0, 0, null, " ", new byte[0], List.of(), Map.of()),
                new New.Dot(7, false, 0, 0, null, null, new byte[1], List.of(), Map.of()),
                new New.Dot(7, false, 0, 0, null, null, new byte[0], List.of(""), Map.of()),
                new New.Dot(7, false, 0, 0, null, null, new byte[0], List.of(), Map.of("", "")));
    }

    @ParameterizedTest
    @MethodSource("dotsWithMore")
    void an_unknown_component_with_a_value_is_never_dropped(New.Dot dot) {
        assertThatExceptionOfType(ReleaseMismatchException.class)
                .isThrownBy(() -> read(new New.Draw(1, New.Color.RED, dot)))
                .withMessageMatching(
                        "Old.Draw cannot be decoded: Dot has no component \\[\\w+], " + "which has a value");
    }

    static Stream<Request<New, ?>> unknown() {
        return Stream.of(
                new New.Erase(),
                new New.Draw(1, New.Color.GREEN, PLAIN),
                new New.Draw(1, New.Color.RED, new New.Box()),
                new New.Draw(1L << 31, New.Color.RED, PLAIN));
    }

    @ParameterizedTest
    @MethodSource("unknown")
    void an_unknown_request_constant_subtype_or_number_is_a_release_mismatch(Request<New, ?> request) {
        assertThatExceptionOfType(ReleaseMismatchException.class).isThrownBy(() -> read(request));
    }

    @Test
    void a_value_that_a_constructor_rejects_is_not_a_release_mismatch() {
        assertThatExceptionOfType(UnserializableMessage.class)
                .isThrownBy(() -> read(new New.Draw(-1, New.Color.RED, PLAIN)))
                .withMessageContaining("width must not be negative, was -1");
    }

    @Test
    void a_component_that_the_sender_lacks_is_read_as_empty() {
        New.Draw read = (New.Draw) NEW.decodeRequest(OLD.encodeRequest(new Old.Draw(1, Old.Color.RED, new Old.Dot(7))));

        assertThat(read.shape()).isEqualTo(new New.Dot(7, false, 0, 0, null, null, null, List.of(), Map.of()));
    }

    private static Object read(Request<New, ?> request) {
        return OLD.decodeRequest(NEW.encodeSentRequest(request));
    }
}
