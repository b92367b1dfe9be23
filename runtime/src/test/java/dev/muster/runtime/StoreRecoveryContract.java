package dev.muster.runtime;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.muster.cassandra.CassandraProxy;
import dev.muster.persistence.health.StoreHealth;
import dev.muster.postgresql.PostgresqlServer;
import dev.muster.runtime.OutageWorkload.Meter;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Set;
import org.junit.jupiter.api.Assumptions;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Cuts a node off from a real store. {@link StoreRecoveryTest} checks how soon the work resumes. */
abstract class StoreRecoveryContract {
    static final Duration PATIENCE = Duration.ofMinutes(2);

    private static final Duration REMINDER_DELAY = Duration.ofSeconds(3);

    /** Starts the store, and returns its address as {@code host:port}. */
    abstract String startStore() throws IOException, InterruptedException;

    abstract Node.Builder withStore(Node.Builder node, String address);

    @Test
    void writes_consumers_views_and_reminders_resume_after_an_outage(@TempDir Path folder) throws Exception {
        PostgresqlServer.unavailableReason().ifPresent(Assumptions::abort);
        OutageWorkload workload = new OutageWorkload();
        // The proxy forwards any TCP traffic.
        try (CassandraProxy proxy = new CassandraProxy(startStore());
                Node node = withStore(
                                workload.node()
                                        .host("127.0.0.1")
                                        .port(0)
                                        .data(folder)
                                        .shards(4),
                                proxy.address())
                        .start()) {
            node.entity(Meter.class, "before").tell(new Meter.Add());
            awaitTotal(node, 1);
            await().atMost(PATIENCE).until(() -> workload.consumedIds.contains("before"));
            node.entity(Meter.class, "reminded")
                    .once("key")
                    .ask(new Meter.AddLater(REMINDER_DELAY), PATIENCE)
                    .toCompletableFuture()
                    .join();

            proxy.disconnect();
            node.entity(Meter.class, "during").tell(new Meter.Add());
            await().atMost(PATIENCE)
                    .during(REMINDER_DELAY)
                    .until(() -> !StoreHealth.of(node.system()).faults().isEmpty());
            // This fails after the reminder's write, which has started earlier.
            await().atMost(PATIENCE)
                    .until(node.entity(Meter.class, "refused")
                            .ask(new Meter.Add(), PATIENCE)
                            .toCompletableFuture()::isCompletedExceptionally);
            proxy.resumeListening();

            awaitTotal(node, 3);
            await().atMost(PATIENCE).until(() -> workload.consumedIds.equals(Set.of("before", "reminded", "during")));
            await().atMost(PATIENCE).until(() -> node.readiness().faults().isEmpty());
        }
    }

    private static void awaitTotal(Node node, long expected) {
        await().atMost(PATIENCE)
                .ignoreExceptions()
                .untilAsserted(() -> assertThat(
                                node.view(OutageWorkload.TOTALS).page(10).toCompletableFuture().join().values().stream()
                                        .mapToLong(OutageWorkload.Total::value)
                                        .sum())
                        .isEqualTo(expected));
    }
}
