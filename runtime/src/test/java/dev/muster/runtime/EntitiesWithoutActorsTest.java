package dev.muster.runtime;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.muster.sharding.EntitySettings;
import dev.muster.sharding.EventSourcedEntity;
import dev.muster.sharding.Request;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests event-sourced entities that call SQLite directly. */
@Tag("real-time")
@Tag("extended")
class EntitiesWithoutActorsTest {
    private static final Duration PATIENCE = Duration.ofMinutes(1);

    @TempDir
    private Path data;

    static final class Meter extends EventSourcedEntity<Meter, Long, Meter.Ticked> {
        record Ticked() {}

        record Tick() implements Request<Meter, Long> {}

        record Read() implements Request<Meter, Long> {}

        Meter() {
            super(0L);
            on(Tick.class, tick -> persist(new Ticked()).thenReply(count -> count));
            on(Read.class, read -> reply(state()));
        }

        @Override
        protected Long apply(Long count, Ticked event) {
            return count + 1;
        }
    }

    @Test
    void active_entities_add_no_actors() {
        try (Node node = meters().start()) {
            node.entity(Meter.class, "first").await(new Meter.Tick());
            long before = actorCount(node);

            IntStream.range(0, 100)
                    .forEach(id -> node.entity(Meter.class, "m" + id).await(new Meter.Tick()));

            assertThat(before).isPositive();
            assertThat(actorCount(node))
                    .as("a node also starts a few actors of its own")
                    .isLessThan(before + 20);
        }
    }

    @Test
    void many_more_entities_than_queued_writes_are_activated_at_once() {
        Map<String, ?> shortQueue = Map.of("muster.persistence.sqlite.queue-writes", 32);
        try (Node node = meters().settings(shortQueue).start()) {
            IntStream.range(0, 100)
                    .forEach(id -> node.entity(Meter.class, "m" + id).await(new Meter.Tick()));
        }

        try (Node node = meters().settings(shortQueue).start()) {
            List<CompletableFuture<Long>> counts = IntStream.range(0, 1000)
                    .mapToObj(id -> node.entity(Meter.class, "m" + id)
                            .ask(new Meter.Read())
                            .toCompletableFuture())
                    .toList();

            assertThat(counts.stream().mapToLong(CompletableFuture::join).sum()).isEqualTo(100);
        }
    }

    @Test
    void a_node_rejects_event_adapters_instead_of_ignoring_them() {
        Map<String, ?> adapter =
                Map.of("muster.persistence.sqlite.journal.event-adapters.marking", "com.example.Adapter");

        assertThatThrownBy(() -> meters().settings(adapter).start().close())
                .hasMessageContaining("event-adapters.marking does not exist");
    }

    private Node.Builder meters() {
        return Node.named("demo")
                .data(data)
                .shards(1)
                .entity(Meter.class, Meter::new, EntitySettings.defaults().withAskTimeout(PATIENCE));
    }

    private static long actorCount(Node node) {
        return node.system().printTree().lines().count();
    }
}
