package dev.muster.runtime.shutdown;

import static org.assertj.core.api.Assertions.assertThat;

import dev.muster.membership.threads.ApplicationCode;
import dev.muster.membership.threads.NodeThreads;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;

class PreShutdownHooksTest {
    private static final Duration PATIENCE = Duration.ofSeconds(30);

    @AutoClose
    private final NodeThreads threads = NodeThreads.standalone("test");

    @Test
    void hooks_that_throw_or_never_return_hold_up_neither_the_others_nor_the_shutdown() {
        PreShutdownHooks hooks = new PreShutdownHooks(threads, new ApplicationCode(threads), Duration.ofMillis(100));
        CompletableFuture<Void> lastClosed = new CompletableFuture<>();
        CompletableFuture<Void> release = new CompletableFuture<>();
        hooks.add(() -> lastClosed.complete(null));
        hooks.add(release::join);
        hooks.add(release::join);
        hooks.add(() -> {
            throw new NoClassDefFoundError("planted");
        });

        try {
            assertThat(hooks.close()).succeedsWithin(PATIENCE);
            assertThat(lastClosed).succeedsWithin(PATIENCE);
        } finally {
            release.complete(null);
        }
    }
}
