package dev.muster.entityapi.codec;

import static com.google.protobuf.Syntax.SYNTAX_PROTO3;
import static com.google.protobuf.Syntax.UNRECOGNIZED;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.Syntax;
import dev.muster.sharding.UnserializableMessage;
import java.util.EnumMap;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

class UnrecognizedConstantsTest {
    private static final TypeCodec CODEC = TypeCodec.of(Source.class);

    record Source(Optional<Syntax> main, List<Syntax> all, Set<Syntax> unique, Map<Syntax, Long> counts) {}

    enum Answer {
        UNRECOGNIZED
    }

    static Stream<Source> withPlaceholder() {
        return Stream.of(
                new Source(Optional.of(UNRECOGNIZED), null, null, null),
                new Source(Optional.empty(), List.of(SYNTAX_PROTO3, UNRECOGNIZED), null, null),
                new Source(Optional.empty(), null, EnumSet.of(UNRECOGNIZED), null),
                new Source(Optional.empty(), null, null, Map.of(UNRECOGNIZED, 1L)),
                new Source(Optional.empty(), null, null, new EnumMap<>(Map.of(UNRECOGNIZED, 1L))));
    }

    @ParameterizedTest
    @MethodSource("withPlaceholder")
    void the_placeholder_is_not_stored(Source source) {
        assertThatThrownBy(() -> CODEC.encodeForStorage(source))
                .isInstanceOf(UnserializableMessage.class)
                .hasMessageContaining("Syntax.UNRECOGNIZED");
    }

    @ParameterizedTest
    @MethodSource("withPlaceholder")
    void the_placeholder_can_be_sent_and_read(Source source) {
        assertThat(CODEC.decode(CODEC.encode(source))).isEqualTo(source);
        assertThat(CODEC.decode(CODEC.encodeReply(source, false, true))).isEqualTo(source);
    }

    @Test
    void other_constants_are_stored() {
        Source source = new Source(
                Optional.of(SYNTAX_PROTO3), List.of(SYNTAX_PROTO3), Set.of(SYNTAX_PROTO3), Map.of(SYNTAX_PROTO3, 1L));

        assertThat(CODEC.decode(CODEC.encodeForStorage(source))).isEqualTo(source);
    }

    @Test
    void an_ordinary_enum_may_have_a_constant_of_that_name() {
        TypeCodec codec = TypeCodec.of(Answer.class);

        assertThat(codec.decode(codec.encodeForStorage(Answer.UNRECOGNIZED))).isEqualTo(Answer.UNRECOGNIZED);
    }
}
