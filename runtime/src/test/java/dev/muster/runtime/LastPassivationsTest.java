package dev.muster.runtime;

import static org.assertj.core.api.Assertions.assertThat;

import dev.muster.sharding.DurableEntity;
import dev.muster.sharding.Entity;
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

/** The last node passivates stored entities that would keep working by themselves. */
@Tag("real-time")
@Tag("extended")
class LastPassivationsTest {
    private static final Duration PATIENCE = Duration.ofMinutes(2);
    private static final int ZONES = 8;

    @TempDir
    private Path data;

    /** Its timers fire faster than it writes, and they activate its neighbor. */
    static final class Zone extends DurableEntity<Zone, Long> {
        record Step() implements Request<Zone, Void> {}

        record Nudge() implements Request<Zone, Void> {}

        Zone() {
            super(0L);
            on(Nudge.class, nudge -> done());
            on(Step.class, step -> {
                entity(Zone.class, "" + (Integer.parseInt(id()) + 1) % ZONES).tell(new Nudge());
                return save(state() + 1).thenDone();
            });
        }

        @Override
        protected void onActivate() {
            List.of("fast", "faster").forEach(key -> timers().every(key, Duration.ofMillis(1), new Step()));
        }
    }

    static final class Basket extends DurableEntity<Basket, Integer> {
        record Fill() implements Request<Basket, Integer> {}

        record CheckOut() implements Request<Basket, Void> {}

        record Erase() implements Request<Basket, Void> {}

        Basket() {
            super(0);
            on(Fill.class, fill -> save(state() + 1).thenReply(items -> items));
            on(
                    CheckOut.class,
                    out -> save(-5).thenSend(entity(Basket.class, "orders"), new Fill())
                            .thenDone());
            on(Erase.class, erase -> forget().thenDone());
        }
    }

    static final class Visit extends Entity<Visit> {
        record Begin() implements Request<Visit, Void> {}

        Visit() {
            on(Begin.class, begin -> done());
        }

        @Override
        protected void onPassivate() {
            entity(Basket.class, id()).tell(new Basket.CheckOut());
            entity(Basket.class, id()).tell(new Basket.Erase());
        }
    }

    @Test
    void timers_do_not_keep_the_node_running() {
        Node node = start();
        IntStream.range(0, ZONES).forEach(id -> node.entity(Zone.class, "" + id).await(new Zone.Step()));

        assertThat(CompletableFuture.runAsync(node::close, task -> new Thread(task).start()))
                .succeedsWithin(PATIENCE);
    }

    @Test
    void an_erasure_that_waits_for_an_outbox_message_completes() {
        try (Node node = start()) {
            node.entity(Basket.class, "ann").await(new Basket.Fill());
            node.entity(Visit.class, "ann").await(new Visit.Begin());
        }

        try (Node node = start()) {
            assertThat(node.entity(Basket.class, "ann").await(new Basket.Fill()))
                    .isEqualTo(1);
            assertThat(node.entity(Basket.class, "orders").await(new Basket.Fill()))
                    .isEqualTo(2);
        }
    }

    private Node start() {
        return Node.named("shop")
                .data(data)
                .shards(4)
                .settings(Map.of("pekko.coordinated-shutdown.phases.muster-leave.timeout", "10 m"))
                .entity(Zone.class, Zone::new)
                .entity(Basket.class, Basket::new)
                .entity(Visit.class, Visit::new)
                .start();
    }
}
