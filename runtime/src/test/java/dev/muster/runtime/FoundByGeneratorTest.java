package dev.muster.runtime;

import static org.assertj.core.api.Assertions.assertThat;

import dev.muster.sharding.EntityRef;
import dev.muster.sharding.EntitySettings;
import dev.muster.sharding.EventSourcedEntity;
import dev.muster.sharding.Request;
import org.junit.jupiter.api.Test;

/** The smallest forms of faults that {@link GeneratedApplicationsTest} has found. */
class FoundByGeneratorTest {
    public static final class Tally extends EventSourcedEntity<Tally, Integer, Tally.Added> {
        public record Add() implements Request<Tally, Integer> {}

        public record Erase() implements Request<Tally, Void> {}

        public record Added() {}

        private final int step;

        Tally(int step) {
            super(0);
            this.step = step;
            on(Add.class, add -> persist(new Added()).thenReply(total -> total));
            on(Erase.class, erase -> forget().thenDone());
        }

        @Override
        protected int applyVersion() {
            return step;
        }

        @Override
        protected Integer apply(Integer total, Added event) {
            return total + step;
        }
    }

    private static Node.Builder tallies(int step) {
        return Node.named("tallies")
                .entity(Tally.class, () -> new Tally(step), EntitySettings.defaults().withSnapshotEvery(1));
    }

    @Test
    void an_entity_that_was_erased_and_reused_rebuilds_its_state_from_the_events_since() {
        try (ApplicationKit app = ApplicationKit.of(tallies(1), 1)) {
            EntityRef<Tally> tally = app.entity(Tally.class, "t");
            tally.await(new Tally.Add());
            tally.await(new Tally.Erase());
            tally.await(new Tally.Add());
            tally.await(new Tally.Add());
            app.settle();

            app.switchTo(tallies(10));

            assertThat(app.entity(Tally.class, "t").await(new Tally.Add())).isEqualTo(30);
        }
    }
}
