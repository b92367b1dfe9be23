package dev.muster.persistence.view;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

class ExpiringValueTest {
    private final List<CompletableFuture<String>> queries = new ArrayList<>();
    private long nowNanos;
    private final ExpiringValue<String> value = new ExpiringValue<>(Duration.ofNanos(10), () -> nowNanos, () -> {
        queries.add(new CompletableFuture<>());
        return queries.get(queries.size() - 1);
    });

    @Test
    void refreshes_halfway_without_making_the_caller_wait() {
        value.get().complete("first");

        nowNanos = 4;
        assertThat(value.get()).isCompletedWithValue("first");
        assertThat(queries).hasSize(1);
        nowNanos = 5;
        assertThat(value.get()).isCompletedWithValue("first");
        queries.get(1).complete("second");

        assertThat(value.get()).isCompletedWithValue("second");
    }

    @Test
    void the_age_counts_from_when_the_query_was_sent() {
        CompletableFuture<String> slow = value.get();
        nowNanos = 10;
        slow.complete("outdated");

        assertThat(value.get()).isNotDone();
    }

    @Test
    void a_failure_is_not_cached() {
        value.get().completeExceptionally(new IllegalStateException("unavailable"));

        assertThat(value.get()).isNotDone();
    }
}
