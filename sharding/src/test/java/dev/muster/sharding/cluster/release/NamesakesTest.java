package dev.muster.sharding.cluster.release;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.muster.entityapi.codec.EncodedValue;
import dev.muster.entityapi.codec.ReleaseMismatchException;
import dev.muster.entityapi.protocol.RolloutGuard;
import dev.muster.entityapi.protocol.TypeProtocol;
import dev.muster.entityapi.protocol.UnreadValues;
import dev.muster.entityapi.protocol.UpcastRegistry;
import dev.muster.sharding.DurableEntity;
import dev.muster.sharding.EntitySettings;
import dev.muster.sharding.EntityType;
import dev.muster.sharding.EventSourcedEntity;
import dev.muster.sharding.ProtocolTable;
import dev.muster.sharding.Wire;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The release checks tell apart the types that share a simple name. */
@SuppressWarnings("SameNameButDifferent") // That is the subject.
class NamesakesTest {
    record Box<T>(T value) {}

    sealed interface Slot<T> {
        record Full<T>(T value) implements Slot<T> {}

        record Empty<T>() implements Slot<T> {}
    }

    @Wire("Shelf")
    static final class Shelf extends DurableEntity<Shelf, Shelf.State> {
        record State(Box<String> label, Box<Long> weight, Slot<String> left, Slot<Long> right) {}

        Shelf() {
            super(new State(null, null, null, null));
        }
    }

    @Wire("Shelf")
    static final class SwappedBoxes extends DurableEntity<SwappedBoxes, SwappedBoxes.State> {
        record State(Box<Long> label, Box<String> weight, Slot<String> left, Slot<Long> right) {}

        SwappedBoxes() {
            super(new State(null, null, null, null));
        }
    }

    @Wire("Shelf")
    static final class SwappedSlots extends DurableEntity<SwappedSlots, SwappedSlots.State> {
        record State(Box<String> label, Box<Long> weight, Slot<Long> left, Slot<String> right) {}

        SwappedSlots() {
            super(new State(null, null, null, null));
        }
    }

    /** Its new component changes the numbers of the others. */
    @Wire("Shelf")
    static final class Extended extends DurableEntity<Extended, Extended.State> {
        record State(Box<String> label, Box<Long> weight, Slot<String> left, Slot<Long> right, Box<Boolean> open) {}

        Extended() {
            super(new State(null, null, null, null, null));
        }
    }

    interface Narrow {
        enum Size {
            SMALL
        }

        record Total(long units) {}
    }

    interface Wide {
        enum Size {
            SMALL,
            LARGE
        }

        record Total(long units, long fees) {}
    }

    @Wire("Cart")
    static final class Cart extends EventSourcedEntity<Cart, Narrow.Total, Cart.Added> {
        record Added(Narrow.Size size, Wide.Size parcel, Wide.Total total) {}

        Cart() {
            super(new Narrow.Total(0));
        }

        @Override
        protected Narrow.Total apply(Narrow.Total total, Added event) {
            return total;
        }
    }

    @Wire("Cart")
    static final class WideCart extends EventSourcedEntity<WideCart, Wide.Total, WideCart.Added> {
        @Wire(dropped = "parcel")
        record Added(Wide.Size size, Wide.Total total) {}

        WideCart() {
            super(new Wide.Total(0, 0));
        }

        @Override
        protected Wide.Total apply(Wide.Total total, Added event) {
            return total;
        }
    }

    @Wire("Till")
    static final class Till extends DurableEntity<Till, Till.State> {
        record State(Wide.Total today, Narrow.Total before) {}

        Till() {
            super(new State(null, null));
        }
    }

    @Wire("Till")
    static final class SwappedTotals extends DurableEntity<SwappedTotals, SwappedTotals.State> {
        record State(Narrow.Total today, Wide.Total before) {}

        SwappedTotals() {
            super(new State(null, null));
        }
    }

    @Test
    void a_swap_that_a_contract_without_numbers_hides_leaves_the_values_unread() {
        TypeProtocol old = protocolOf(Till.class);
        TypeProtocol next = protocolOf(SwappedTotals.class);
        ReleaseContract unnumbered = ReleaseContract.parse(contractOf(Till.class).toText().stream()
                .filter(line -> line.startsWith("= "))
                .toList());
        UnreadValues unread = new RolloutGuard().unreadValues();
        unread.update(unnumbered.componentHistory(next), List.of());

        EncodedValue stored = old.encodeState(new Till.State(new Wide.Total(5, 2), new Narrow.Total(1)));

        assertThat(unread.find(old, "a", old.decodeState(stored))).isEmpty();
        assertThatThrownBy(() -> unread.requireWhole(next, "a", next.decodeState(stored)))
                .hasMessageContaining("component fees of Total");
    }

    @Test
    void the_startup_check_finds_swapped_type_arguments() {
        assertThat(contractOf(Shelf.class).findDataLosses(List.of(protocolOf(SwappedBoxes.class))))
                .anyMatch(loss -> loss.contains("component label") && loss.contains("as String and read as Long"));
        assertThat(contractOf(Shelf.class).findDataLosses(List.of(protocolOf(SwappedSlots.class))))
                .anyMatch(loss -> loss.contains("component left") && loss.contains("as String and read as Long"));
    }

    @Test
    void the_release_test_finds_swapped_type_arguments(@TempDir Path folder) {
        Path file = folder.resolve("protocol.txt");
        ProtocolTable.of(List.of(EntityType.of(Shelf.class, Shelf::new))).requireRollout(file);
        ProtocolTable swapped = ProtocolTable.of(List.of(EntityType.of(SwappedBoxes.class, SwappedBoxes::new)));

        assertThatThrownBy(() -> swapped.requireRollout(file)).hasMessageContaining("component label");
        assertThatThrownBy(() -> swapped.requireRollback(file)).hasMessageContaining("component weight");
    }

    @Test
    void a_further_namesake_is_no_risk() {
        assertThat(contractOf(Shelf.class).findRisks(List.of(protocolOf(Extended.class))))
                .isEmpty();
    }

    @Test
    void a_constant_that_only_a_namesake_has_had_waits_for_the_rollout() {
        TypeProtocol next = protocolOf(WideCart.class);
        RolloutGuard guard = new RolloutGuard();
        guard.update(contractOf(Cart.class).readerSchema("Cart").orElseThrow(), true);

        assertThatCode(() -> guard.encodeEvent(next, new WideCart.Added(Wide.Size.SMALL, null)))
                .doesNotThrowAnyException();
        assertThatThrownBy(() -> guard.encodeEvent(next, new WideCart.Added(Wide.Size.LARGE, null)))
                .isInstanceOf(ReleaseMismatchException.class);
    }

    @Test
    void the_release_test_finds_a_state_that_has_become_equal_to_its_namesake(@TempDir Path folder) {
        Path file = folder.resolve("protocol.txt");
        EntitySettings trimming =
                EntitySettings.defaults().withSnapshotEvery(10).withKeptEvents(3);
        ProtocolTable.of(List.of(new EntityType<>(Cart.class, Cart::new, trimming)))
                .requireRollout(file);
        ProtocolTable next = ProtocolTable.of(List.of(new EntityType<>(WideCart.class, WideCart::new, trimming)));

        assertThatThrownBy(() -> next.requireRollout(file)).hasMessageContaining("component fees of Total");
    }

    private static TypeProtocol protocolOf(Class<?> type) {
        return new TypeProtocol(type, Set.of(), new UpcastRegistry());
    }

    private static ReleaseContract contractOf(Class<?> type) {
        return ReleaseContract.parse(
                ReleaseContract.EMPTY.withJoinedTypes(List.of(protocolOf(type))).toText());
    }
}
