package dev.muster.sharding.foundation.codec;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.muster.sharding.DurableEntity;
import dev.muster.sharding.EntityType;
import dev.muster.sharding.TestProtocols;
import dev.muster.sharding.Wire;
import dev.muster.sharding.cluster.release.ReleaseContract;
import dev.muster.sharding.foundation.schema.DataRisk;
import java.math.BigDecimal;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Stream;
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
        Second.Content stored = new Second.Content(new BigDecimal("10.00"), List.of(), "EUR");
        First.Content saved = new First.Content(new BigDecimal("20.00"), List.of(new Item("tea")));

        EncodedValue next = overwrite(stored, saved);

        assertThat(FIRST.decodeState(next).valueEvenIfPartial()).isEqualTo(saved);
        assertThat(SECOND.decodeState(next).valueEvenIfPartial())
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

        assertThat(renamed.decodeState(FIRST.encodeState(new First.Content(BigDecimal.ONE, items)))
                        .valueEvenIfPartial())
                .isEqualTo(new Renamed.Content(items, BigDecimal.ONE));
        assertThat(FIRST.decodeState(renamed.encodeState(new Renamed.Content(items, BigDecimal.TEN)))
                        .valueEvenIfPartial())
                .isEqualTo(new First.Content(BigDecimal.TEN, items));
    }

    @Test
    void an_element_keeps_its_values_when_others_are_added_removed_or_reordered() {
        assertThat(itemsAfter(
                        List.of(counted("tea", 3), counted("jam", 4), counted("oil", 5)), "oil", "egg", "tea", "jam"))
                .containsExactly(counted("oil", 5), counted("egg", 0), counted("tea", 3), counted("jam", 4));
        assertThat(itemsAfter(List.of(counted("tea", 3), counted("jam", 4)), "jam"))
                .containsExactly(counted("jam", 4));
        assertThat(itemsAfter(List.of(counted("tea", 3)))).isEmpty();
    }

    @Test
    void an_element_without_a_newer_value_can_be_changed() {
        assertThat(itemsAfter(List.of(counted("tea", 0), counted("jam", 4)), "egg", "jam"))
                .containsExactly(counted("egg", 0), counted("jam", 4));
    }

    @Test
    void rejects_a_write_that_may_have_changed_an_element_with_a_newer_value() {
        assertThatThrownBy(() -> itemsAfter(List.of(counted("tea", 3)), "green tea"))
                .isInstanceOf(ReleaseMismatchException.class)
                .hasMessageContaining("the component count of Item")
                .hasMessageContaining("@Wire(dropped = \"count\")");
    }

    @Test
    void rejects_the_removal_of_one_of_two_elements_that_differ_only_in_newer_values() {
        assertThatThrownBy(() -> itemsAfter(List.of(counted("tea", 3), counted("tea", 4)), "tea"))
                .isInstanceOf(ReleaseMismatchException.class);
        assertThat(itemsAfter(List.of(counted("tea", 3), counted("tea", 3)), "tea"))
                .containsExactly(counted("tea", 3));
    }

    @Wire("Lot")
    static final class FirstLot extends DurableEntity<FirstLot, FirstLot.State> {
        sealed interface Bid {}

        record Open(String bidder) implements Bid {}

        record Paid(String bidder) implements Bid {}

        record State(Bid highest, List<Bid> earlier, Map<String, Bid> bySeat) {}

        FirstLot() {
            super(new State(null, List.of(), Map.of()));
        }
    }

    @Wire("Lot")
    static final class SecondLot extends DurableEntity<SecondLot, SecondLot.State> {
        sealed interface Bid {}

        record Open(String bidder, Boolean isInsured) implements Bid {}

        record Paid(String bidder, Boolean isInsured) implements Bid {}

        record State(Bid highest, List<Bid> earlier, Map<String, Bid> bySeat) {}

        SecondLot() {
            super(new State(null, List.of(), Map.of()));
        }
    }

    private static final SecondLot.Bid ANN = new SecondLot.Open("ann", false);
    private static final FirstLot.Bid OLD_ANN = new FirstLot.Open("ann");
    private static final FirstLot.Bid BOB = new FirstLot.Open("bob");

    @Test
    void a_value_follows_its_record_to_another_variant_or_to_another_place() {
        SecondLot.State stored = new SecondLot.State(ANN, List.of(), Map.of());

        assertThat(afterRollback(stored, new FirstLot.State(new FirstLot.Paid("ann"), List.of(), Map.of()))
                        .highest())
                .isEqualTo(new SecondLot.Paid("ann", false));
        assertThat(afterRollback(stored, new FirstLot.State(null, List.of(OLD_ANN), Map.of()))
                        .earlier())
                .containsExactly(ANN);
    }

    @Test
    void rejects_a_write_that_leaves_it_open_whose_value_it_is() {
        Map<SecondLot.State, FirstLot.State> writes = Map.of(
                new SecondLot.State(null, List.of(), Map.of("C3", ANN)),
                new FirstLot.State(null, List.of(), Map.of("B2", BOB)),
                new SecondLot.State(null, List.of(ANN), Map.of("D4", ANN)),
                new FirstLot.State(OLD_ANN, List.of(OLD_ANN), Map.of("D4", OLD_ANN)),
                new SecondLot.State(ANN, List.of(), Map.of()),
                new FirstLot.State(BOB, List.of(OLD_ANN), Map.of()),
                new SecondLot.State(null, List.of(ANN), Map.of()),
                new FirstLot.State(null, List.of(new FirstLot.Paid("ann")), Map.of()),
                new SecondLot.State(null, List.of(), Map.of("A1", ANN)),
                new FirstLot.State(null, List.of(), Map.of("B2", OLD_ANN)));

        writes.forEach((stored, next) -> assertThatThrownBy(() -> afterRollback(stored, next), "%s", next)
                .isInstanceOf(ReleaseMismatchException.class));
    }

    @Test
    void a_release_that_has_not_served_before_removes_the_component_that_was_added_last() {
        TypeProtocol first = TestProtocols.of(EntityType.of(FirstLot.class, FirstLot::new));
        TypeProtocol second = TestProtocols.of(EntityType.of(SecondLot.class, SecondLot::new));
        ReleaseContract contract =
                ReleaseContract.EMPTY.settleTo(List.of(first)).settleTo(List.of(second));

        assertThat(contract.componentHistory(first.schema(), List.of(first)).newer())
                .hasSize(2);
        assertThat(contract.componentHistory(first.schema(), List.of(first, FIRST))
                        .newer())
                .isEmpty();
        assertThat(contract.findRisks(List.of(first, FIRST))).noneMatch(risk -> risk.kind() == DataRisk.Kind.AVOIDABLE);
    }

    @Test
    void a_fix_of_the_old_release_is_a_rollback_too_once_the_newer_one_has_returned() {
        TypeProtocol first = TestProtocols.of(EntityType.of(FirstLot.class, FirstLot::new));
        List<TypeProtocol> newer = List.of(TestProtocols.of(EntityType.of(SecondLot.class, SecondLot::new)));
        List<TypeProtocol> fix = List.of(first, FIRST);
        ReleaseContract contract = ReleaseContract.EMPTY;
        for (List<TypeProtocol> release : List.of(List.of(first), newer, List.of(first), fix, newer)) {
            contract = contract.settleTo(release);
        }

        assertThat(contract.componentHistory(first.schema(), fix).newer()).hasSize(2);
    }

    private static SecondLot.State afterRollback(SecondLot.State stored, FirstLot.State next) {
        TypeProtocol first = TestProtocols.of(EntityType.of(FirstLot.class, FirstLot::new));
        TypeProtocol second = TestProtocols.of(EntityType.of(SecondLot.class, SecondLot::new));
        RolloutGuard guard = new RolloutGuard();
        guard.setComponentHistory(ReleaseContract.EMPTY
                .settleTo(List.of(first))
                .settleTo(List.of(second))
                .componentHistory(first.schema(), List.of(first)));
        EncodedValue encoded = first.encodeState(next);
        return (SecondLot.State) second.decodeState(Objects.requireNonNullElse(
                        guard.keepUnknownComponents(first, second.encodeState(stored), encoded, false), encoded))
                .valueEvenIfPartial();
    }

    private static CountedItem counted(String name, int count) {
        return new CountedItem(name, count);
    }

    /** Returns what the second release reads after the first has replaced its items. */
    private static List<CountedItem> itemsAfter(List<CountedItem> stored, String... names) {
        EncodedValue next = overwrite(
                new Second.Content(BigDecimal.ONE, stored, "EUR"),
                new First.Content(
                        BigDecimal.ONE, Stream.of(names).map(Item::new).toList()));
        return ((Second.Content) SECOND.decodeState(next).valueEvenIfPartial()).items();
    }

    private static EncodedValue overwrite(Second.Content stored, First.Content next) {
        RolloutGuard guard = new RolloutGuard();
        guard.update(null, true);
        return guard.keepUnknownComponents(FIRST, SECOND.encodeState(stored), FIRST.encodeState(next), false);
    }
}
