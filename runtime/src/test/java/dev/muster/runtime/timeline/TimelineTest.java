package dev.muster.runtime.timeline;

import static org.assertj.core.api.Assertions.assertThat;

import dev.muster.membership.threads.ApplicationCode;
import dev.muster.membership.threads.NodeThreads;
import java.time.Clock;
import java.time.Instant;
import java.time.ZoneOffset;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;

class TimelineTest {
    @AutoClose
    private final NodeThreads threads = NodeThreads.standalone("test");

    private final Timeline timeline =
            new Timeline(Clock.fixed(Instant.EPOCH, ZoneOffset.UTC), new ApplicationCode(threads));

    @Test
    void since_returns_the_events_after_a_sequence_number() {
        timeline.record("member", "a joined");
        Event second = timeline.record("member", "b joined");

        assertThat(timeline.since(1)).containsExactly(second);
        assertThat(timeline.since(2)).isEmpty();
        assertThat(second).isEqualTo(new Event(2, Instant.EPOCH, "member", "b joined"));
    }

    @Test
    void the_oldest_event_is_discarded_and_the_gap_is_detectable() {
        for (int i = 0; i < Timeline.CAPACITY + 5; i++) {
            timeline.record("test", "event");
        }

        assertThat(timeline.since(0))
                .hasSize(Timeline.CAPACITY)
                .first()
                .extracting(Event::sequence)
                .isEqualTo(6L);
    }

    @Test
    void a_subscriber_receives_events_until_it_unsubscribes() {
        List<Event> heard = new CopyOnWriteArrayList<>();
        try (var subscription = timeline.subscribe(heard::add)) {
            timeline.record("test", "one");
            assertThat(subscription).isNotNull();
            Awaitility.await().until(() -> !heard.isEmpty());
        }

        timeline.record("test", "two");

        assertThat(heard).extracting(Event::text).containsExactly("one");
    }
}
