package dev.muster.persistence.view;

import static java.util.concurrent.CompletableFuture.completedFuture;
import static org.assertj.core.api.Assertions.assertThat;

import dev.muster.membership.threads.NodeThreads;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeoutException;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

class CallLimiterTest {
    private final NodeThreads threads = NodeThreads.standalone("limiter-test");
    private final CallLimiter limiter = new CallLimiter("count", 1, threads);
    private final CompletableFuture<String> slow = new CompletableFuture<>();

    @AfterEach
    void close() {
        threads.close();
    }

    @Test
    void rejects_calls_beyond_the_bound_and_runs_the_waiting_ones_afterward() {
        CompletableFuture<String> running = limiter.submit(deadlineNanos -> slow);
        List<CompletableFuture<String>> waiting = Stream.generate(this::submitQuickCall)
                .limit(CallLimiter.MAX_WAITING)
                .toList();

        assertThat(submitQuickCall())
                .failsWithin(Duration.ZERO)
                .withThrowableThat()
                .havingCause()
                .isInstanceOf(RejectedExecutionException.class)
                .withMessageContaining("overloaded");
        assertThat(waiting).noneMatch(CompletableFuture::isDone);
        slow.complete("slow");

        assertThat(running).isCompletedWithValue("slow");
        assertThat(waiting).allMatch(call -> "quick".equals(call.getNow(null)));
    }

    @Test
    void a_canceled_call_keeps_its_place_while_it_runs() {
        limiter.submit(deadlineNanos -> slow).cancel(false);

        assertThat(submitQuickCall()).isNotDone();
    }

    @Test
    void a_call_that_throws_frees_its_place() {
        CompletableFuture<String> failed = limiter.submit(deadlineNanos -> {
            throw new IllegalArgumentException();
        });

        assertThat(failed).isCompletedExceptionally();
        assertThat(submitQuickCall()).isCompletedWithValue("quick");
    }

    @Test
    @Tag("slow")
    void a_call_that_never_ends_times_out_and_frees_its_place() {
        assertThat(limiter.submit(deadlineNanos -> slow))
                .failsWithin(Duration.ofMinutes(1))
                .withThrowableThat()
                .havingCause()
                .isInstanceOf(TimeoutException.class);

        assertThat(submitQuickCall()).succeedsWithin(Duration.ofMinutes(1));
    }

    private CompletableFuture<String> submitQuickCall() {
        return limiter.submit(deadlineNanos -> completedFuture("quick"));
    }
}
