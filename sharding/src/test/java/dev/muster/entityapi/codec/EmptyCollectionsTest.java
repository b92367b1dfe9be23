package dev.muster.entityapi.codec;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.muster.entityapi.protocol.RolloutGuard;
import dev.muster.entityapi.protocol.TypeProtocol;
import dev.muster.entityapi.schema.ComponentHistory;
import dev.muster.entityapi.schema.UnreadComponent;
import dev.muster.sharding.DurableEntity;
import dev.muster.sharding.EntityType;
import dev.muster.sharding.Request;
import dev.muster.sharding.TestProtocols;
import dev.muster.sharding.Wire;
import dev.muster.sharding.WireBean;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

/** The new release adds collections of every kind to a record, a bean and a request. */
@SuppressWarnings({"SameNameButDifferent", "ArrayRecordComponent"}) // Both releases use the same names.
class EmptyCollectionsTest {
    private static final TypeProtocol OLD = TestProtocols.of(EntityType.of(Old.class, Old::new));
    private static final TypeProtocol NEW = TestProtocols.of(EntityType.of(New.class, New::new));

    @Wire("Shelf")
    static final class Old extends DurableEntity<Old, Old.State> {
        @WireBean
        static final class Owner {
            public String name = "ann";
        }

        record Holder() {}

        record State(Owner owner, Holder holder) {}

        record Stock(long count) implements Request<Old, Void> {}

        Old() {
            super(new State(new Owner(), new Holder()));
            on(Stock.class, stock -> done());
        }
    }

    @Wire("Shelf")
    static final class New extends DurableEntity<New, New.State> {
        @WireBean
        static final class Owner {
            public String name = "ann";
            public List<String> unset;
            public List<String> blank = new ArrayList<>();
            public List<String> roles = List.of("reader");
            public @Nullable List<String> nullableInBean;
        }

        record Slot(int row) {}

        record Flag() {}

        record Holder<T>(T content) {}

        record State(
                Owner owner,
                Holder<List<String>> holder,
                List<String> titles,
                EnumSet<TimeUnit> units,
                Map<String, Long> prices,
                Map<Slot, String> bySlot,
                long[] counts,
                byte[] photo,
                Flag flag,
                @Nullable List<String> nullable,
                Optional<List<String>> optional) {}

        record Stock(
                long count, List<String> titles, @Nullable List<String> nullable) implements Request<New, Void> {}

        New() {
            super(allEmpty());
            on(Stock.class, stock -> done());
        }
    }

    @Test
    void only_an_empty_collection_that_would_not_come_back_is_a_value() {
        RolloutGuard guard = new RolloutGuard();
        ComponentHistory.Writers writers =
                new ComponentHistory.Writers(List.of(), OLD.schema(), List.of(), List.of(NEW.schema()));
        guard.unreadValues().update(ComponentHistory.of(OLD.schema(), writers, Set.of(), Set.of()), List.of());

        Decoded stored = OLD.decodeState(NEW.encodeState(allEmpty()));

        assertThat(guard.unreadValues().count(OLD, "a", stored).keySet())
                .extracting(UnreadComponent::name)
                .containsExactlyInAnyOrder(
                        "roles", "nullableInBean", "content", "photo", "flag", "nullable", "optional");
    }

    @Test
    void a_missing_collection_of_a_record_is_empty_unless_it_is_nullable() {
        New.State state = readOldState();

        assertThat(state.titles()).isEmpty();
        assertThat(state.units()).isEmpty();
        assertThat(state.prices()).isEmpty();
        assertThat(state.bySlot()).isEmpty();
        assertThat(state.counts()).isEmpty();
        assertThat(state.optional()).isEmpty();
        assertThat(state.nullable()).isNull();
        assertThat(state.photo()).isNull();
        assertThat(state.holder().content()).isNull();
    }

    @Test
    void a_missing_collection_of_a_bean_keeps_an_initial_value_and_is_otherwise_empty() {
        New.Owner owner = readOldState().owner();

        assertThat(owner.unset).isEmpty();
        assertThat(owner.blank).isEmpty();
        assertThat(owner.roles).containsExactly("reader");
        assertThat(owner.nullableInBean).isNull();
    }

    @Test
    void a_stored_null_stays_null() {
        New.Stock stock = new New.Stock(1, null, null);

        assertThat(NEW.decodeRequest(NEW.encodeStoredRequest(stock))).isEqualTo(stock);
    }

    @Test
    void a_stored_request_shows_whether_its_empty_collection_is_a_value() {
        EncodedValue plain = NEW.encodeStoredRequest(new New.Stock(1, List.of(), null));
        EncodedValue nullable = NEW.encodeStoredRequest(new New.Stock(1, null, List.of()));

        assertThat(OLD.decodeRequest(plain)).isEqualTo(new Old.Stock(1));
        assertThatThrownBy(() -> OLD.decodeRequest(nullable)).isInstanceOf(ReleaseMismatchException.class);
    }

    @Test
    void the_canonical_encoding_keeps_empty_collections_and_has_no_marks() {
        EncodedValue canonical = NEW.encodeRequestCanonically(new New.Stock(0, List.of(), List.of()));

        assertThat(HexFormat.of().formatHex(canonical.cbor().bytes()))
                .isEqualTo("a2686e756c6c61626c6580667469746c657380");
    }

    @Test
    void the_request_of_an_old_caller_keeps_its_fingerprint_on_a_new_owner() {
        Old.Stock stock = new Old.Stock(1);

        assertThat(NEW.anyEarlierFormMatches(OLD.encodeSentRequest(stock), OLD.encodeRequestCanonically(stock)::equals))
                .isTrue();
    }

    private static New.State readOldState() {
        Old.State old = new Old.State(new Old.Owner(), new Old.Holder());
        return (New.State) NEW.decodeState(OLD.encodeState(old)).valueEvenIfPartial();
    }

    private static New.State allEmpty() {
        New.Owner owner = new New.Owner();
        owner.unset = List.of();
        owner.roles = List.of();
        owner.nullableInBean = List.of();
        return new New.State(
                owner,
                new New.Holder<>(List.of()),
                List.of(),
                EnumSet.noneOf(TimeUnit.class),
                Map.of(),
                Map.of(),
                new long[0],
                new byte[0],
                new New.Flag(),
                List.of(),
                Optional.of(List.of()));
    }
}
