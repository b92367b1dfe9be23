package dev.muster.sharding;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.time.Duration;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class LossyWritesTest {
    record Cents(long amount) {
        Cents {
            amount *= 100;
        }
    }

    static final class Till extends EventSourcedEntity<Till, Long, Cents> {
        record Store(String place) implements Request<Till, Void> {}

        record Take(Cents cents) implements Request<Till, Void> {}

        record Count() implements Request<Till, Long> {}

        Till() {
            super(0L);
            on(Take.class, take -> done());
            on(Count.class, count -> reply(state()));
            on(Store.class, store -> switch (store.place()) {
                case "event" -> persist(new Cents(1)).thenDone();
                case "reminder" ->
                    persist(new Cents(0))
                            .remind("take", Duration.ofDays(1), new Take(new Cents(1)))
                            .thenDone();
                default ->
                    persist(new Cents(0))
                            .thenSend(entity(Till.class, "other"), new Take(new Cents(1)))
                            .thenDone();
            });
        }

        @Override
        protected Long apply(Long count, Cents event) {
            return count + 1;
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"event", "reminder", "outbox"})
    void nothing_is_written_if_one_part_would_be_read_back_changed(String place) {
        var kit = EntityKit.of(Till::new, "a");

        assertThatThrownBy(() -> kit.ask(new Till.Store(place))).hasMessageContaining("would not be read back whole");
        assertThat(kit.ask(new Till.Count()).reply()).isZero();
    }
}
