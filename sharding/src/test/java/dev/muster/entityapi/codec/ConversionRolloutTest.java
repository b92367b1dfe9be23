package dev.muster.entityapi.codec;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.Duration;
import com.google.protobuf.Int64Value;
import dev.muster.entityapi.protocol.RolloutGuard;
import dev.muster.entityapi.protocol.TypeProtocol;
import dev.muster.sharding.DurableEntity;
import dev.muster.sharding.EntityType;
import dev.muster.sharding.Request;
import dev.muster.sharding.TestProtocols;
import dev.muster.sharding.Wire;
import dev.muster.sharding.WireBean;
import dev.muster.sharding.cluster.release.ProtocolConflicts;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

/**
 * The new release adds a field to a bean, to a map key and to a Protobuf message. {@code Duration} serves as the new
 * form of {@code Int64Value}, whose only field it also has.
 */
@SuppressWarnings("SameNameButDifferent") // The two releases use the same names.
class ConversionRolloutTest {
    private static final TypeProtocol OLD = TestProtocols.of(EntityType.of(Old.class, Old::new));
    private static final TypeProtocol NEW = TestProtocols.of(EntityType.of(New.class, New::new));
    private final RolloutGuard guard = new RolloutGuard();

    @Wire("Profile")
    static final class Old extends DurableEntity<Old, Old.State> {
        @WireBean
        static final class Customer {
            public String name;
        }

        record Key(int id) {}

        record State(Customer customer, Int64Value waited, Map<Key, Customer> friends) {}

        record Put(Customer customer) implements Request<Old, Void> {}

        Old() {
            super(new State(null, null, Map.of()));
            on(Put.class, put -> done());
        }
    }

    @Wire("Profile")
    static final class New extends DurableEntity<New, New.State> {
        @WireBean
        static final class Customer {
            public String name = "ann";
            public String email;
            public int retries = 3;
        }

        record Key(int id, String region) {}

        record State(Customer customer, Duration waited, Map<Key, Customer> friends) {}

        record Put(Customer customer) implements Request<New, Void> {}

        New() {
            super(new State(null, null, Map.of()));
            on(Put.class, put -> done());
        }
    }

    @Test
    void the_releases_can_serve_together() {
        assertThat(ProtocolConflicts.findBetween(OLD.protocolLines(), NEW.protocolLines()))
                .isEmpty();
    }

    @Test
    void an_old_owner_refuses_a_request_with_a_value_in_the_new_property() {
        New.Customer customer = customer("a@example.com");
        customer.retries = 0;
        New.Customer onlyZero = customer(null);
        onlyZero.retries = 0;

        assertThatThrownBy(() -> OLD.decodeRequest(NEW.encodeSentRequest(new New.Put(customer))))
                .isInstanceOf(ReleaseMismatchException.class)
                .hasMessageContaining("email");
        assertThatThrownBy(() -> OLD.decodeRequest(NEW.encodeSentRequest(new New.Put(onlyZero))))
                .isInstanceOf(ReleaseMismatchException.class)
                .hasMessageContaining("retries");
    }

    @Test
    void an_old_node_finds_a_new_value_in_a_bean_and_in_a_key() {
        guard.update(null, true);

        assertThat(List.of(
                        new New.State(customer("a@example.com"), null, Map.of()),
                        new New.State(null, null, Map.of(new New.Key(1, "eu"), customer(null)))))
                .extracting(state -> guard.unreadValues()
                        .find(OLD, "p", OLD.decodeState(NEW.encodeState(state)))
                        .orElseThrow()
                        .name())
                .containsExactly("email", "region");
    }

    @Test
    void keys_that_the_old_release_cannot_tell_apart_are_held_back() {
        New.State state = new New.State(
                null, null, Map.of(new New.Key(1, "eu"), customer(null), new New.Key(1, "us"), new New.Customer()));
        state.friends().get(new New.Key(1, "us")).name = "bob";
        guard.update(OLD.schema(), true);

        assertThatThrownBy(() -> guard.encodeState(NEW, state))
                .isInstanceOf(ReleaseMismatchException.class)
                .hasMessageContaining("duplicates");
    }

    private static New.Customer customer(String email) {
        New.Customer customer = new New.Customer();
        customer.email = email;
        return customer;
    }
}
