package dev.muster.membership.threads;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import org.apache.pekko.actor.ActorSystem;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class ElasticPoolConfiguratorTest {
    private final ActorSystem system = ActorSystem.create("pools");

    @AfterEach
    void stop() {
        system.terminate();
        system.getWhenTerminated().toCompletableFuture().join();
    }

    @ParameterizedTest
    @ValueSource(strings = {"muster.swim.blocking-dispatcher", "muster.swim.port-dispatcher"})
    void a_task_gets_an_idle_thread_instead_of_a_new_one(String dispatcher) {
        Executor executor = system.dispatchers().lookup(dispatcher);
        Thread first =
                CompletableFuture.supplyAsync(Thread::currentThread, executor).join();
        await().until(() -> first.getState() == Thread.State.TIMED_WAITING);

        Thread second =
                CompletableFuture.supplyAsync(Thread::currentThread, executor).join();

        assertThat(second).isSameAs(first);
        assertThat(first.getName()).contains(dispatcher);
    }
}
