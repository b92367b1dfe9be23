package dev.muster.suites;

import static java.util.concurrent.CompletableFuture.completedFuture;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.muster.cassandra.SharedCassandraServer;
import dev.muster.runtime.Node;
import dev.muster.sharding.EntityRef;
import dev.muster.sharding.EntitySettings;
import dev.muster.sharding.Workflow;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Function;
import java.util.stream.IntStream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests the patch log of a large fan-out on Cassandra. The {@code runtime} module tests it on the other stores. */
@Tag("slow")
class CassandraFanOutIT {
    private static final Duration LIMIT = Duration.ofSeconds(90);
    private static final List<String> ITEMS =
            IntStream.range(0, 40).mapToObj(number -> "item-" + number).toList();

    static final class Batch extends Workflow<Batch, Batch.Plan> {
        record Plan(List<String> items, int results) {}

        Batch(Function<String, CompletionStage<Void>> service) {
            forEach("work", Plan::items, item -> item, (plan, item) -> call(key -> service.apply(item)))
                    .keep((plan, item, none) -> new Plan(plan.items(), plan.results() + 1));
        }
    }

    @BeforeAll
    static void start() throws IOException, InterruptedException {
        OnCassandra.requireServer();
        OnCassandra.reachedAt(SharedCassandraServer.findOrStart().address());
    }

    @Test
    void a_fan_out_continues_after_a_restart_and_its_id_can_be_reused() {
        try (Node node =
                startNode(item -> item.equals("item-39") ? new CompletableFuture<>() : completedFuture(null))) {
            EntityRef<Batch> batch = node.entity(Batch.class, "b");
            batch.await(Batch.start(new Batch.Plan(ITEMS, 0)));
            await().atMost(LIMIT).until(() -> batch.await(Batch.describeRun()).completedBranchCount() == 39);
        }
        List<String> called = new CopyOnWriteArrayList<>();

        try (Node node = startNode(item -> {
            called.add(item);
            return completedFuture(null);
        })) {
            EntityRef<Batch> batch = node.entity(Batch.class, "b");
            assertThat(batch.await(Batch.awaitResult()).plan().results()).isEqualTo(40);
            assertThat(called).containsExactly("item-39");

            batch.await(Batch.forget());
            batch.await(Batch.start(new Batch.Plan(ITEMS.subList(0, 20), 0)));
            assertThat(batch.await(Batch.awaitResult()).plan().results()).isEqualTo(20);
        }
    }

    private static Node startNode(Function<String, CompletionStage<Void>> service) {
        Node.Builder node = Node.named("fan-out")
                .shards(4)
                .settings(Map.of(
                        "muster.persistence.cassandra.schema",
                        "created",
                        "muster.persistence.cassandra.keyspace",
                        "fan_out"));
        OnCassandra.choose(node);
        return node.entity(
                        Batch.class,
                        () -> new Batch(service),
                        EntitySettings.defaults().withAskTimeout(LIMIT))
                .start();
    }
}
