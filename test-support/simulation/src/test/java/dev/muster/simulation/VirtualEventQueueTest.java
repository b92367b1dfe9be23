package dev.muster.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.PriorityQueue;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;

class VirtualEventQueueTest {
    @Test
    void orders_events_by_time_and_then_by_insertion_however_far_ahead_they_are() {
        for (int seed = 0; seed < 20; seed++) {
            SplittableRandom random = new SplittableRandom(seed);
            VirtualEventQueue eventQueue = new VirtualEventQueue();
            PriorityQueue<ScheduledEvent> expected =
                    new PriorityQueue<>((one, other) -> one.isBefore(other) ? -1 : one == other ? 0 : 1);
            long nowNanos = 0;
            for (int step = 0; step < 5_000; step++) {
                if (random.nextInt(5) < 3 || expected.isEmpty()) {
                    long distance = random.nextInt(4) == 0 ? 0 : random.nextLong(1L << (1 + random.nextInt(45)));
                    ScheduledEvent event = new Nothing();
                    eventQueue.add(nowNanos + distance, event);
                    expected.add(event);
                } else {
                    assertThat(eventQueue.earliestDueTimeNanos())
                            .as("seed %d", seed)
                            .isEqualTo(expected.peek().atNanos);
                    ScheduledEvent next = eventQueue.removeEarliest();
                    assertThat(next).as("seed %d, step %d", seed, step).isSameAs(expected.remove());
                    nowNanos = next.atNanos;
                }
                assertThat(eventQueue.isEmpty()).isEqualTo(expected.isEmpty());
            }
        }
    }

    private static final class Nothing extends ScheduledEvent {
        @Override
        void fire() {}
    }
}
