package dev.muster.runtime.view;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dev.muster.runtime.Node;
import dev.muster.runtime.StartFailure;
import dev.muster.runtime.View;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.LongAccumulator;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.postgresql.ds.PGSimpleDataSource;

@Tag("real-time")
class SqliteViewsTest extends NodeViewsContract {
    @TempDir
    private Path data;

    @Override
    Node.Builder withStore(Node.Builder builder) {
        return builder.data(data);
    }

    @Test
    @Tag("slow")
    void few_large_states_are_loaded_at_a_time() {
        try (Node node = builder().start()) {
            IntStream.range(0, 60)
                    .forEach(id -> node.entity(Profile.class, "p" + id).await(new Profile.Rename("x".repeat(500_000))));
        }
        AtomicInteger running = new AtomicInteger();
        LongAccumulator most = new LongAccumulator(Math::max, 0);
        View<Integer> lengths = View.ofState("lengths", Profile.class, Integer.class, (id, name) -> {
            most.accumulate(running.incrementAndGet());
            LockSupport.parkNanos(Duration.ofMillis(150).toNanos());
            running.decrementAndGet();
            return Optional.of(name.length());
        });

        try (Node node = builder().view(lengths).start()) {
            await().atMost(PATIENCE)
                    .ignoreExceptions()
                    .until(() -> get(node.view(lengths).count()) == 60);
        }

        assertThat(most.get()).isLessThanOrEqualTo(8);
    }

    @Test
    void a_node_with_a_view_database_does_not_start() {
        Node.Builder builder = builder().view(Lot.OPEN).viewDatabase(new PGSimpleDataSource());

        assertThatThrownBy(builder::start)
                .isInstanceOf(StartFailure.class)
                .hasMessageContaining("viewDatabase(...) is only for clusters on Cassandra");
    }
}
