package ${package};

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.muster.sharding.EntityKit;
import org.junit.jupiter.api.Test;

class CounterTest {
    private final EntityKit<Counter> kit = EntityKit.of(Counter::new, "visits");

    @Test
    void what_was_added_is_there_after_a_restart() {
        kit.ask(new Counter.Add(3));
        kit.restart();

        assertEquals(3L, kit.ask(new Counter.Get()).reply());
    }

    @Test
    void it_does_not_count_down() {
        kit.ask(new Counter.Add(-1));

        assertEquals(0L, kit.state());
    }
}
