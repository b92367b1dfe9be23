package dev.muster.membership.threads;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class ListenerQueueTest {
    private final List<Runnable> deliveries = new ArrayList<>();
    private final List<Integer> received = new ArrayList<>();
    private final ListenerQueue<Integer> queue =
            new ListenerQueue<>("A listener", deliveries::add, received::add, ListenerQueue::newerHalf);

    @Test
    void a_listener_that_is_far_behind_gets_a_bounded_number_of_events_in_order() {
        IntStream.range(0, 100_000).forEach(queue::add);

        deliveries.forEach(Runnable::run);

        assertThat(deliveries).hasSize(1);
        assertThat(received)
                .hasSizeLessThanOrEqualTo(ListenerQueue.MAX_EVENTS)
                .isSorted()
                .endsWith(99_999);
    }

    @Test
    void closing_drops_the_waiting_events() {
        queue.add(1);

        queue.close();
        queue.add(2);
        deliveries.forEach(Runnable::run);

        assertThat(received).isEmpty();
    }
}
