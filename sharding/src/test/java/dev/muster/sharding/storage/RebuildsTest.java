package dev.muster.sharding.storage;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import org.junit.jupiter.api.Test;

class RebuildsTest {
    private final Rebuilds rebuilds = new Rebuilds();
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
    void one_begins_when_the_one_before_has_ended() {
        assertThat(rebuilds.begin(first)).isTrue();
        assertThat(rebuilds.begin(second)).isFalse();
        assertThat(rebuilds.begin(third)).isFalse();

        rebuilds.end(first);

        assertThat(begun).containsExactly("second");
        assertThat(rebuilds.begin(second)).as("it asks again").isTrue();
        assertThat(rebuilds.begin(first)).isFalse();
    }

    @Test
    void one_that_is_not_wanted_any_more_waits_no_longer() {
        rebuilds.begin(first);
        rebuilds.begin(second);
        rebuilds.begin(third);

        rebuilds.end(second);
        assertThat(begun).isEmpty();
        rebuilds.end(first);

        assertThat(begun).containsExactly("third");
    }

    @Test
    void when_all_have_ended_the_next_begins_at_once() {
        rebuilds.begin(first);
        rebuilds.end(first);
        rebuilds.end(first);

        assertThat(rebuilds.begin(second)).isTrue();
    }
}
