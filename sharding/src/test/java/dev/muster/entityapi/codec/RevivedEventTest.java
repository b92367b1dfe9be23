package dev.muster.entityapi.codec;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.muster.entityapi.protocol.RolloutGuard;
import dev.muster.entityapi.protocol.TypeProtocol;
import dev.muster.sharding.EntityType;
import dev.muster.sharding.EventSourcedEntity;
import dev.muster.sharding.TestProtocols;
import dev.muster.sharding.Wire;
import org.junit.jupiter.api.Test;

/** A release stores an event again that the previous one only reads through an upcast. */
@SuppressWarnings("SameNameButDifferent") // each release has its own records of the same name
class RevivedEventTest {
    @Wire("Purse")
    static final class Retiring extends EventSourcedEntity<Retiring, Long, Retiring.Booked> {
        record Booked(long cents) {}

        record Paid(int cents) {}

        Retiring() {
            super(0L);
            upcast(Paid.class, paid -> new Booked(paid.cents()));
        }

        @Override
        protected Long apply(Long total, Booked event) {
            return total + event.cents();
        }
    }

    @Wire("Purse")
    static final class Reviving extends EventSourcedEntity<Reviving, Long, Reviving.Paid> {
        record Paid(long cents) {}

        Reviving() {
            super(0L);
        }

        @Override
        protected Long apply(Long total, Paid event) {
            return total + event.cents();
        }
    }

    @Test
    void its_values_must_fit_the_retired_record_during_the_rollout() {
        TypeProtocol retiring = TestProtocols.of(EntityType.of(Retiring.class, Retiring::new));
        TypeProtocol reviving = TestProtocols.of(EntityType.of(Reviving.class, Reviving::new));
        RolloutGuard guard = new RolloutGuard();
        guard.update(retiring.schema(), true);

        var unused = guard.encodeEvent(reviving, new Reviving.Paid(5));
        assertThatThrownBy(() -> guard.encodeEvent(reviving, new Reviving.Paid(5_000_000_000L)))
                .isInstanceOf(ReleaseMismatchException.class);
    }
}
