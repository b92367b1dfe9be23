package dev.muster.runtime;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dev.muster.runtime.health.Metric;
import dev.muster.sharding.Entity;
import dev.muster.sharding.Request;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.Semaphore;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("real-time")
@Tag("extended")
class BlockedNodeTest {
    private static final Duration PATIENCE = Duration.ofMinutes(1);

    static final class Report extends Entity<Report> {
        record Build() implements Request<Report, Void> {}

        Report(Semaphore database) {
            on(Build.class, build -> {
                database.acquireUninterruptibly();
                return done();
            });
        }
    }

    @Test
    void readiness_and_metrics_report_blocked_handlers_at_the_limit() {
        Semaphore database = new Semaphore(0);
        Map<String, Integer> settings = Map.of(
                "muster.blocking.max-handlers",
                8,
                "pekko.actor.default-dispatcher.fork-join-executor.parallelism-max",
                8);
        try (Node node = Node.named("blocked")
                .settings(settings)
                .entity(Report.class, () -> new Report(database))
                .start()) {
            try {
                for (int i = 0; i < 10; i++) {
                    node.entity(Report.class, "r" + i).tell(new Report.Build());
                }

                await().atMost(PATIENCE)
                        .untilAsserted(() -> assertThat(node.readiness().faults())
                                .singleElement()
                                .satisfies(fault -> {
                                    assertThat(fault.check()).isEqualTo("entity-threads");
                                    assertThat(fault.detail())
                                            .startsWith("8 handlers are blocked, 8 of them in Report while handling")
                                            .contains("Report.Build", "muster.blocking.max-handlers is 8");
                                }));
                assertThat(metric(node, "muster_entity_blocked_threads")).isEqualTo(8);
                await().atMost(PATIENCE).until(() -> metric(node, "muster_entity_blocked_handlers_total") == 8);
            } finally {
                database.release(10);
            }

            await().atMost(PATIENCE).until(() -> node.readiness().faults().isEmpty());
        }
    }

    @Test
    void rejects_a_limit_that_is_out_of_range() {
        Node.Builder builder = Node.named("blocked").settings(Map.of("muster.blocking.max-handlers", 0));

        assertThatThrownBy(builder::start)
                .hasMessageContaining("muster.blocking.max-handlers must be from 8 to 4096, was 0");
    }

    private static double metric(Node node, String name) {
        return node.metrics().stream()
                .filter(metric -> metric.name().equals(name))
                .map(Metric::values)
                .findFirst()
                .orElseThrow()
                .get("");
    }
}
