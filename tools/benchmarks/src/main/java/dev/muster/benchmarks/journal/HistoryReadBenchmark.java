package dev.muster.benchmarks.journal;

import com.datastax.oss.driver.api.core.CqlSession;
import com.datastax.oss.driver.api.core.cql.BatchStatement;
import com.datastax.oss.driver.api.core.cql.BatchType;
import com.datastax.oss.driver.api.core.cql.BatchableStatement;
import com.datastax.oss.driver.api.core.cql.PreparedStatement;
import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import dev.muster.benchmarks.measure.BenchOptions;
import dev.muster.benchmarks.measure.BenchOptions.Defaults;
import dev.muster.benchmarks.measure.ResultSheet;
import dev.muster.cassandra.CassandraServer;
import dev.muster.harness.WorkDirectory;
import dev.muster.persistence.EventLog;
import dev.muster.persistence.EventOffset;
import dev.muster.persistence.Slices;
import dev.muster.persistence.cassandra.CassandraStore;
import dev.muster.persistence.cassandra.DriverSessions;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.function.IntFunction;
import org.apache.pekko.actor.ActorSystem;
import org.apache.pekko.stream.javadsl.Source;

/**
 * The {@code history} case. Measures how fast a reader catches up on a long, sparse history in Cassandra. There is one
 * event per second, which maximizes the index work per event. The baseline is the bare driver, which reads the same
 * events by key and needs no index.
 */
public final class HistoryReadBenchmark {
    private static final String TYPE = "Order";
    private static final int EVENTS_PER_ENTITY = 1000;
    private static final int STRING_SERIALIZER = 20;
    private static final int PARALLEL_REQUESTS = 32;
    private static final int ROWS_PER_BATCH = 200;

    /** The development server is tuned to start quickly, not to serve millions of rows. */
    private static final List<String> SERVER_FLAGS = List.of("-Xms2g", "-Xmx2g", "-XX:TieredStopAtLevel=4");

    private final ActorSystem system;
    private final CqlSession session;
    private final int events;
    private final long firstSecond;

    private HistoryReadBenchmark(ActorSystem system, CqlSession session, int events) {
        this.system = system;
        this.session = session;
        this.events = events;
        this.firstSecond = Instant.now().getEpochSecond() - events - 600;
    }

    /** Writes the history directly into the tables, then reads it from the start for a limited time. */
    public static void run(BenchOptions options, ResultSheet sheet) throws IOException, InterruptedException {
        int busySeconds = options.intValue("events", new Defaults("1000000", "2000"), 100_000_000);
        Duration readLimit = Duration.ofSeconds(options.intValue("seconds", new Defaults("120", "2"), 100_000));
        sheet.addNote(Runtime.getRuntime().availableProcessors()
                + " processors, shared with one Cassandra server, Java " + Runtime.version());
        sheet.setColumnOrder(List.of("muster", "driver"));
        Path directory = Files.createTempDirectory("muster-bench");
        try (CassandraServer server = CassandraServer.startWithFlags(SERVER_FLAGS, directory)) {
            Config config = config(server);
            CassandraStore.check(config);
            ActorSystem system = ActorSystem.create("history", config);
            try (CqlSession session = DriverSessions.open(config.getConfig("datastax-java-driver"))
                    .join()) {
                HistoryReadBenchmark benchmark = new HistoryReadBenchmark(system, session, busySeconds);
                String cell = busySeconds + " busy seconds";
                sheet.reportProgress("writing the history");
                benchmark.writeHistory();
                sheet.reportProgress("reading it through the event log");
                sheet.add(
                        cell,
                        "events/s",
                        "muster",
                        benchmark.measureEventsPerSecond(benchmark.readThroughEventLog(), readLimit));
                sheet.add(
                        cell,
                        "events/s",
                        "driver",
                        benchmark.measureEventsPerSecond(benchmark.readByKey(), readLimit.dividedBy(4)));
            } finally {
                system.terminate();
                system.getWhenTerminated().toCompletableFuture().join();
            }
        } finally {
            WorkDirectory.deleteRecursively(directory);
        }
    }

    private static Config config(CassandraServer server) {
        return ConfigFactory.parseString("""
                        pekko.actor.provider = local
                        pekko.persistence.journal.plugin = "muster.persistence.cassandra.journal"
                        muster.persistence.cassandra.schema = created
                        datastax-java-driver.basic.contact-points = ["%s"]
                        datastax-java-driver.basic.load-balancing-policy.local-datacenter = %s
                        """.formatted(server.address(), CassandraServer.DATACENTER))
                .withFallback(ConfigFactory.load());
    }

    private void writeHistory() {
        session.execute("UPDATE muster.store SET made_second = ? WHERE name = 'muster'", firstSecond);
        PreparedStatement event = session.prepare("INSERT INTO muster.event (persistence_id, part_nr, sequence_nr,"
                + " epoch, writer_uuid, adapter_manifest, timestamp, serializer_id, serializer_manifest, payload)"
                + " VALUES (?, 0, ?, 1, 'writer', '', ?, ?, '', ?)");
        PreparedStatement entry = session.prepare("INSERT INTO muster.news"
                + " (entity_type, second, slice_group, persistence_id, first_nr, last_nr) VALUES (?, ?, ?, ?, ?, ?)");
        PreparedStatement second =
                session.prepare("INSERT INTO muster.news_second (entity_type, day, second) VALUES (?, ?, ?)");
        ByteBuffer payload = ByteBuffer.wrap("an event".getBytes(StandardCharsets.UTF_8));
        insertRows(eventIndex -> event.bind(
                persistenceIdOf(eventIndex),
                sequenceNrOf(eventIndex),
                (firstSecond + eventIndex) * 1000,
                STRING_SERIALIZER,
                payload));
        insertRows(eventIndex -> entry.bind(
                TYPE,
                firstSecond + eventIndex,
                Slices.of(persistenceIdOf(eventIndex)) / 64,
                persistenceIdOf(eventIndex),
                sequenceNrOf(eventIndex),
                sequenceNrOf(eventIndex)));
        insertRows(eventIndex -> second.bind(TYPE, (firstSecond + eventIndex) / 86_400, firstSecond + eventIndex));
    }

    private void insertRows(IntFunction<BatchableStatement<?>> rowFactory) {
        Source.range(0, events - 1)
                .<BatchableStatement<?>>map(rowFactory::apply)
                .grouped(ROWS_PER_BATCH)
                .mapAsyncUnordered(
                        4,
                        rows -> session.executeAsync(BatchStatement.newInstance(BatchType.UNLOGGED, rows)
                                .setTimeout(Duration.ofMinutes(1))))
                .run(system)
                .toCompletableFuture()
                .join();
    }

    private Source<Boolean, ?> readThroughEventLog() {
        return EventLog.of(system)
                .events(TYPE, Slices.ALL, EventOffset.START)
                .take(events)
                .zipWithIndex()
                .map(numbered -> {
                    int eventIndex = Math.toIntExact(numbered.second());
                    return numbered.first().persistenceId().equals(persistenceIdOf(eventIndex))
                            && numbered.first().sequenceNr() == sequenceNrOf(eventIndex);
                });
    }

    private Source<Boolean, ?> readByKey() {
        PreparedStatement query = session.prepare(
                "SELECT payload FROM muster.event WHERE persistence_id = ? AND part_nr = 0 AND sequence_nr = ?");
        return Source.range(0, events - 1)
                .mapAsync(
                        PARALLEL_REQUESTS,
                        eventIndex ->
                                session.executeAsync(query.bind(persistenceIdOf(eventIndex), sequenceNrOf(eventIndex))))
                .map(rows -> rows.one() != null);
    }

    /** Consumes a stream that has one check result per event, and returns the events read per second. */
    private double measureEventsPerSecond(Source<Boolean, ?> checkResults, Duration timeout) {
        long startNanos = System.nanoTime();
        int read = checkResults
                .takeWithin(timeout)
                .runFold(0, HistoryReadBenchmark::countIfCorrect, system)
                .toCompletableFuture()
                .join();
        return read * 1e9 / (System.nanoTime() - startNanos);
    }

    private static int countIfCorrect(int count, boolean isCorrect) {
        if (!isCorrect) {
            throw new IllegalStateException("Event " + count + " of the history is missing or out of order");
        }
        return count + 1;
    }

    private static String persistenceIdOf(int eventIndex) {
        return TYPE + "|" + eventIndex / EVENTS_PER_ENTITY;
    }

    private static long sequenceNrOf(int eventIndex) {
        return eventIndex % EVENTS_PER_ENTITY + 1L;
    }
}
