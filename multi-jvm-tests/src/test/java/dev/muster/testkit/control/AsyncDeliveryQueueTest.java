package dev.muster.testkit.control;

import static org.assertj.core.api.Assertions.assertThat;

import dev.muster.testkit.process.Until;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import org.junit.jupiter.api.Test;

class AsyncDeliveryQueueTest {
    private final List<String> taken = new CopyOnWriteArrayList<>();

    @Test
    void items_arrive_in_order_including_those_queued_at_close() {
        AsyncDeliveryQueue<String> queue = queue(taken::add).start();

        for (int i = 0; i < 1_000; i++) {
            queue.offer("i" + i);
        }
        queue.close();
        queue.offer("too late");

        Until.holds("all taken", () -> taken.size() == 1_000);
        assertThat(taken).startsWith("i0", "i1").endsWith("i998", "i999");
    }

    @Test
    void a_blocked_sink_loses_the_oldest_items_and_receives_their_count() throws Exception {
        CountDownLatch entered = new CountDownLatch(1);
        CountDownLatch go = new CountDownLatch(1);
        AsyncDeliveryQueue<String> queue = queue(item -> {
                    entered.countDown();
                    go.await();
                    taken.add(item);
                })
                .start();
        queue.offer("first");
        entered.await();

        for (int i = 0; i < AsyncDeliveryQueue.MAX_ITEMS + 3; i++) {
            queue.offer("i" + i);
        }
        go.countDown();
        queue.flush(Duration.ofSeconds(30));

        assertThat(taken).hasSize(AsyncDeliveryQueue.MAX_ITEMS + 2).startsWith("first", "3 dropped", "i3");
    }

    @Test
    void large_items_are_bounded_by_their_bytes() throws Exception {
        AsyncDeliveryQueue<String> queue = new AsyncDeliveryQueue<>(
                "test", item -> item.length() * 1024 * 1024, dropped -> dropped + " dropped", taken::add);

        for (int i = 0; i < 6; i++) {
            queue.offer("four");
        }
        queue.start().flush(Duration.ofSeconds(30));

        assertThat(taken).containsExactly("2 dropped", "four", "four", "four", "four");
    }

    @Test
    void a_sink_that_throws_still_receives_the_next_item() throws Exception {
        AsyncDeliveryQueue<String> queue = queue(item -> {
                    taken.add(item);
                    throw new IllegalStateException("no");
                })
                .start();

        queue.offer("a");
        queue.offer("b");
        queue.flush(Duration.ofSeconds(30));

        assertThat(taken).containsExactly("a", "b");
    }

    private static AsyncDeliveryQueue<String> queue(AsyncDeliveryQueue.Sink<String> sink) {
        return new AsyncDeliveryQueue<>("test", String::length, dropped -> dropped + " dropped", sink);
    }
}
