package dev.muster.sharding;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

/** The smallest forms of faults that {@code GeneratedApplicationsTest} has found. */
class FeatureCombinationsTest {
    private final Doubles doubles = new Doubles();

    private static final class Doubles {
        final CompletableFuture<Boolean> pipedStage = new CompletableFuture<>();
        boolean isBroken = true;
    }

    static final class Counter extends DurableEntity<Counter, Integer> {
        record Add() implements Request<Counter, Void> {}

        record AddUnlessBroken() implements Request<Counter, Void> {}

        record PipeAdd() implements Request<Counter, Void> {}

        record Erase() implements Request<Counter, Void> {}

        record EraseUnlessBroken() implements Request<Counter, Void> {}

        record SendAddAndRemindErase(String to) implements Request<Counter, Void> {}

        record SendAdd(String to) implements Request<Counter, Void> {}

        record SendErase(String to) implements Request<Counter, Void> {}

        Counter(Doubles doubles) {
            super(0);
            on(Add.class, add -> save(state() + 1).thenDone());
            on(AddUnlessBroken.class, add -> {
                failIfBroken(doubles);
                return save(state() + 1).thenDone();
            });
            on(PipeAdd.class, add -> {
                pipe(doubles.pipedStage, result -> new Add());
                return done();
            });
            on(
                    SendAdd.class,
                    send -> save(1).thenSend(entity(Counter.class, send.to()), new Add())
                            .thenDone());
            on(Erase.class, erase -> forget().thenDone());
            on(EraseUnlessBroken.class, erase -> {
                failIfBroken(doubles);
                return forget().thenDone();
            });
            on(
                    SendAddAndRemindErase.class,
                    send -> save(1).thenSend(entity(Counter.class, send.to()), new AddUnlessBroken())
                            .remind("erase", Duration.ofSeconds(20), new Erase())
                            .thenDone());
            on(
                    SendErase.class,
                    send -> save(1).thenSend(entity(Counter.class, send.to()), new EraseUnlessBroken())
                            .thenDone());
        }

        private static void failIfBroken(Doubles doubles) {
            if (doubles.isBroken) {
                throw new IllegalStateException("broken");
            }
        }
    }

    private ClusterKit start(EntitySettings settings) {
        return ClusterKit.of(ClusterKit.application().entity(Counter.class, () -> new Counter(doubles), settings), 1);
    }

    @Test
    void a_reminder_that_waits_for_a_failing_message_does_not_flood_its_entity_with_ticks() {
        try (ClusterKit app = start(EntitySettings.defaults())) {
            app.entity(Counter.class, "a").await(new Counter.SendAddAndRemindErase("b"));

            app.advance(Duration.ofMinutes(2));
            doubles.isBroken = false;
            app.settle();

            assertThat(app.state(Counter.class, "a")).isEqualTo(0);
            assertThat(app.state(Counter.class, "b")).isEqualTo(1);
        }
    }

    @Test
    void an_erasure_drops_a_pipe_that_was_started_before_a_restart() {
        try (ClusterKit app = start(EntitySettings.defaults())) {
            EntityRef<Counter> counter = app.entity(Counter.class, "a");
            counter.await(new Counter.PipeAdd());

            counter.tell(new Counter.AddUnlessBroken());
            counter.tell(new Counter.Erase());
            counter.await(new Counter.Add());
            doubles.pipedStage.complete(true);
            app.advance(Duration.ofSeconds(1));

            assertThat(app.state(Counter.class, "a")).isEqualTo(1);
        }
    }

    @Test
    void two_entities_erase_each_other_although_they_are_passivated_between_attempts() {
        try (ClusterKit app = start(EntitySettings.defaults().withPassivateAfter(Duration.ofMillis(50)))) {
            app.entity(Counter.class, "a").await(new Counter.SendErase("b"));
            app.entity(Counter.class, "b").await(new Counter.SendErase("a"));
            app.advance(Duration.ofMinutes(5));

            doubles.isBroken = false;
            app.advance(Duration.ofMinutes(5));

            assertThat(new Object[] {app.state(Counter.class, "a"), app.state(Counter.class, "b")})
                    .containsExactly(0, 0);
        }
    }

    @Test
    void an_erasure_completes_although_querying_a_sender_exceeds_the_capacity() {
        doubles.isBroken = false;
        try (ClusterKit app = start(EntitySettings.defaults().withCapacity(1))) {
            // Some of the senders are on the same node as their receiver.
            for (int index = 0; index < 10; index++) {
                String receiver = "receiver" + index;
                app.entity(Counter.class, "sender" + index).await(new Counter.SendAdd(receiver));
                app.advance(Duration.ofSeconds(5));

                app.entity(Counter.class, "eraser").await(new Counter.SendErase(receiver));
                app.advance(Duration.ofSeconds(5));

                assertThat(app.state(Counter.class, receiver)).isEqualTo(0);
            }
        }
    }
}
