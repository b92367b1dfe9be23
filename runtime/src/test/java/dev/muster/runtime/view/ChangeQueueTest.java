package dev.muster.runtime.view;

import static org.assertj.core.api.Assertions.assertThat;

import dev.muster.runtime.view.ChangeQueue.Lane;
import java.util.List;
import org.junit.jupiter.api.Test;

class ChangeQueueTest {
    private static final FillPosition START = FillPosition.beginAt("0");

    private final ChangeQueue queue = new ChangeQueue();

    @Test
    void changes_leave_one_load_to_a_build() {
        queue.add(Lane.CHANGES, List.of("a", "b", "c"), false, START, 0);
        queue.add(Lane.BACKGROUND, List.of("z"), false, START, Long.MAX_VALUE);

        assertThat(queue.start(Lane.CHANGES, 2).entityId).isEqualTo("a");
        assertThat(queue.start(Lane.CHANGES, 2)).isNull();
        assertThat(queue.start(Lane.BACKGROUND, 2).entityId).isEqualTo("z");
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
