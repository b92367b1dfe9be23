package dev.muster.runtime;

import static org.assertj.core.api.Assertions.assertThat;

import dev.muster.persistence.EntityEvent;
import dev.muster.persistence.EventOffset;
import dev.muster.postgresql.PostgresqlServer;
import dev.muster.sharding.EntitySettings;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.apache.pekko.NotUsed;
import org.apache.pekko.stream.javadsl.Sink;
import org.apache.pekko.stream.javadsl.Source;
import org.junit.jupiter.api.Assumptions;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag("real-time")
class EventsFromNowTest {
    @Test
    void a_stream_from_now_has_exactly_the_later_events_on_sqlite(@TempDir Path data) throws Exception {
        requireExactlyLaterEvents(builder().data(data));
    }

    @Test
    @Tag("slow")
    void a_stream_from_now_has_exactly_the_later_events_on_postgresql() throws Exception {
        PostgresqlServer.unavailableReason().ifPresent(Assumptions::abort);

        requireExactlyLaterEvents(builder().postgresql(PostgresqlServer.shared().createDatabase()));
    }

    private static Node.Builder builder() {
        return Node.named("now")
                .entity(Tally.class, Tally::new, EntitySettings.defaults().withAskTimeout(Duration.ofMinutes(1)));
    }

    /** The first round starts on an empty store, and the others right after a write. */
    private static void requireExactlyLaterEvents(Node.Builder builder) throws Exception {
        try (Node node = builder.start()) {
            for (long round = 1; round <= 3; round++) {
                Source<EntityEvent<Tally.Added>, NotUsed> fromNow =
                        node.eventsOf(Tally.class).fromNow();
                node.entity(Tally.class, "a").await(new Tally.Add(round));
                node.entity(Tally.class, "a").await(new Tally.Add(-round));

                List<EntityEvent<Tally.Added>> events = read(node, fromNow, 2);

                assertThat(events)
                        .extracting(EntityEvent::event)
                        .containsExactly(new Tally.Added(round), new Tally.Added(-round));
                EventOffset first = events.get(0).offset();
                assertThat(read(node, node.eventsOf(Tally.class).after(first), 1)
                                .get(0)
                                .event())
                        .isEqualTo(new Tally.Added(-round));
                node.entity(Tally.class, "b").await(new Tally.Add(100));
            }
        }
    }

    private static <T> List<T> read(Node node, Source<T, NotUsed> source, int count) throws Exception {
        return source.take(count)
                .runWith(Sink.seq(), node.system())
                .toCompletableFuture()
                .get(1, TimeUnit.MINUTES);
    }
}
