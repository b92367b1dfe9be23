package dev.muster.benchmarks.journal;

import com.datastax.oss.driver.api.core.config.DriverExecutionProfile;
import com.datastax.oss.driver.api.core.context.DriverContext;
import com.datastax.oss.driver.api.core.cql.BatchStatement;
import com.datastax.oss.driver.api.core.cql.BoundStatement;
import com.datastax.oss.driver.api.core.session.Request;
import com.datastax.oss.driver.api.core.tracker.RequestTracker;
import dev.muster.benchmarks.measure.BenchOptions;
import dev.muster.benchmarks.measure.BenchOptions.Defaults;
import dev.muster.benchmarks.measure.ResultSheet;
import dev.muster.cassandra.CassandraServer;
import dev.muster.harness.WorkDirectory;
import dev.muster.persistence.cassandra.CassandraKeyspaceStore;
import dev.muster.persistence.reading.StoreReader;
import dev.muster.runtime.Node;
import dev.muster.sharding.EntitySettings;
import dev.muster.sharding.EventSourcedEntity;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicInteger;

/** The {@code requests} case. Counts the requests to Cassandra that name one entity, for a short and a long history. */
public final class RequestCountBenchmark {
    private static final int EVENTS_PER_WRITE = 500;
    private static final Duration TIMEOUT = Duration.ofMinutes(1);

    /** Long enough for the snapshot and the deletions that follow a write. */
    private static final Duration QUIET_TIME = Duration.ofSeconds(2);

    private static final AtomicInteger REQUESTS = new AtomicInteger();

    private RequestCountBenchmark() {}

    /** The driver creates this class by reflection. */
    public static final class Counting implements RequestTracker {
        public Counting(DriverContext context) {}

        @Override
        public void onSuccess(
                Request request,
                long nanos,
                DriverExecutionProfile profile,
                com.datastax.oss.driver.api.core.metadata.Node node,
                String prefix) {
            Object first =
                    request instanceof BatchStatement batch ? batch.iterator().next() : request;
            if (first instanceof BoundStatement bound
                    && bound.getPreparedStatement().getVariableDefinitions().contains("persistence_id")
                    && String.valueOf(bound.getString("persistence_id")).startsWith("Meter")) {
                REQUESTS.incrementAndGet();
            }
        }

        @Override
        public void close() {}
    }

    static final class Meter extends EventSourcedEntity<Meter, Long, Meter.Ticked> {
        record Tick(int times) implements dev.muster.sharding.Request<Meter, Long> {}

        record Ticked() {}

        Meter() {
            super(0L);
            on(
                    Tick.class,
                    tick -> tick.times() == 0
                            ? reply(state())
                            : persist(Collections.nCopies(tick.times(), new Ticked())
                                            .toArray(Ticked[]::new))
                                    .thenReply(total -> total));
        }

        @Override
        protected Long apply(Long total, Ticked event) {
            return total + 1;
        }
    }

    public static void run(BenchOptions options, ResultSheet sheet) throws IOException, InterruptedException {
        int events = options.intValue("events", new Defaults("15500", "500"), 1_000_000);
        Path directory = Files.createTempDirectory("muster-bench");
        try (CassandraServer server = CassandraServer.start(directory, 0)) {
            for (int length : List.of(events, 10 * events)) {
                measure(server, length, sheet);
            }
        } finally {
            WorkDirectory.deleteRecursively(directory);
        }
    }

    private static void measure(CassandraServer server, int length, ResultSheet sheet) throws InterruptedException {
        String id = "m" + length;
        String column = length + " events";
        try (Node node = start(server)) {
            for (int stored = 0; stored < length; stored += EVENTS_PER_WRITE) {
                tick(node, id, EVENTS_PER_WRITE);
            }
            tick(node, id, 1);
            Thread.sleep(QUIET_TIME.toMillis());
        }
        try (Node node = start(server);
                StoreReader reader = CassandraKeyspaceStore.of(node.system()).openReader()) {
            sheet.add("recovery", "requests", column, count(() -> tick(node, id, 0)));
            sheet.add("write", "requests", column, count(() -> tick(node, id, 1)));
            Runnable update = () -> {
                long highest = reader.readHighestSequenceNr("Meter|" + id);
                reader.replay("Meter|" + id, highest, highest, event -> {});
            };
            sheet.add("first view update on a node", "requests", column, count(update));
            sheet.add("view update", "requests", column, count(update));
        }
    }

    private static Node start(CassandraServer server) {
        return Node.named("bench")
                .port(0)
                .cassandra(CassandraServer.DATACENTER, server.address())
                .settings(Map.of(
                        "muster.persistence.cassandra.schema",
                        "created",
                        "datastax-java-driver.advanced.request-tracker.classes",
                        List.of(Counting.class.getName())))
                .entity(Meter.class, Meter::new, EntitySettings.defaults().withKeptEvents(1000))
                .start();
    }

    private static void tick(Node node, String id, int times) {
        node.entity(Meter.class, id)
                .ask(new Meter.Tick(times), TIMEOUT)
                .toCompletableFuture()
                .join();
    }

    private static int count(Runnable action) throws InterruptedException {
        REQUESTS.set(0);
        action.run();
        Thread.sleep(QUIET_TIME.toMillis());
        return REQUESTS.get();
    }
}
