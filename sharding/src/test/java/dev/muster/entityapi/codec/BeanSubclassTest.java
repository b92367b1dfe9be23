package dev.muster.entityapi.codec;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.fasterxml.jackson.core.type.TypeReference;
import dev.muster.entityapi.codec.ExistingClasses.Pile;
import dev.muster.sharding.Entity;
import dev.muster.sharding.EntityKit;
import dev.muster.sharding.Request;
import dev.muster.sharding.UnserializableMessage;
import dev.muster.sharding.WireBean;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

class BeanSubclassTest {
    @WireBean
    static class Base {
        public String name = "ann";
    }

    @WireBean
    static final class Sub extends Base {
        public int rank = 1;
    }

    record Box<T>(T content) {}

    sealed interface Result<T> {}

    record Found<T>(T value) implements Result<T> {}

    static final class Team extends Entity<Team> {
        record Members(boolean hasSubclass) implements Request<Team, List<Base>> {}

        Team() {
            on(Members.class, ask -> reply(List.of(new Base(), ask.hasSubclass() ? new Sub() : new Base())));
        }
    }

    @Test
    void a_reply_with_a_subclass_is_refused() {
        EntityKit<Team> kit = EntityKit.of(Team::new, "red");
        assertThat(kit.ask(new Team.Members(false)).reply()).hasSize(2);

        assertThatThrownBy(() -> kit.ask(new Team.Members(true)).reply()).hasStackTraceContaining("extends a bean");
    }

    /** Only one test uses it, because Jackson keeps the first serializer that it builds for a list of it. */
    @WireBean
    static class Animal {}

    @WireBean
    static final class Dog extends Animal {
        public String breed = "pug";
    }

    @Test
    void a_subclass_is_refused_whichever_type_is_encoded_first() {
        TypeCodec pile =
                TypeCodec.of(WireCodec.typeFactory().constructParametricType(Pile.class, Animal.class), "a pile");
        TypeCodec list =
                TypeCodec.of(WireCodec.typeFactory().constructParametricType(List.class, Animal.class), "a list");
        pile.encode(new Pile<>(List.of(new Animal())));

        assertThatThrownBy(() -> list.encode(List.of(new Dog()))).hasMessageContaining("extends a bean");
        assertThatThrownBy(() -> pile.encode(new Pile<>(List.of(new Dog())))).hasMessageContaining("extends a bean");
    }

    record Place<T>(TypeReference<T> type, Function<Base, T> holding) {
        TypeCodec codec() {
            return TypeCodec.of(WireCodec.typeFactory().constructType(type), "the reply");
        }

        @Override
        public String toString() {
            return type.getType().getTypeName().replaceAll("[\\w.]+[.$]", "");
        }
    }

    static Stream<Place<?>> places() {
        return Stream.of(
                new Place<>(new TypeReference<Base>() {}, bean -> bean),
                new Place<>(new TypeReference<List<Base>>() {}, bean -> List.of(bean)),
                new Place<>(new TypeReference<Base[]>() {}, bean -> new Base[] {bean}),
                new Place<>(new TypeReference<Optional<Base>>() {}, Optional::of),
                new Place<>(new TypeReference<Map<String, Base>>() {}, bean -> Map.of("a", bean)),
                new Place<>(new TypeReference<Map<Base, String>>() {}, bean -> Map.of(bean, "a")),
                new Place<>(new TypeReference<List<Set<Base>>>() {}, bean -> List.of(Set.of(bean))),
                new Place<>(new TypeReference<List<Optional<Base>>>() {}, bean -> List.of(Optional.of(bean))),
                new Place<>(new TypeReference<Box<Optional<Base>>>() {}, bean -> new Box<>(Optional.of(bean))),
                new Place<>(new TypeReference<Pile<Base>>() {}, bean -> new Pile<>(List.of(bean))),
                new Place<>(new TypeReference<Box<Pile<Base>>>() {}, bean -> new Box<>(new Pile<>(List.of(bean)))),
                new Place<>(new TypeReference<Result<Base>>() {}, Found::new),
                new Place<>(new TypeReference<Result<List<Base>>>() {}, bean -> new Found<>(List.of(bean))),
                new Place<>(new TypeReference<Map<String, List<Base>>>() {}, bean -> Map.of("a", List.of(bean))),
                new Place<>(new TypeReference<List<Box<Base>>>() {}, bean -> List.of(new Box<>(bean))));
    }

    @ParameterizedTest
    @MethodSource("places")
    void the_declared_class_is_sent(Place<?> place) {
        TypeCodec codec = place.codec();

        Cbor encoded = codec.encode(place.holding().apply(new Base()));

        assertThat(codec.encode(codec.decode(encoded))).isEqualTo(encoded);
    }

    @ParameterizedTest
    @MethodSource("places")
    void a_subclass_is_refused(Place<?> place) {
        assertThatThrownBy(() -> place.codec().encode(place.holding().apply(new Sub())))
                .as("%s", place)
                .isInstanceOf(UnserializableMessage.class)
                .hasMessageContaining("extends a bean");
    }
}
