package dev.muster.runtime.consumer;

import static org.assertj.core.api.Assertions.assertThat;

import dev.muster.sharding.AskTimeout;
import dev.muster.sharding.Overloaded;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

class EntityForwardingHandlerTest {
    private final List<CompletableFuture<Void>> attempts = new ArrayList<>();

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
        return EntityForwardingHandler.retryOnTimeout(
                        () -> {
                            CompletableFuture<Void> attempt = new CompletableFuture<>();
                            attempts.add(attempt);
                            return attempt;
                        },
                        maxAttempts)
                .toCompletableFuture();
    }

    private static AskTimeout timeout() {
        return new AskTimeout(
                new AskTimeout.Circumstances("forwarder", "Forward", Duration.ofSeconds(5), "1", null, ""));
    }
}
