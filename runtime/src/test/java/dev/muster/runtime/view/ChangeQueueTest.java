package dev.muster.runtime.view;

import static org.assertj.core.api.Assertions.assertThat;

import dev.muster.runtime.view.ChangeQueue.Lane;
import java.util.List;
import org.junit.jupiter.api.Test;

class ChangeQueueTest {
    private static final FillPosition START = FillPosition.beginAt("0");

    private final ChangeQueue queue = new ChangeQueue();

    @Test
    void each_lane_gets_one_load_while_the_other_has_taken_all() {
        queue.add(Lane.CHANGES, List.of("a", "b"), false, START, 0);
        queue.add(Lane.BACKGROUND, List.of("y", "z"), false, START, Long.MAX_VALUE);

        ChangeQueue.Load change = queue.start(Lane.CHANGES, 1);
        assertThat(queue.start(Lane.CHANGES, 1)).isNull();
        assertThat(queue.start(Lane.BACKGROUND, 1).entityId).isEqualTo("y");
        queue.finish(change);

        assertThat(queue.start(Lane.BACKGROUND, 1)).isNull();
        assertThat(queue.start(Lane.CHANGES, 1).entityId).isEqualTo("b");
    }

    @Test
    void an_entity_that_changes_during_a_build_is_loaded_once_and_first() {
        queue.add(Lane.BACKGROUND, List.of("a", "b"), false, START, Long.MAX_VALUE);
        queue.add(Lane.CHANGES, List.of("b"), false, START.withOffset("1"), 0);

        queue.finish(queue.start(Lane.CHANGES, 4));
        assertThat(queue.takePassed()).isEmpty();
        queue.finish(queue.start(Lane.BACKGROUND, 4));

        assertThat(queue.takePassed()).contains(START.withOffset("1"));
        assertThat(queue.isEmpty()).isTrue();
    }
}
