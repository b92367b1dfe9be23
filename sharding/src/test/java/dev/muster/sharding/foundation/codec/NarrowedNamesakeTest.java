package dev.muster.sharding.foundation.codec;

import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.muster.sharding.EntityType;
import dev.muster.sharding.EventSourcedEntity;
import dev.muster.sharding.TestProtocols;
import dev.muster.sharding.foundation.schema.EntitySchema;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

/** A member's release has this release's types and a namesake of one, and does not tell which of the two it stores. */
class NarrowedNamesakeTest {
    private static final TypeProtocol PROTOCOL = TestProtocols.of(EntityType.of(Cart.class, Cart::new));

    enum Size {
        SMALL,
        LARGE
    }

    record Line(Long count, Size size) {}

    static final class Cart extends EventSourcedEntity<Cart, Long, Cart.Added> {
        record Added(Line line) {}

        Cart() {
            super(0L);
        }

        @Override
        protected Long apply(Long total, Added event) {
            return total;
        }
    }

    @Test
    void holds_back_only_the_values_that_a_narrower_namesake_cannot_hold() {
        requireHeldBack("Long", "int", new Line(5_000_000_000L, Size.SMALL));
        requireHeldBack("Long", "long", new Line(null, Size.SMALL));
        requireHeldBack(", LARGE", "", new Line(1L, Size.LARGE));
    }

    @Test
    void ignores_an_unrelated_namesake() {
        assertThatCode(() -> store("Long", "String", new Line(1L, Size.LARGE))).doesNotThrowAnyException();
        assertThatCode(() -> store("LARGE", "WIDE", new Line(1L, Size.LARGE))).doesNotThrowAnyException();
    }

    @Test
    void holds_back_a_new_constant_that_an_unrelated_namesake_has_always_had() {
        List<String> own = new ArrayList<>(PROTOCOL.schema().lines());
        own.add("Cart enum Size[LARGE, HUGE]");
        List<String> member =
                own.stream().map(line -> line.replace("SMALL, LARGE", "SMALL")).toList();
        RolloutGuard guard = new RolloutGuard();
        guard.narrowerReaders()
                .update(
                        EntitySchema.parse(own).get("Cart"),
                        List.of(EntitySchema.parse(member).get("Cart")));

        assertThatCode(() -> guard.encodeEvent(PROTOCOL, new Cart.Added(new Line(1L, Size.SMALL))))
                .doesNotThrowAnyException();
        assertThatThrownBy(() -> guard.encodeEvent(PROTOCOL, new Cart.Added(new Line(1L, Size.LARGE))))
                .isInstanceOf(ReleaseMismatchException.class);
    }

    private static void requireHeldBack(String text, String inNamesake, Line line) {
        store(text, inNamesake, new Line(1L, Size.SMALL));
        assertThatThrownBy(() -> store(text, inNamesake, line)).isInstanceOf(ReleaseMismatchException.class);
    }

    private static void store(String text, String inNamesake, Line line) {
        List<String> lines = new ArrayList<>(PROTOCOL.schema().lines());
        PROTOCOL.schema().lines().stream()
                .filter(own -> own.contains(text) && !own.contains("state"))
                .forEach(own -> lines.add(own.replace(text, inNamesake)));
        RolloutGuard guard = new RolloutGuard();
        guard.narrowerReaders()
                .update(PROTOCOL.schema(), List.of(EntitySchema.parse(lines).get("Cart")));
        var unused = guard.encodeEvent(PROTOCOL, new Cart.Added(line));
    }
}
