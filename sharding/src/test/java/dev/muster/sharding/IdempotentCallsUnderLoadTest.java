package dev.muster.sharding;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class IdempotentCallsUnderLoadTest {
    static final class Gate extends DurableEntity<Gate, Integer> {
        record Wait(String text) implements Request<Gate, Void> {}

        record Open() implements Request<Gate, Void> {}

        private final Waiting<Void> waiting = new Waiting<>();

        Gate() {
            super(0);
            on(Wait.class, wait -> replyLater(waiting));
            on(Open.class, open -> {
                waiting.replyAll(null);
                return done();
            });
        }
    }

    @Test
    void calls_beyond_their_share_are_refused_at_once_and_the_others_finish() {
        try (ClusterKit app = ClusterKit.of(
                ClusterKit.application()
                        .settings(Map.of("muster.memory-budget", "8 MiB"))
                        .entity(Gate.class, Gate::new),
                1)) {
            List<CompletableFuture<Void>> calls = IntStream.range(0, 100)
                    .mapToObj(number -> app.entity(Gate.class, "g")
                            .once("k" + number)
                            .ask(new Gate.Wait("x".repeat(100_000)))
                            .toCompletableFuture())
                    .toList();
            List<CompletableFuture<Void>> accepted =
                    calls.stream().filter(call -> !call.isDone()).toList();

            app.advance(Duration.ofSeconds(5));
            app.entity(Gate.class, "g").await(new Gate.Open());

            assertThat(accepted).hasSizeBetween(10, 20).allSatisfy(app::await);
            assertThat(calls.get(99))
                    .failsWithin(Duration.ZERO)
                    .withThrowableThat()
                    .withCauseInstanceOf(Overloaded.class);
        }
    }
}
