package ${package};

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.muster.sharding.EntityKit;
import org.junit.jupiter.api.Test;

class CounterTest {
    private final EntityKit<Counter> kit = EntityKit.of(Counter::new, "visits");

    @Test
    void keeps_its_total_across_a_restart() {
        kit.ask(new Counter.Add(3));
        kit.restart();

        assertEquals(3L, kit.ask(new Counter.Get()).reply());
    }

    @Test
    void a_negative_addition_leaves_the_total_unchanged() {
        kit.ask(new Counter.Add(-1));

        assertEquals(0L, kit.state());
    }
}
