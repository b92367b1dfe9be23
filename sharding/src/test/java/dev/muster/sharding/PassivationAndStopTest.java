package dev.muster.sharding;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.awaitility.Awaitility.await;

import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.AppenderBase;
import dev.muster.entities.entity.LocalEntities;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import org.apache.pekko.actor.testkit.typed.javadsl.ActorTestKit;
import org.apache.pekko.cluster.typed.Cluster;
import org.apache.pekko.cluster.typed.Leave;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.slf4j.LoggerFactory;

/** Tests on one real node when entities are passivated or stopped, and what is logged about those that do not stop. */
@Tag("real-time")
@Tag("extended")
class PassivationAndStopTest {
    private static final Duration IDLE = Duration.ofMillis(500);
    private static final int ENTITIES = 3_000;

    private ActorTestKit kit;
    private Sharding sharding;

    /** An entity that stays idle, or blocks in a handler and so keeps its node from stopping. */
    static final class Sloth extends Entity<Sloth> {
        private static final Map<String, Integer> LEFT = new ConcurrentHashMap<>();
        private static CompletableFuture<Void> rope = new CompletableFuture<>();

        record Poke() implements Request<Sloth, Void> {}

        record Hang() implements Request<Sloth, Void> {}

        Sloth() {
            on(Poke.class, poke -> done());
            on(Hang.class, hang -> {
                rope.orTimeout(1, TimeUnit.MINUTES).join();
                return done();
            });
        }

        @Override
        protected void onPassivate() {
            LEFT.merge(id(), 1, Integer::sum);
        }
    }

    /** Captures the log messages of {@link LocalEntities}. */
    private static final class Memory extends AppenderBase<ILoggingEvent> implements AutoCloseable {
        private final Queue<String> said = new ConcurrentLinkedQueue<>();
        private final Logger logger = (Logger) LoggerFactory.getLogger(LocalEntities.class);

        Memory() {
            start();
            logger.addAppender(this);
        }

        @Override
        protected void append(ILoggingEvent event) {
            said.add(event.getFormattedMessage());
        }

        @Override
        public void close() {
            logger.detachAppender(this);
        }
    }

    @BeforeEach
    void start(@TempDir Path snapshots) {
        Sloth.LEFT.clear();
        Sloth.rope = new CompletableFuture<>();
        kit = TestNode.start(snapshots, Map.of());
        EntitySettings settings = TestNode.PATIENT.withPassivateAfter(IDLE).withStopDeadline(Duration.ofMillis(300));
        sharding = Sharding.start(
                kit.system(),
                List.of(new EntityType<>(Sloth.class, Sloth::new, settings)),
                ShardingSettings.defaults().withShards(600));
    }

    @AfterEach
    void stop() {
        Sloth.rope.complete(null);
        kit.shutdownTestKit();
    }

    @Test
    void an_entity_that_receives_tells_stays_active_while_an_idle_one_is_passivated() {
        EntityRef<Sloth> busy = sharding.entity(Sloth.class, "busy");
        long pauses = 0;
        long beginNanos = System.nanoTime();
        busy.await(new Sloth.Poke());
        sharding.entity(Sloth.class, "idle").await(new Sloth.Poke());
        long lastNanos = beginNanos;
        while (!Sloth.LEFT.containsKey("idle") && lastNanos - beginNanos < TimeUnit.MINUTES.toNanos(1)) {
            try {
                busy.tell(new Sloth.Poke());
            } catch (Overloaded full) {
                // This loop can outrun the entity, which then has enough to do.
            }
            long nowNanos = System.nanoTime();
            pauses += (nowNanos - lastNanos) / (IDLE.toNanos() / 2);
            lastNanos = nowNanos;
            Thread.onSpinWait();
        }

        assertThat(Sloth.LEFT).containsKey("idle");
        assertThat(Sloth.LEFT.getOrDefault("busy", 0))
                .as("may leave only when this test was kept from telling it anything")
                .isLessThanOrEqualTo((int) pauses);
    }

    @Test
    void entities_in_hundreds_of_shards_stop_with_their_actor_system() {
        IntStream.range(0, ENTITIES)
                .mapToObj(number -> sharding.entity(Sloth.class, "crowd-" + number))
                .map(sloth -> sloth.ask(new Sloth.Poke(), Duration.ofMinutes(1)).toCompletableFuture())
                .toList()
                .forEach(CompletableFuture::join);

        kit.system().terminate();

        assertThat(kit.system().getWhenTerminated().toCompletableFuture()).succeedsWithin(1, TimeUnit.MINUTES);
        assertThat(sharding.counters().entities()).isZero();
    }

    @Test
    void the_queue_of_a_blocked_entity_is_bounded() {
        EntityRef<Sloth> stubborn = sharding.entity(Sloth.class, "stubborn");
        stubborn.await(new Sloth.Poke());
        stubborn.tell(new Sloth.Hang());

        assertThatExceptionOfType(Overloaded.class).isThrownBy(() -> {
            for (int i = 0; i < 1_000_000; i++) {
                stubborn.tell(new Sloth.Poke());
            }
        });
        assertThatExceptionOfType(Overloaded.class)
                .isThrownBy(() -> stubborn.await(new Sloth.Poke()))
                .withMessage("Sloth [stubborn] has 100000 requests waiting");

        Sloth.rope.complete(null);
        await().atMost(Duration.ofMinutes(1)).ignoreExceptions().until(() -> {
            stubborn.await(new Sloth.Poke());
            return true;
        });
    }

    @Test
    void an_entity_that_blocks_while_its_node_leaves_is_named_in_the_log() {
        sharding.entity(Sloth.class, "quick").await(new Sloth.Poke());
        EntityRef<Sloth> stubborn = sharding.entity(Sloth.class, "stubborn");
        stubborn.await(new Sloth.Poke());
        stubborn.tell(new Sloth.Hang());
        Cluster cluster = Cluster.get(kit.system());
        try (Memory memory = new Memory()) {
            cluster.manager().tell(Leave.create(cluster.selfMember().address()));

            await().atMost(Duration.ofMinutes(1))
                    .until(() -> memory.said.stream()
                            .anyMatch(line -> line.startsWith("[Sloth [stubborn]] have not stopped within [300] ms")));
        }
        Sloth.rope.complete(null);

        await().atMost(Duration.ofMinutes(1)).until(() -> cluster.isTerminated());
    }
}
