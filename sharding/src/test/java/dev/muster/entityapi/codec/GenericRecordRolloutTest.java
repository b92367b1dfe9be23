package dev.muster.entityapi.codec;

import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.muster.entityapi.protocol.RolloutGuard;
import dev.muster.entityapi.protocol.TypeProtocol;
import dev.muster.entityapi.schema.EntitySchema;
import dev.muster.sharding.EntityType;
import dev.muster.sharding.EventSourcedEntity;
import dev.muster.sharding.TestProtocols;
import dev.muster.sharding.Wire;
import java.util.List;
import java.util.Objects;
import org.junit.jupiter.api.Test;

/** The other release has the record {@code Cash} where this one has {@code Money}, as an argument of {@code Box}. */
class GenericRecordRolloutTest {
    private static final TypeProtocol PROTOCOL = TestProtocols.of(EntityType.of(Wallet.class, Wallet::new));
    private static final Wallet.Paid PAID = new Wallet.Paid(new Box<>(new Money(7)), new Box<>(true));

    private final RolloutGuard guard = new RolloutGuard();

    @Wire(dropped = "pence")
    record Money(long amount) {}

    record Box<T>(T content) {}

    static final class Wallet extends EventSourcedEntity<Wallet, Long, Wallet.Paid> {
        record Paid(Box<Money> box, Box<Boolean> flag) {}

        Wallet() {
            super(0L);
        }

        @Override
        protected Long apply(Long total, Paid event) {
            return total;
        }
    }

    @Test
    void holds_back_a_component_that_the_previous_release_has_under_another_name() {
        guard.update(releaseWithCash("cents"), true);

        assertThatThrownBy(() -> guard.encodeEvent(PROTOCOL, PAID)).isInstanceOf(ReleaseMismatchException.class);
    }

    @Test
    void holds_back_a_component_that_a_member_has_under_another_name() {
        guard.narrowerReaders().update(PROTOCOL.schema(), List.of(releaseWithCash("cents")));

        assertThatThrownBy(() -> guard.encodeEvent(PROTOCOL, PAID)).isInstanceOf(ReleaseMismatchException.class);
    }

    @Test
    void stores_a_record_that_was_only_renamed() {
        guard.update(releaseWithCash("amount"), true);

        assertThatCode(() -> guard.encodeEvent(PROTOCOL, PAID)).doesNotThrowAnyException();
    }

    @Test
    void stores_a_declared_replacement() {
        guard.update(releaseWithCash("pence"), true);

        assertThatCode(() -> guard.encodeEvent(PROTOCOL, PAID)).doesNotThrowAnyException();
    }

    private static EntitySchema releaseWithCash(String component) {
        List<String> lines = PROTOCOL.schema().lines().stream()
                .map(line -> line.replace("Money", "Cash").replace("amount", component))
                .toList();
        return Objects.requireNonNull(EntitySchema.parse(lines).get("Wallet"));
    }
}
