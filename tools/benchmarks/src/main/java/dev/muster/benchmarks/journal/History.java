package dev.muster.benchmarks.journal;

import com.datastax.oss.driver.api.core.CqlSession;
import com.datastax.oss.driver.api.core.cql.BatchStatement;
import com.datastax.oss.driver.api.core.cql.BatchType;
import com.datastax.oss.driver.api.core.cql.BatchableStatement;
import com.datastax.oss.driver.api.core.cql.PreparedStatement;
import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import dev.muster.benchmarks.measure.Options;
import dev.muster.benchmarks.measure.Options.Defaults;
import dev.muster.benchmarks.measure.Sheet;
import dev.muster.cassandra.CassandraServer;
import dev.muster.harness.WorkFolder;
import dev.muster.persistence.EventLog;
import dev.muster.persistence.EventOffset;
import dev.muster.persistence.Slices;
import dev.muster.persistence.cassandra.CassandraStore;
import dev.muster.persistence.cassandra.Sessions;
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
 * How fast a reader catches up on a long, thin history in Cassandra: one event in each second, which is the most index work per
 * event. The peer is the bare driver, which reads the same events by their keys and needs no index.
 */
public final class History {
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

    private History(ActorSystem system, CqlSession session, int events) {
        this.system = system;
        this.session = session;
        this.events = events;
        this.firstSecond = Instant.now().getEpochSecond() - events - 600;
    }

    /** Writes the history directly into the tables, then reads it from the start for a limited time. */
    public static void run(Options options, Sheet sheet) throws IOException, InterruptedException {
        int busySeconds = options.number("events", new Defaults("1000000", "2000"), 100_000_000);
        Duration readLimit = Duration.ofSeconds(options.number("seconds", new Defaults("120", "2"), 100_000));
        sheet.note(Runtime.getRuntime().availableProcessors() + " processors, which one Cassandra shares, Java "
                + Runtime.version());
        sheet.columns(List.of("muster", "driver"));
        Path folder = Files.createTempDirectory("muster-bench");
        try (CassandraServer server = CassandraServer.startWithFlags(SERVER_FLAGS, folder)) {
            Config config = config(server);
            CassandraStore.check(config);
            ActorSystem system = ActorSystem.create("history", config);
            try (CqlSession session =
                    Sessions.open(config.getConfig("datastax-java-driver")).join()) {
                History history = new History(system, session, busySeconds);
                String cell = busySeconds + " busy seconds";
                sheet.progress("writing the history");
                history.write();
                sheet.progress("reading it through the event log");
                sheet.add(cell, "events/s", "muster", history.rate(history.readLog(), readLimit));
                sheet.add(cell, "events/s", "driver", history.rate(history.readByKey(), readLimit.dividedBy(4)));
            } finally {
                system.terminate();
                system.getWhenTerminated().toCompletableFuture().join();
            }
        } finally {
            WorkFolder.delete(folder);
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

    private void write() {
        session.execute("UPDATE muster.store SET made_second = ? WHERE name = 'muster'", firstSecond);
        PreparedStatement event = session.prepare("INSERT INTO muster.event (persistence_id, partition_nr, sequence_nr,"
                + " epoch, writer_uuid, adapter_manifest, timestamp, serializer_id, serializer_manifest, payload)"
                + " VALUES (?, 0, ?, 1, 'writer', '', ?, ?, '', ?)");
        PreparedStatement entry = session.prepare("INSERT INTO muster.news"
                + " (entity_type, second, slice_group, persistence_id, first_nr, last_nr) VALUES (?, ?, ?, ?, ?, ?)");
        PreparedStatement second =
                session.prepare("INSERT INTO muster.news_second (entity_type, day, second) VALUES (?, ?, ?)");
        ByteBuffer payload = ByteBuffer.wrap("an event".getBytes(StandardCharsets.UTF_8));
        insert(n -> event.bind(idOf(n), sequenceNrOf(n), (firstSecond + n) * 1000, STRING_SERIALIZER, payload));
        insert(n ->
                entry.bind(TYPE, firstSecond + n, Slices.of(idOf(n)) / 64, idOf(n), sequenceNrOf(n), sequenceNrOf(n)));
        insert(n -> second.bind(TYPE, (firstSecond + n) / 86_400, firstSecond + n));
    }

    private void insert(IntFunction<BatchableStatement<?>> row) {
        Source.range(0, events - 1)
                .<BatchableStatement<?>>map(row::apply)
                .grouped(ROWS_PER_BATCH)
                .mapAsyncUnordered(
                        4,
                        rows -> session.executeAsync(BatchStatement.newInstance(BatchType.UNLOGGED, rows)
                                .setTimeout(Duration.ofMinutes(1))))
                .run(system)
                .toCompletableFuture()
                .join();
    }

    private Source<Boolean, ?> readLog() {
        return EventLog.of(system)
                .events(TYPE, Slices.ALL, EventOffset.START)
                .take(events)
                .zipWithIndex()
                .map(numbered -> {
                    int n = Math.toIntExact(numbered.second());
                    return numbered.first().persistenceId().equals(idOf(n))
                            && numbered.first().sequenceNr() == sequenceNrOf(n);
                });
    }

    private Source<Boolean, ?> readByKey() {
        PreparedStatement query = session.prepare(
                "SELECT payload FROM muster.event WHERE persistence_id = ? AND partition_nr = 0 AND sequence_nr = ?");
        return Source.range(0, events - 1)
                .mapAsync(PARALLEL_REQUESTS, n -> session.executeAsync(query.bind(idOf(n), sequenceNrOf(n))))
                .map(rows -> rows.one() != null);
    }

    /** Returns the events per second of a stream that has one verdict for each event. */
    private double rate(Source<Boolean, ?> verdicts, Duration limit) {
        long startNanos = System.nanoTime();
        int read = verdicts.takeWithin(limit)
                .runFold(0, History::countIfCorrect, system)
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

    private static String idOf(int n) {
        return TYPE + "|" + n / EVENTS_PER_ENTITY;
    }

    private static long sequenceNrOf(int n) {
        return n % EVENTS_PER_ENTITY + 1L;
    }
}
