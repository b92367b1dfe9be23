package dev.muster.sharding.foundation.codec;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.muster.sharding.DurableEntity;
import dev.muster.sharding.EntityType;
import dev.muster.sharding.TestProtocols;
import dev.muster.sharding.Wire;
import java.math.BigDecimal;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Tests one release overwriting a state that another release stored. */
@SuppressWarnings("SameNameButDifferent") // releases of one entity use the same names
class PreservedComponentsTest {
    private static final TypeProtocol FIRST = TestProtocols.of(EntityType.of(First.class, First::new));
    private static final TypeProtocol SECOND = TestProtocols.of(EntityType.of(Second.class, Second::new));

    record Item(String name) {}

    @Wire("Account")
    static final class First extends DurableEntity<First, First.Content> {
        record Content(BigDecimal amount, List<Item> items) {}

        First() {
            super(new Content(BigDecimal.ZERO, List.of()));
        }
    }

    @Wire("Item")
    record CountedItem(String name, int count) {}

    @Wire("Account")
    static final class Second extends DurableEntity<Second, Second.Content> {
        record Content(BigDecimal amount, List<CountedItem> items, String currency) {}

        Second() {
            super(new Content(BigDecimal.ZERO, List.of(), ""));
        }
    }

    @Test
    void preserves_unknown_components_and_stores_the_known_ones_as_saved() {
        EncodedValue stored = SECOND.encodeState(new Second.Content(new BigDecimal("10.00"), List.of(), "EUR"));
        First.Content saved = new First.Content(new BigDecimal("20.00"), List.of(new Item("tea")));

        EncodedValue next = FIRST.extractPreservedComponents(stored).mergeInto(FIRST.encodeState(saved));

        assertThat(FIRST.decodeState(next)).isEqualTo(saved);
        assertThat(SECOND.decodeState(next))
                .isEqualTo(new Second.Content(new BigDecimal("20.00"), List.of(new CountedItem("tea", 0)), "EUR"));
    }

    @Wire("Account")
    static final class Renamed extends DurableEntity<Renamed, Renamed.Content> {
        record Content(@Wire("items") List<Item> lines, BigDecimal amount) {}

        Renamed() {
            super(new Content(List.of(), BigDecimal.ZERO));
        }
    }

    @Test
    void a_component_that_was_renamed_is_stored_under_its_former_name() {
        TypeProtocol renamed = TestProtocols.of(EntityType.of(Renamed.class, Renamed::new));
        List<Item> items = List.of(new Item("tea"));

        assertThat(renamed.decodeState(FIRST.encodeState(new First.Content(BigDecimal.ONE, items))))
                .isEqualTo(new Renamed.Content(items, BigDecimal.ONE));
        assertThat(FIRST.decodeState(renamed.encodeState(new Renamed.Content(items, BigDecimal.TEN))))
                .isEqualTo(new First.Content(BigDecimal.TEN, items));
    }

    @Test
    void rejects_a_write_that_would_lose_an_unknown_nested_component() {
        EncodedValue stored =
                SECOND.encodeState(new Second.Content(BigDecimal.ONE, List.of(new CountedItem("tea", 3)), "EUR"));
        EncodedValue next = FIRST.encodeState(new First.Content(BigDecimal.ONE, List.of()));

        assertThatThrownBy(() -> FIRST.extractPreservedComponents(stored).mergeInto(next))
                .isInstanceOf(ReleaseMismatchException.class)
                .hasMessageContaining("Item has no component [count], which has a value");
    }
}
