package dev.muster.entities.storage;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import org.junit.jupiter.api.Test;

class RebuildLimiterTest {
    private final RebuildLimiter rebuildLimiter = new RebuildLimiter();
    private final List<String> begun = new ArrayList<>();
    private final Runnable first = new Rebuild("first", begun::add);
    private final Runnable second = new Rebuild("second", begun::add);
    private final Runnable third = new Rebuild("third", begun::add);

    private record Rebuild(String name, Consumer<String> begun) implements Runnable {
        @Override
        public void run() {
            begun.accept(name);
        }
    }

    @Test
    void a_rebuild_starts_when_the_previous_one_ends() {
        assertThat(rebuildLimiter.tryAcquire(first)).isTrue();
        assertThat(rebuildLimiter.tryAcquire(second)).isFalse();
        assertThat(rebuildLimiter.tryAcquire(third)).isFalse();

        rebuildLimiter.release(first);

        assertThat(begun).containsExactly("second");
        assertThat(rebuildLimiter.tryAcquire(second)).as("it asks again").isTrue();
        assertThat(rebuildLimiter.tryAcquire(first)).isFalse();
    }

    @Test
    void a_canceled_rebuild_is_removed_from_the_queue() {
        rebuildLimiter.tryAcquire(first);
        rebuildLimiter.tryAcquire(second);
        rebuildLimiter.tryAcquire(third);

        rebuildLimiter.release(second);
        assertThat(begun).isEmpty();
        rebuildLimiter.release(first);

        assertThat(begun).containsExactly("third");
    }

    @Test
    void a_rebuild_starts_immediately_when_none_is_running() {
        rebuildLimiter.tryAcquire(first);
        rebuildLimiter.release(first);
        rebuildLimiter.release(first);

        assertThat(rebuildLimiter.tryAcquire(second)).isTrue();
    }
}
