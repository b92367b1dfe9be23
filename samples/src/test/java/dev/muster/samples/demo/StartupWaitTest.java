package dev.muster.samples.demo;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.ByteArrayOutputStream;
import java.io.PrintStream;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Supplier;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("extended")
class StartupWaitTest {
    private final ByteArrayOutputStream printed = new ByteArrayOutputStream();
    private final CompletableFuture<String> startup = new CompletableFuture<>();

    @Test
    void keeps_waiting_while_the_node_gets_some_processor_time() throws InterruptedException {
        AtomicInteger checks = new AtomicInteger();

        await(() -> {
            if (checks.incrementAndGet() == 100) {
                startup.complete("up");
            }
            return Optional.of(Duration.ofMillis(checks.get() / 5));
        });

        assertThat(printed.toString(UTF_8).lines())
                .hasSize(100)
                .containsOnly("  n1 is still starting; its log is n1.log");
    }

    @Test
    void gives_up_on_a_node_that_no_longer_runs() {
        assertThatThrownBy(() -> await(() -> Optional.of(Duration.ofSeconds(3))))
                .hasMessageContainingAll("n1 did not come up", "no processor time", "n1.log");
    }

    @Test
    void reports_why_the_node_exited() {
        startup.completeExceptionally(new IllegalStateException("n1 exited during startup"));

        assertThatThrownBy(() -> await(Optional::empty)).hasMessage("n1 exited during startup");
    }

    private void await(Supplier<Optional<Duration>> cpuTime) throws InterruptedException {
        new StartupWait(Duration.ZERO, new PrintStream(printed, true, UTF_8))
                .await("n1", startup, cpuTime, Path.of("n1.log"));
    }
}
