package dev.muster.runtime;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.muster.sharding.DurableEntity;
import dev.muster.sharding.Request;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class OnReadyTest {
    static final class Starts extends DurableEntity<Starts, Integer> {
        record Add() implements Request<Starts, Void> {}

        record Get() implements Request<Starts, Integer> {}

        Starts() {
            super(0);
            on(Add.class, add -> save(state() + 1).thenDone());
            on(Get.class, get -> reply(state()));
        }
    }

    /** Its first callback throws, which must not keep the second from running. */
    private static Node.Builder countingStarts() {
        return Node.named("starts")
                .entity(Starts.class, Starts::new)
                .onReady(node -> {
                    throw new NoClassDefFoundError("planted");
                })
                .onReady(node -> node.entity(Starts.class, "all").await(new Starts.Add()));
    }

    @Test
    @Tag("real-time")
    void a_node_runs_a_callback_although_others_throw_and_block(@TempDir Path data) throws Exception {
        CompletableFuture<Boolean> end = new CompletableFuture<>();
        CompletableFuture<ReadyNode> last = new CompletableFuture<>();
        Node.Builder builder = countingStarts().onReady(node -> end.join()).onReady(last::complete);

        try (Node node = builder.port(0).data(data).start()) {
            last.get(1, TimeUnit.MINUTES).replicated().counters().get("ready").increment();

            assertThat(node.counters().get("ready").value()).isEqualTo(1);
            assertThat(node.readiness().faults()).isEmpty();
            await().atMost(Duration.ofMinutes(1))
                    .until(() -> node.entity(Starts.class, "all").await(new Starts.Get()) == 1);
        } finally {
            end.complete(true);
        }
    }

    @Test
    void the_kit_runs_a_callback_at_each_start_of_each_node() {
        try (ApplicationKit app = ApplicationKit.of(countingStarts(), 1)) {
            app.settle();
            assertThat(app.state(Starts.class, "all")).isEqualTo(3);

            app.restart();
            app.settle();

            assertThat(app.state(Starts.class, "all")).isEqualTo(6);
            assertThat(app.trace()).contains("An onReady callback fails with java.lang.NoClassDefFoundError: planted");
        }
    }

    @Test
    void a_callback_in_the_kit_reaches_replicated_data_locks_and_topics() {
        Node.Builder builder = Node.named("starts").coordination().topics().onReady(node -> {
            node.replicated().counters().get("ready").increment();
            node.locks().acquire("setup", Duration.ofMinutes(1)).close();
            node.topic("starts", String.class).publish("ready");
        });

        try (ApplicationKit app = ApplicationKit.of(builder, 1)) {
            app.settle();

            assertThat(app.replicated().counters().get("ready").value()).isEqualTo(3);
            assertThat(app.trace()).doesNotContain("An onReady callback fails");
        }
    }

    @Test
    void a_keyed_request_of_a_callback_runs_once_under_faults() {
        Node.Builder builder = Node.named("starts")
                .entity(Starts.class, Starts::new)
                .onReady(node -> node.entity(Starts.class, "all").once("setup").await(new Starts.Add()));

        ApplicationKit.explore(30, () -> builder, app -> {
            app.injectFaults();
            app.advance(Duration.ofMinutes(1));
            app.settle();
            app.restart();
            app.settle();

            assertThat(app.state(Starts.class, "all")).isEqualTo(1);
        });
    }
}
