package dev.muster.sharding;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import org.apache.pekko.actor.testkit.typed.javadsl.ActorTestKit;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** An idle entity is not passivated while it has a running timer. */
@Tag("real-time")
class PassivationWithTimersTest {
    private static final Duration IDLE = Duration.ofMinutes(3);

    private ActorTestKit kit;
    private ReleaseHost<Basket> node;

    /** Releases its reservations when a timer expires before the purchase. */
    static final class Basket extends Entity<Basket> {
        private static final Queue<String> LEFT = new ConcurrentLinkedQueue<>();

        record Reserve(Duration time) implements Request<Basket, Void> {}

        record Remind(Duration period) implements Request<Basket, Void> {}

        record Buy() implements Request<Basket, Void> {}

        record Expire() implements Request<Basket, Void> {}

        record Count() implements Request<Basket, Integer> {}

        private int reserved;

        Basket() {
            on(Reserve.class, reserve -> {
                reserved++;
                timers().after("expire", reserve.time(), new Expire());
                return done();
            });
            on(Remind.class, remind -> {
                reserved++;
                timers().every("expire", remind.period(), new Expire());
                return done();
            });
            on(Buy.class, buy -> {
                timers().cancel("expire");
                return done();
            });
            on(Expire.class, expire -> {
                reserved = 0;
                return done();
            });
            on(Count.class, count -> reply(reserved));
        }

        @Override
        protected void onPassivate() {
            LEFT.add(id());
        }
    }

    @BeforeEach
    void start(@TempDir Path snapshots) {
        Basket.LEFT.clear();
        kit = TestNode.create(snapshots, Map.of());
        node = new ReleaseHost<>(kit, EntityType.of(Basket.class, Basket::new));
    }

    @AfterEach
    void stop() {
        kit.shutdownTestKit();
    }

    @Test
    void an_idle_entity_is_passivated_only_after_its_timer_has_ended() {
        node.ask("once", new Basket.Reserve(Duration.ofHours(1)));
        node.ask("again", new Basket.Remind(Duration.ofHours(1)));
        node.ask("bought", new Basket.Reserve(Duration.ofHours(1)));
        node.ask("bought", new Basket.Buy());

        node.sweep(IDLE);
        Awaitility.await().until(() -> Basket.LEFT.contains("bought"));

        assertThat(node.ask("once", new Basket.Count())).isEqualTo(1);
        assertThat(node.ask("again", new Basket.Count())).isEqualTo(1);
        assertThat(node.ask("bought", new Basket.Count())).as("as a new one").isZero();
        assertThat(Basket.LEFT).containsExactly("bought");
    }

    @Test
    void the_idle_period_starts_when_the_timer_ends() {
        node.ask("once", new Basket.Reserve(Duration.ofHours(1)));
        node.sweep(IDLE);
        node.ask("once", new Basket.Buy());

        node.sweep(IDLE.plusMinutes(1));
        assertThat(node.ask("once", new Basket.Count())).isEqualTo(1);
        node.sweep(IDLE.multipliedBy(3));

        Awaitility.await().until(() -> Basket.LEFT.contains("once"));
    }
}
