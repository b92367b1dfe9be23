package dev.muster.entities.foundation.threads;

import static java.util.concurrent.TimeUnit.SECONDS;
import static org.assertj.core.api.Assertions.assertThat;

import com.typesafe.config.ConfigFactory;
import dev.muster.build.threads.Spinning;
import dev.muster.sharding.cluster.transport.StreamTransport;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.Semaphore;
import org.apache.pekko.actor.ActorSystem;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;

/** Tests the transport dispatcher at its smallest size, where no second worker can make up for a missed wake-up. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@Tag("real-time")
class CoalescingExecutorConfiguratorTest {
    private final ActorSystem system = ActorSystem.create(
            "small", ConfigFactory.parseString(StreamTransport.DISPATCHER + ".fork-join-executor.parallelism-max = 2"));
    private final Executor dispatcher = system.dispatchers().lookup(StreamTransport.DISPATCHER);

    @AfterAll
    void stop() {
        system.terminate();
    }

    @Test
    void runs_a_task_that_arrives_while_the_only_worker_goes_idle() {
        Semaphore done = new Semaphore(0);

        for (int round = 0; round < 10_000; round++) {
            // The second task starts the monitor, which keeps the other thread busy.
            dispatcher.execute(done::release);
            dispatcher.execute(done::release);

            assertThat(Spinning.acquire(done)).as("round %d", round).isTrue();
            assertThat(Spinning.acquire(done)).as("round %d", round).isTrue();
        }
    }

    @Test
    void names_its_threads_after_the_dispatcher() throws Exception {
        CompletableFuture<String> name =
                CompletableFuture.supplyAsync(() -> Thread.currentThread().getName(), dispatcher);

        assertThat(name.get(30, SECONDS)).startsWith("small-" + StreamTransport.DISPATCHER + "-");
    }
}
