package dev.muster.runtime.consumer;

import static org.assertj.core.api.Assertions.assertThat;

import com.typesafe.config.ConfigFactory;
import dev.muster.sharding.AskTimeout;
import dev.muster.sharding.Overloaded;
import dev.muster.sharding.RequestRejected;
import dev.muster.sharding.testkit.simulation.VirtualScheduler;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.apache.pekko.event.NoLogging;
import org.junit.jupiter.api.Test;

class EntityForwardingHandlerTest {
    private final List<CompletableFuture<Void>> attempts = new ArrayList<>();
    private final VirtualScheduler scheduler =
            new VirtualScheduler(ConfigFactory.empty(), NoLogging.getInstance(), Thread::new);
    private boolean isPaused;

    @Test
    void an_event_stays_in_progress_until_the_outcome_of_its_write_is_known() {
        CompletableFuture<Void> stored = store(3);

        attempts.get(0).completeExceptionally(timeout());
        assertThat(stored).isNotDone();

        attempts.get(1).complete(null);
        assertThat(stored).isCompleted();
    }

    @Test
    void a_rejection_fails_the_event_without_a_retry() {
        CompletableFuture<Void> stored = store(3);

        attempts.get(0).completeExceptionally(new RequestRejected("no"));

        assertThat(stored).isCompletedExceptionally();
    }

    @Test
    void an_overloaded_forwarder_is_asked_again_about_once_a_second() {
        CompletableFuture<Void> stored = store(30);

        for (int attempt = 0; attempt < 20; attempt++) {
            attempts.get(attempt).completeExceptionally(new Overloaded("full"));
            assertThat(attempts).hasSize(attempt + 1);
            scheduler.advance(Duration.ofMillis(1300));
        }
        attempts.get(20).complete(null);

        assertThat(stored).isCompleted();
    }

    @Test
    void a_pause_does_not_wait_for_an_overload_to_end() {
        CompletableFuture<Void> stored = store(3);
        isPaused = true;

        attempts.get(0).completeExceptionally(new Overloaded("full"));

        assertThat(stored).isCompletedExceptionally();
    }

    @Test
    void the_number_of_attempts_is_bounded() {
        CompletableFuture<Void> stored = store(2);

        attempts.get(0).completeExceptionally(timeout());
        attempts.get(1).completeExceptionally(timeout());

        assertThat(stored).isCompletedExceptionally();
    }

    private CompletableFuture<Void> store(int maxAttempts) {
        return EntityForwardingHandler.sendWithRetries(
                        () -> {
                            CompletableFuture<Void> attempt = new CompletableFuture<>();
                            attempts.add(attempt);
                            return attempt;
                        },
                        scheduler,
                        new BatchControl(() -> isPaused),
                        maxAttempts)
                .toCompletableFuture();
    }

    private static AskTimeout timeout() {
        return new AskTimeout(
                new AskTimeout.Circumstances("forwarder", "Forward", Duration.ofSeconds(5), "1", null, ""));
    }
}
