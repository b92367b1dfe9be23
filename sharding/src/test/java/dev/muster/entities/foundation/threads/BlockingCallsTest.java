package dev.muster.entities.foundation.threads;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.muster.membership.threads.NodeThreads;
import dev.muster.sharding.Barrier;
import dev.muster.sharding.Overloaded;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledForJreRange;
import org.junit.jupiter.api.condition.JRE;

@Tag("real-time")
class BlockingCallsTest {
    private static final InheritableThreadLocal<String> TENANT = new InheritableThreadLocal<>();

    private final Barrier database = new Barrier();
    private final BlockingCalls calls = new BlockingCalls("Report", 2, NodeThreads.standalone("test"));

    @AfterEach
    void stop() {
        database.close();
        calls.stop();
    }

    @Test
    void rejects_a_call_beyond_the_limit() {
        for (int i = 0; i < BlockingCalls.MAX_CALLS; i++) {
            calls.start("", database::block);
        }

        assertThatThrownBy(() -> calls.start("", database::block))
                .isInstanceOf(Overloaded.class)
                .hasMessageStartingWith("Report has 10000 blocking calls in progress");
    }

    @Test
    @EnabledForJreRange(
            max = JRE.JAVA_20,
            disabledReason = "calls wait for a pool only without virtual threads; use JDK 17")
    void an_aborted_call_leaves_the_queue_without_running() {
        calls.start("", database::block);
        calls.start("", database::block);
        Runnable abortThird = calls.start("", database::block);
        database.awaitArrivals(2);

        abortThird.run();

        assertThat(calls.inProgressCount()).isEqualTo(2);
        assertThat(database.arrived()).isEqualTo(2);
    }

    @Test
    void a_call_in_another_pool_does_not_queue_behind_busy_threads() {
        calls.start("", database::block);
        calls.start("", database::block);
        CompletableFuture<Boolean> made = new CompletableFuture<>();

        calls.start("provider", () -> made.complete(true));

        assertThat(made).succeedsWithin(Duration.ofMinutes(1));
    }

    @Test
    void a_call_inherits_no_thread_locals() {
        CompletableFuture<String> seen = new CompletableFuture<>();
        TENANT.set("alice");
        try {
            calls.start("", () -> seen.complete(String.valueOf(TENANT.get())));
        } finally {
            TENANT.remove();
        }

        assertThat(seen).succeedsWithin(Duration.ofMinutes(1)).isEqualTo("null");
    }

    @Test
    void uses_a_virtual_thread_where_the_jdk_has_them() {
        CompletableFuture<String> thread = new CompletableFuture<>();

        calls.start("", () -> thread.complete(Thread.currentThread().toString()));

        assertThat(thread)
                .succeedsWithin(Duration.ofMinutes(1))
                .asString()
                .startsWith(Runtime.version().feature() >= 21 ? "VirtualThread[" : "Thread[")
                .contains("muster-blocking-Report-1");
    }
}
