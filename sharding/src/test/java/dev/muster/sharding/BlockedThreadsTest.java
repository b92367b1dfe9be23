package dev.muster.sharding;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import org.apache.pekko.actor.testkit.typed.javadsl.ActorTestKit;
import org.apache.pekko.actor.typed.DispatcherSelector;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Tests ask timeouts while the application blocks an entity's handler and the threads of Pekko's dispatchers. */
@Timeout(value = 2, unit = TimeUnit.MINUTES)
@Tag("real-time")
class BlockedThreadsTest {
    /** The thread count of each of the two dispatchers that these tests block. */
    private static final int THREADS = 4;

    private static final Duration SHORT = Duration.ofMillis(100);

    private final Barrier released = new Barrier();
    private ActorTestKit kit;
    private EntityRef<Programmable> entity;

    @BeforeEach
    void start(@TempDir Path snapshots) {
        String pool = "pekko.actor.default-dispatcher.fork-join-executor.parallelism-";
        kit = TestNode.start(snapshots, Map.of(pool + "min", "" + THREADS, pool + "max", "" + THREADS));
        Sharding sharding = Sharding.start(
                kit.system(),
                List.of(new EntityType<>(Programmable.class, Programmable::new, TestNode.PATIENT)),
                ShardingSettings.defaults().withShards(8));
        entity = sharding.entity(Programmable.class, "c");
        entity.tell(Programmable.run(self -> {
            released.block();
            return self.done();
        }));
        released.awaitArrivals(1);
    }

    @AfterEach
    void stop() {
        released.close();
        kit.shutdownTestKit();
    }

    @Test
    @Tag("slow")
    void an_ask_times_out_while_threads_are_blocked() throws InterruptedException {
        block(DispatcherSelector.defaultDispatcher());

        CompletableFuture<List<String>> answer =
                entity.ask(new Programmable.Notes(), SHORT).toCompletableFuture();

        assertThat(answer.thenApply(List::size))
                .failsWithin(1, TimeUnit.MINUTES)
                .withThrowableThat()
                .withCauseInstanceOf(AskTimeout.class);
    }

    @Test
    @Tag("slow")
    void a_thread_that_waits_for_an_ask_times_it_out_without_another_thread() throws InterruptedException {
        block(DispatcherSelector.defaultDispatcher());
        block(DispatcherSelector.fromConfig("muster.sharding.expiry-dispatcher"));

        assertThatThrownBy(() -> entity.ask(new Programmable.Notes(), SHORT)
                        .toCompletableFuture()
                        .join())
                .hasCauseInstanceOf(AskTimeout.class);
        assertThatThrownBy(() -> entity.ask(new Programmable.Notes(), SHORT)
                        .toCompletableFuture()
                        .get())
                .hasCauseInstanceOf(AskTimeout.class);
        assertThatThrownBy(() -> entity.ask(new Programmable.Notes(), SHORT)
                        .toCompletableFuture()
                        .get(1, TimeUnit.MINUTES))
                .hasCauseInstanceOf(AskTimeout.class);
    }

    private void block(DispatcherSelector threads) throws InterruptedException {
        Executor executor = kit.system().dispatchers().lookup(threads);
        CountDownLatch blocked = new CountDownLatch(THREADS);
        for (int i = 0; i < THREADS; i++) {
            executor.execute(() -> {
                blocked.countDown();
                released.block();
            });
        }
        blocked.await();
    }
}
