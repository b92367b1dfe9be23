package dev.muster.entityapi.codec;

import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.muster.entityapi.protocol.RolloutGuard;
import dev.muster.entityapi.protocol.TypeProtocol;
import dev.muster.entityapi.schema.EntitySchema;
import dev.muster.sharding.EntityType;
import dev.muster.sharding.EventSourcedEntity;
import dev.muster.sharding.TestProtocols;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** A member's release has two types with the same simple name. */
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
    void holds_back_the_values_that_only_a_legacy_namesake_can_hold() {
        requireHeldBack("Long", "int", new Line(5_000_000_000L, Size.SMALL));
        requireHeldBack("Long", "long", new Line(null, Size.SMALL));
        requireHeldBack(", LARGE", "", new Line(1L, Size.LARGE));
    }

    @Test
    void a_narrower_namesake_that_is_only_new_holds_nothing_back() {
        assertThatCode(() -> store("Long", "int", false, new Line(5_000_000_000L, Size.LARGE)))
                .doesNotThrowAnyException();
        assertThatCode(() -> store(", LARGE", "", false, new Line(1L, Size.LARGE)))
                .doesNotThrowAnyException();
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

    @Test
    void holds_back_a_new_constant_that_makes_an_enum_equal_to_its_namesake() {
        List<String> member = new ArrayList<>(PROTOCOL.schema().lines());
        member.add("Cart enum Size[SMALL]");
        RolloutGuard guard = new RolloutGuard();
        guard.update(EntitySchema.parse(member).get("Cart"), true);

        assertThatCode(() -> guard.encodeEvent(PROTOCOL, new Cart.Added(new Line(1L, Size.SMALL))))
                .doesNotThrowAnyException();
        assertThatThrownBy(() -> guard.encodeEvent(PROTOCOL, new Cart.Added(new Line(1L, Size.LARGE))))
                .isInstanceOf(ReleaseMismatchException.class);
    }

    private static void requireHeldBack(String text, String inNamesake, Line line) {
        store(text, inNamesake, true, new Line(1L, Size.SMALL));
        assertThatThrownBy(() -> store(text, inNamesake, true, line)).isInstanceOf(ReleaseMismatchException.class);
    }

    /** @param replacesOwn whether the member stores the namesake instead of this release's type, or both */
    private static void store(String text, String inNamesake, boolean replacesOwn, Line line) {
        List<String> own = PROTOCOL.schema().lines();
        List<String> changed = own.stream()
                .map(it -> it.contains("state") ? it : it.replace(text, inNamesake))
                .toList();
        List<String> all = Stream.of(own, changed, List.of("Cart event Noted(line: Line, size: Size)"))
                .flatMap(List::stream)
                .distinct()
                .toList();
        RolloutGuard guard = new RolloutGuard();
        guard.narrowerReaders()
                .update(
                        PROTOCOL.schema(),
                        List.of(EntitySchema.of("Cart", all, all, replacesOwn ? changed : all, List.of())));
        var unused = guard.encodeEvent(PROTOCOL, new Cart.Added(line));
    }
}
