package dev.muster.entityapi.codec;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.muster.entityapi.protocol.OtherRelease;
import dev.muster.entityapi.protocol.RolloutGuard;
import dev.muster.entityapi.protocol.TypeProtocol;
import dev.muster.entityapi.protocol.UnreadValues;
import dev.muster.sharding.DurableEntity;
import dev.muster.sharding.EntityType;
import dev.muster.sharding.Request;
import dev.muster.sharding.TestProtocols;
import dev.muster.sharding.Wire;
import dev.muster.sharding.WireBean;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** The new release adds properties with initial values, so that null, false and an empty list are values in them. */
@SuppressWarnings("SameNameButDifferent") // The two releases use the same names.
class BeanDefaultsRolloutTest {
    private static final TypeProtocol OLD = TestProtocols.of(EntityType.of(Old.class, Old::new));
    private static final TypeProtocol NEW = TestProtocols.of(EntityType.of(New.class, New::new));

    private final RolloutGuard guard = new RolloutGuard();

    @Wire("Profile")
    static final class Old extends DurableEntity<Old, Old.State> {
        @WireBean
        static final class Customer {
            public String name;
        }

        record State(Customer customer, List<Customer> friends) {}

        @WireBean
        static final class Note implements Request<Old, Void> {}

        Old() {
            super(new State(null, List.of()));
            on(Note.class, note -> done());
        }
    }

    @Wire("Profile")
    static final class New extends DurableEntity<New, New.State> {
        @WireBean
        static final class Customer {
            public String name = "ann";
            public String email;
            public String plan = "free";
            public boolean newsletter = true;
            public List<String> roles = List.of("reader");
        }

        record State(Customer customer, List<Customer> friends) {}

        @WireBean
        static final class Note implements Request<New, Void> {
            public String author;
            public String language = "en";
            public List<String> tags = List.of();
        }

        New() {
            super(new State(null, List.of()));
            on(Note.class, note -> done());
        }
    }

    static Stream<Consumer<New.Customer>> clearings() {
        return Stream.of(
                customer -> customer.plan = null,
                customer -> customer.newsletter = false,
                customer -> customer.roles = List.of());
    }

    @ParameterizedTest
    @MethodSource("clearings")
    void an_old_node_refuses_a_state_with_a_cleared_property(Consumer<New.Customer> clearing) {
        New.Customer customer = new New.Customer();
        clearing.accept(customer);

        EncodedValue stored = NEW.encodeState(new New.State(null, List.of(customer)));

        assertThatThrownBy(() -> readOnOldNode(stored)).matches(UnreadValues::isRefusal);
    }

    @Test
    void an_old_reader_counts_a_cleared_property_as_a_value() {
        Decoded decoded = OLD.decodeState(NEW.encodeState(new New.State(cleared(), List.of())));

        assertThat(decoded.ignored())
                .filteredOn(Decoded.Ignored::hasValue)
                .extracting(ignored -> ignored.component().name())
                .containsExactlyInAnyOrder("plan", "newsletter", "roles");
    }

    @Test
    void a_null_that_replaces_an_initial_value_is_not_sent_to_an_old_release() {
        OtherRelease old = new OtherRelease(Map.of("Profile", NEW), Map.of("Profile", OLD.schema()));
        New.Note note = new New.Note();
        assertThat(OLD.decodeRequest(NEW.encodeSentRequest(note))).isInstanceOf(Old.Note.class);
        assertThat(old.findUnreadableInRequest("Profile", "Profile", NEW.encodeStoredRequest(note)))
                .isEmpty();

        note.tags = null;

        assertThatThrownBy(() -> OLD.decodeRequest(NEW.encodeSentRequest(note)))
                .isInstanceOf(ReleaseMismatchException.class);
        assertThat(old.findUnreadableInRequest("Profile", "Profile", NEW.encodeStoredRequest(note)))
                .isPresent();
    }

    @Test
    void a_value_that_replaces_an_initial_one_is_not_sent_to_an_old_release() {
        New.Note note = new New.Note();
        note.language = "de";

        assertThatThrownBy(() -> OLD.decodeRequest(NEW.encodeSentRequest(note)))
                .isInstanceOf(ReleaseMismatchException.class);
    }

    @Test
    void an_old_node_changes_an_element_whose_new_properties_have_their_initial_values() {
        EncodedValue stored = NEW.encodeState(new New.State(null, List.of(new New.Customer())));

        Old.State old = readOnOldNode(stored);
        old.friends().get(0).name = "bob";
        EncodedValue next = OLD.encodeState(old);

        assertThat(((New.State) NEW.decodeState(next).valueEvenIfPartial())
                        .friends()
                        .get(0)
                        .plan)
                .isEqualTo("free");
    }

    private Old.State readOnOldNode(EncodedValue stored) {
        guard.update(null, true);
        return (Old.State) guard.unreadValues().requireWhole(OLD, "p", OLD.decodeState(stored));
    }

    private static New.Customer cleared() {
        New.Customer customer = new New.Customer();
        clearings().forEach(clearing -> clearing.accept(customer));
        return customer;
    }
}
