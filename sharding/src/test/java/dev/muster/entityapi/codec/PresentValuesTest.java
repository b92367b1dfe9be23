package dev.muster.entityapi.codec;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.muster.entityapi.protocol.TypeProtocol;
import dev.muster.entityapi.protocol.UpcastRegistry;
import dev.muster.sharding.Entity;
import dev.muster.sharding.Request;
import dev.muster.sharding.Wire;
import dev.muster.sharding.cluster.release.ProtocolConflicts;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** A release must not take a present value for an absent one, or the reverse. */
@SuppressWarnings("SameNameButDifferent") // The two releases use the same names.
class PresentValuesTest {
    private static final TypeProtocol OLD = new TypeProtocol(Old.class, Set.of(Old.Change.class), new UpcastRegistry());
    private static final TypeProtocol NEW = new TypeProtocol(New.class, Set.of(New.Change.class), new UpcastRegistry());
    private static final Optional<Long> AGE = Optional.of(7L);

    @Wire("Profile")
    static final class Old extends Entity<Old> {
        record Change(long age) implements Request<Old, Void> {}
    }

    @Wire("Profile")
    static final class New extends Entity<New> {
        record Express() {}

        record Change(
                Optional<Long> age,
                Optional<Boolean> newsletter,
                OptionalLong limit,
                Integer rank,
                Optional<List<String>> tags,
                @Nullable List<String> aliases,
                Express express)
                implements Request<New, Void> {}
    }

    static Stream<New.Change> presentValues() {
        OptionalLong none = OptionalLong.empty();
        return Stream.of(
                new New.Change(AGE, Optional.of(false), none, null, Optional.empty(), null, null),
                new New.Change(AGE, Optional.empty(), OptionalLong.of(0), null, Optional.empty(), null, null),
                new New.Change(AGE, Optional.empty(), none, 0, Optional.empty(), null, null),
                new New.Change(AGE, Optional.empty(), none, null, Optional.of(List.of()), null, null),
                new New.Change(AGE, Optional.empty(), none, null, Optional.empty(), List.of(), null),
                new New.Change(AGE, Optional.empty(), none, null, Optional.empty(), null, new New.Express()));
    }

    @ParameterizedTest
    @MethodSource("presentValues")
    void only_a_release_with_the_component_accepts_a_value_that_looks_empty(New.Change change) {
        EncodedValue sent = NEW.encodeSentRequest(change);

        assertThat(NEW.decodeRequest(sent)).isEqualTo(change);
        assertThatThrownBy(() -> OLD.decodeRequest(sent)).isInstanceOf(ReleaseMismatchException.class);
    }

    @ParameterizedTest
    @MethodSource("presentValues")
    void the_writer_of_a_stored_request_knows_which_components_have_values(New.Change change) {
        EncodedValue stored = NEW.encodeStoredRequest(change);

        assertThat(PresenceMarks.findMarkedNames(stored.cbor())).isSubsetOf("tags", "aliases");
        assertThat(NEW.findMarkedComponents(stored)).hasSize(1);
    }

    @Test
    void absent_values_in_new_components_are_ignored() {
        assertThat(OLD.decodeRequest(NEW.encodeSentRequest(withAge(AGE)))).isEqualTo(new Old.Change(7));
    }

    @Test
    void an_absent_value_is_not_read_as_zero() {
        assertThatThrownBy(() -> OLD.decodeRequest(NEW.encodeSentRequest(withAge(Optional.empty()))))
                .isInstanceOf(ReleaseMismatchException.class)
                .hasMessageContaining("the component age of Change is null, which long cannot hold");
    }

    @Test
    void a_release_that_would_read_a_sent_uuid_as_text_cannot_serve_beside_its_sender() {
        assertThat(ProtocolConflicts.findBetween(
                        List.of("Profile request Link(id: UUID) -> Void"),
                        List.of("Profile request Link(id: String) -> Void")))
                .anyMatch(conflict -> conflict.contains("is written as UUID and read as String"));
    }

    private static New.Change withAge(Optional<Long> age) {
        return new New.Change(age, Optional.empty(), OptionalLong.empty(), null, Optional.empty(), null, null);
    }
}
