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

/** An application blocks the threads that its entities need. */
@Timeout(value = 2, unit = TimeUnit.MINUTES)
class BlockedThreadsTest {
    /** Of each of the two dispatchers that are blocked here. */
    private static final int THREADS = 4;

    private static final Duration SHORT = Duration.ofMillis(100);

    private final CountDownLatch released = new CountDownLatch(1);
    private ActorTestKit kit;
    private EntityRef<Counter> counter;

    @BeforeEach
    void start(@TempDir Path snapshots) {
        String pool = "pekko.actor.default-dispatcher.fork-join-executor.parallelism-";
        kit = TestNode.start(snapshots, Map.of(pool + "min", "" + THREADS, pool + "max", "" + THREADS));
        Sharding sharding = Sharding.start(
                kit.system(),
                List.of(new EntityType<>(Counter.class, Counter::new, TestNode.PATIENT)),
                ShardingSettings.defaults().withShards(8));
        counter = sharding.entity(Counter.class, "c");
        counter.await(new Counter.Add(1));
    }

    @AfterEach
    void stop() {
        released.countDown();
        kit.shutdownTestKit();
    }

    @Test
    void an_ask_ends_when_its_time_is_up() throws InterruptedException {
        block(DispatcherSelector.defaultDispatcher());

        CompletableFuture<Long> answer = counter.ask(new Counter.Get(), SHORT).toCompletableFuture();

        assertThat(answer.thenApply(total -> total + 1))
                .failsWithin(1, TimeUnit.MINUTES)
                .withThrowableThat()
                .withCauseInstanceOf(AskTimeout.class);
    }

    @Test
    @Tag("slow")
    void who_waits_for_an_ask_needs_no_other_thread_to_end_it() throws InterruptedException {
        block(DispatcherSelector.defaultDispatcher());
        block(DispatcherSelector.fromConfig("muster.sharding.expiry-dispatcher"));

        assertThatThrownBy(() -> counter.ask(new Counter.Get(), SHORT)
                        .toCompletableFuture()
                        .join())
                .hasCauseInstanceOf(AskTimeout.class);
        assertThatThrownBy(() -> counter.ask(new Counter.Get(), SHORT)
                        .toCompletableFuture()
                        .get())
                .hasCauseInstanceOf(AskTimeout.class);
        assertThatThrownBy(() -> counter.ask(new Counter.Get(), SHORT)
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
                try {
                    released.await();
                } catch (InterruptedException interrupted) {
                    Thread.currentThread().interrupt();
                }
            });
        }
        blocked.await();
    }
}
