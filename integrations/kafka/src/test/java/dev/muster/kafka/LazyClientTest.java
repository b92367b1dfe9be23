package dev.muster.kafka;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicReference;
import org.junit.jupiter.api.Test;

class LazyClientTest {
    private final List<Object> closed = new ArrayList<>();

    @Test
    void a_discarded_client_is_closed_and_replaced_once() {
        LazyClient<Object> lazy = new LazyClient<>(Object::new, closed::add);
        Object first = lazy.get();

        lazy.discard(first);
        Object second = lazy.get();
        lazy.discard(first);

        assertThat(closed).containsExactly(first);
        assertThat(lazy.get()).isSameAs(second).isNotSameAs(first);
    }

    @Test
    void a_client_that_is_created_during_the_close_is_closed_too() {
        AtomicReference<LazyClient<Object>> lazy = new AtomicReference<>();
        lazy.set(new LazyClient<>(
                () -> {
                    lazy.get().close();
                    return "client";
                },
                closed::add));

        assertThatIllegalStateException().isThrownBy(lazy.get()::get);

        assertThat(closed).containsExactly("client");
    }
}
