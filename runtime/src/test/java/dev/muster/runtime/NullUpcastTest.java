package dev.muster.runtime;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

import dev.muster.persistence.EntityEvent;
import dev.muster.persistence.EventOffset;
import dev.muster.sharding.DurableEntity;
import dev.muster.sharding.Entity;
import dev.muster.sharding.EntityFailed;
import dev.muster.sharding.EntitySettings;
import dev.muster.sharding.EventSourcedEntity;
import dev.muster.sharding.Request;
import dev.muster.sharding.Wire;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.function.Supplier;
import org.apache.pekko.stream.javadsl.Sink;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Starts a release whose upcast returns null, and then a corrected one, on the SQLite journal of the original release.
 */
@SuppressWarnings("SameNameButDifferent") // each release has its own records of the same name
@Tag("real-time")
@Tag("extended")
class NullUpcastTest {
    private static final EntitySettings PATIENT = EntitySettings.defaults().withAskTimeout(Duration.ofMinutes(1));

    @TempDir
    private Path data;

    @Test
    @Tag("slow")
    void a_state_whose_upcast_returns_null_is_reported_and_stays_stored() {
        try (Node node = start(FirstSafe.class, FirstSafe::new)) {
            node.entity(FirstSafe.class, "mine").await(new FirstSafe.Put(3));
        }

        try (Node node = start(Safe.class, () -> new Safe(old -> null))) {
            assertThatExceptionOfType(EntityFailed.class)
                    .isThrownBy(() -> node.entity(Safe.class, "mine").await(new Safe.Put(1)))
                    .withMessageContaining("Safe [mine] could not start")
                    .withMessageContaining("the upcastState(...) from")
                    .withMessageContaining("Euros has returned null for the state [Safe] of Safe");
        }

        try (Node node = start(Safe.class, () -> new Safe(old -> new Cents(100 * old.euros())))) {
            assertThat(node.entity(Safe.class, "mine").await(new Safe.Put(1))).isEqualTo(301);
        }
    }

    @Test
    void an_event_upcast_to_null_reaches_apply_is_a_gap_for_readers_and_stays_stored() throws Exception {
        try (Node node = start(FirstPurse.class, FirstPurse::new)) {
            node.entity(FirstPurse.class, "mine").await(new FirstPurse.Put(3));
        }

        try (Node node = start(Purse.class, () -> new Purse(old -> null))) {
            assertThat(node.entity(Purse.class, "mine").await(new Purse.Put(20)))
                    .isEqualTo(20);
            assertThat(node.eventsOf(Purse.class)
                            .after(EventOffset.START)
                            .take(2)
                            .runWith(Sink.seq(), node.system())
                            .toCompletableFuture()
                            .get(1, TimeUnit.MINUTES))
                    .extracting(EntityEvent::isGap)
                    .containsExactly(true, false);
        }

        try (Node node = start(Purse.class, () -> new Purse(old -> new Cents(100 * old.euros())))) {
            assertThat(node.entity(Purse.class, "mine").await(new Purse.Put(1))).isEqualTo(321);
        }
    }

    private <E extends Entity<E>> Node start(Class<E> type, Supplier<E> factory) {
        return Node.named("demo").data(data).entity(type, factory, PATIENT).start();
    }

    @Wire("Money")
    record Euros(long euros) {}

    @Wire(value = "Money", version = 2)
    record Cents(long cents) {}

    @Wire("Safe")
    static final class FirstSafe extends DurableEntity<FirstSafe, Euros> {
        record Put(long amount) implements Request<FirstSafe, Long> {}

        FirstSafe() {
            super(new Euros(0));
            on(Put.class, put -> save(new Euros(put.amount())).thenReply(Euros::euros));
        }
    }

    static final class Safe extends DurableEntity<Safe, Cents> {
        record Put(long amount) implements Request<Safe, Long> {}

        Safe(Function<Euros, Cents> upcast) {
            super(new Cents(0));
            upcastState(Euros.class, upcast);
            on(Put.class, put -> save(new Cents(state().cents() + put.amount())).thenReply(Cents::cents));
        }
    }

    @Wire("Purse")
    static final class FirstPurse extends EventSourcedEntity<FirstPurse, Long, Euros> {
        record Put(long amount) implements Request<FirstPurse, Long> {}

        FirstPurse() {
            super(0L);
            on(Put.class, put -> persist(new Euros(put.amount())).thenReply(total -> total));
        }

        @Override
        protected Long apply(Long total, Euros event) {
            return total + event.euros();
        }
    }

    static final class Purse extends EventSourcedEntity<Purse, Long, Cents> {
        record Put(long amount) implements Request<Purse, Long> {}

        Purse(Function<Euros, Cents> upcast) {
            super(0L);
            upcast(Euros.class, upcast);
            on(Put.class, put -> persist(new Cents(put.amount())).thenReply(total -> total));
        }

        @Override
        protected Long apply(Long total, Cents event) {
            return event == null ? total : total + event.cents();
        }
    }
}
