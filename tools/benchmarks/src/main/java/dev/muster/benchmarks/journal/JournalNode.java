package dev.muster.benchmarks.journal;

import com.datastax.oss.driver.api.core.CqlSession;
import com.datastax.oss.driver.api.core.cql.SimpleStatement;
import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import dev.muster.benchmarks.measure.Percentile;
import dev.muster.benchmarks.process.ChildCommandServer;
import dev.muster.benchmarks.process.HostMachine;
import dev.muster.benchmarks.process.NamedValues;
import dev.muster.cassandra.PreviousSchema;
import dev.muster.persistence.cassandra.DriverSessions;
import dev.muster.persistence.cassandra.DriverSettings;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.apache.pekko.actor.ActorRef;
import org.apache.pekko.actor.ActorSystem;
import org.apache.pekko.pattern.Patterns;

/**
 * The child JVM of the {@code cassandra} case: two actor systems that share a journal, as two nodes would. The second
 * is used only to measure concurrent writers.
 */
public final class JournalNode {
    /** The subject with the default settings on tables that have not been upgraded. */
    static final String VERSION_2 = "version-2";

    private static final long TIMEOUT_SECONDS = 60;
    private static final int ACTIVATION_CYCLES = 3;

    private final ActorSystem first;
    private final ActorSystem second;

    private JournalNode(Config config) {
        this.first = ActorSystem.create("first", config);
        this.second = ActorSystem.create("second", config);
    }

    /** Runs in the child JVM and serves commands from the parent process. */
    public static void main(String[] arguments) {
        ChildCommandServer.serve(() -> {
            NamedValues params = NamedValues.parse(arguments[0]);
            Config config = config(params.getString("subject"), params.getString("server"));
            if (params.getString("subject").equals(VERSION_2)) {
                createPreviousTables(config);
            }
            JournalNode node = new JournalNode(config);
            return new ChildCommandServer()
                    .on("write", node::measureWrites)
                    .on("activate", node::measureActivations)
                    .on("overlap", node::measureConcurrentWriters);
        });
    }

    private static void createPreviousTables(Config config) {
        try (CqlSession session =
                DriverSessions.open(config.getConfig(DriverSettings.ROOT)).join()) {
            for (String cql : PreviousSchema.statements("previous", 1)) {
                session.execute(SimpleStatement.newInstance(cql).setTimeout(Duration.ofSeconds(TIMEOUT_SECONDS)));
            }
        }
    }

    private static Config config(String subject, String server) {
        String plugin = subject.equals("plugin") ? "pekko.persistence.cassandra" : "muster.persistence.cassandra";
        String keyspace = subject.equals(VERSION_2) ? "previous" : "muster";
        String withoutIndex = subject.equals("no-index") ? "muster.persistence.cassandra.journal.event-log = null" : "";
        return ConfigFactory.parseString("""
                        pekko.persistence.journal.plugin = "%s.journal"
                        pekko.persistence.snapshot-store.plugin = "%s.snapshot"
                        pekko.persistence.cassandra.journal { keyspace-autocreate = true, tables-autocreate = true }
                        pekko.persistence.cassandra.snapshot { keyspace-autocreate = true, tables-autocreate = true }
                        pekko.persistence.cassandra.events-by-tag.enabled = false
                        pekko.loglevel = OFF
                        muster.persistence.cassandra { schema = created, keyspace = %s }
                        %s
                        datastax-java-driver.basic.contact-points = ["%s"]
                        datastax-java-driver.basic.load-balancing-policy.local-datacenter = datacenter1
                        """.formatted(plugin, plugin, keyspace, withoutIndex, server))
                .withFallback(ConfigFactory.load());
    }

    /**
     * Runs many entities concurrently, each persisting events in sequence, and returns the throughput, latency and CPU
     * time.
     */
    private NamedValues measureWrites(NamedValues request) throws Exception {
        List<EventWriterActor.WriterResults> logs = new ArrayList<>();
        List<ActorRef> writers = activate(request, logs);
        long cpuBefore = HostMachine.processCpuNanos();
        long startNanos = System.nanoTime();
        long endNanos = startNanos + TimeUnit.SECONDS.toNanos(request.getInt("seconds"));
        writers.forEach(writer -> writer.tell(new EventWriterActor.WriteUntil(endNanos), ActorRef.noSender()));
        for (EventWriterActor.WriterResults writerResults : logs) {
            if (!await(writerResults.done())) {
                throw new IllegalStateException("Failed to persist an event");
            }
        }
        double seconds = (System.nanoTime() - startNanos) / 1e9;
        long cpuNanos = HostMachine.processCpuNanos() - cpuBefore;
        writers.forEach(first::stop);
        double[] millis = logs.stream()
                .flatMap(writerResults -> writerResults.latenciesMicros().stream())
                .mapToDouble(micros -> micros / 1e3)
                .toArray();
        return NamedValues.empty()
                .with("rate", millis.length / seconds)
                .with("p50", Percentile.of(millis, 0.5))
                .with("p99", Percentile.of(millis, 0.99))
                .with("cpu", cpuNanos / 1e3 / millis.length);
    }

    /** Starts and stops entities that have a few events each, and returns how many start per second. */
    private NamedValues measureActivations(NamedValues request) throws Exception {
        List<EventWriterActor.WriterResults> logs = new ArrayList<>();
        List<ActorRef> writers = activate(request, logs);
        EventWriterActor.WriteUntil once = new EventWriterActor.WriteUntil(System.nanoTime() + 200_000_000);
        writers.forEach(writer -> writer.tell(once, ActorRef.noSender()));
        for (EventWriterActor.WriterResults writerResults : logs) {
            await(writerResults.done());
        }
        stop(writers);
        long startNanos = System.nanoTime();
        for (int cycle = 0; cycle < ACTIVATION_CYCLES; cycle++) {
            stop(activate(request, new ArrayList<>()));
        }
        return NamedValues.empty()
                .with("rate", ACTIVATION_CYCLES * writers.size() * 1e9 / (System.nanoTime() - startNanos));
    }

    private List<ActorRef> activate(NamedValues request, List<EventWriterActor.WriterResults> logs) throws Exception {
        List<ActorRef> writers = new ArrayList<>();
        for (int index = 0; index < request.getInt("entities"); index++) {
            EventWriterActor.WriterResults writerResults = EventWriterActor.WriterResults.of("");
            logs.add(writerResults);
            writers.add(first.actorOf(
                    EventWriterActor.props("bench|" + request.getString("round") + "-" + index, writerResults)));
        }
        for (EventWriterActor.WriterResults writerResults : logs) {
            await(writerResults.recovered());
        }
        return writers;
    }

    private static void stop(List<ActorRef> writers) throws Exception {
        await(CompletableFuture.allOf(writers.stream()
                .map(writer -> Patterns.gracefulStop(writer, Duration.ofSeconds(TIMEOUT_SECONDS))
                        .toCompletableFuture())
                .toArray(CompletableFuture<?>[]::new)));
    }

    /**
     * Lets two systems write to the same entity concurrently, as if both owned it, and counts the acknowledged events
     * that are missing after recovery.
     */
    private NamedValues measureConcurrentWriters(NamedValues request) throws Exception {
        String id = "overlap|" + request.getString("round");
        EventWriterActor.WriterResults stale = EventWriterActor.WriterResults.of("stale");
        EventWriterActor.WriterResults owner = EventWriterActor.WriterResults.of("owner");
        ActorRef staleWriter = first.actorOf(EventWriterActor.props(id, stale));
        await(stale.recovered());
        ActorRef newWriter = second.actorOf(EventWriterActor.props(id, owner));
        await(owner.recovered());
        EventWriterActor.WriteUntil writeUntil = new EventWriterActor.WriteUntil(
                System.nanoTime() + TimeUnit.SECONDS.toNanos(request.getInt("seconds")));
        staleWriter.tell(writeUntil, ActorRef.noSender());
        newWriter.tell(writeUntil, ActorRef.noSender());
        await(stale.done());
        await(owner.done());
        EventWriterActor.WriterResults next = EventWriterActor.WriterResults.of("next");
        first.actorOf(EventWriterActor.props(id, next));
        Set<String> stored = new HashSet<>(await(next.recovered()));
        List<String> acknowledged = new ArrayList<>(stale.acknowledged());
        acknowledged.addAll(owner.acknowledged());
        long lost =
                acknowledged.stream().filter(event -> !stored.contains(event)).count();
        return NamedValues.empty().with("acknowledged", acknowledged.size()).with("lost", lost);
    }

    private static <T> T await(CompletableFuture<T> future) throws Exception {
        return future.get(TIMEOUT_SECONDS, TimeUnit.SECONDS);
    }
}
