package dev.muster.benchmarks.journal;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import dev.muster.benchmarks.measure.Percentile;
import dev.muster.benchmarks.process.Commands;
import dev.muster.benchmarks.process.Machine;
import dev.muster.benchmarks.process.Words;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.apache.pekko.actor.ActorRef;
import org.apache.pekko.actor.ActorSystem;

/** Two actor systems on one journal, as two nodes have them. The first does all the work but where two are wanted. */
public final class JournalNode {
    private static final long PATIENCE_SECONDS = 60;

    private final ActorSystem first;
    private final ActorSystem second;

    private JournalNode(Config config) {
        this.first = ActorSystem.create("first", config);
        this.second = ActorSystem.create("second", config);
    }

    /** Entry point of the child. */
    public static void main(String[] arguments) {
        Commands.serve(() -> {
            Words words = Words.parse(arguments[0]);
            JournalNode node = new JournalNode(config(words.text("subject"), words.text("server")));
            return new Commands().on("write", node::write).on("overlap", node::overlap);
        });
    }

    private static Config config(String subject, String server) {
        String plugin = subject.equals("plugin") ? "pekko.persistence.cassandra" : "muster.persistence.cassandra";
        String late = subject.equals("at-recovery") ? "\"*\"" : "";
        return ConfigFactory.parseString("""
                        pekko.persistence.journal.plugin = "%s.journal"
                        pekko.persistence.snapshot-store.plugin = "%s.snapshot"
                        pekko.persistence.cassandra.journal { keyspace-autocreate = true, tables-autocreate = true }
                        pekko.persistence.cassandra.snapshot { keyspace-autocreate = true, tables-autocreate = true }
                        pekko.persistence.cassandra.events-by-tag.enabled = false
                        pekko.loglevel = OFF
                        muster.persistence.cassandra { schema = created, stale-writes-found-at-recovery = [%s] }
                        muster.persistence.cassandra.journal.replay-filter.mode = repair-by-discard-old
                        muster.persistence.cassandra.journal.event-log = null
                        datastax-java-driver.basic.contact-points = ["%s"]
                        datastax-java-driver.basic.load-balancing-policy.local-datacenter = datacenter1
                        """.formatted(plugin, plugin, late, server))
                .withFallback(ConfigFactory.load());
    }

    /** Many entities, each of which stores one event after the other. */
    private Words write(Words order) throws Exception {
        List<WriterNode.Log> logs = new ArrayList<>();
        List<ActorRef> writers = new ArrayList<>();
        for (int index = 0; index < order.number("entities"); index++) {
            WriterNode.Log log = WriterNode.Log.of("");
            logs.add(log);
            writers.add(first.actorOf(WriterNode.props("bench|" + order.text("round") + "-" + index, log)));
        }
        for (WriterNode.Log log : logs) {
            await(log.recovered());
        }
        long cpuBefore = Machine.cpuNanos();
        long beginNanos = System.nanoTime();
        long endNanos = beginNanos + TimeUnit.SECONDS.toNanos(order.number("seconds"));
        writers.forEach(writer -> writer.tell(new WriterNode.Begin(endNanos), ActorRef.noSender()));
        for (WriterNode.Log log : logs) {
            if (!await(log.done())) {
                throw new IllegalStateException("an event was not stored");
            }
        }
        double seconds = (System.nanoTime() - beginNanos) / 1e9;
        long cpuNanos = Machine.cpuNanos() - cpuBefore;
        writers.forEach(first::stop);
        double[] millis = logs.stream()
                .flatMap(log -> log.tookMicros().stream())
                .mapToDouble(micros -> micros / 1e3)
                .toArray();
        return Words.none()
                .with("rate", millis.length / seconds)
                .with("p50", Percentile.of(millis, 0.5))
                .with("p99", Percentile.of(millis, 0.99))
                .with("cpu", cpuNanos / 1e3 / millis.length);
    }

    /** Two nodes that both believe to own an entity, and write to it at the same time: what was acknowledged and is not there afterwards. */
    private Words overlap(Words order) throws Exception {
        String id = "overlap|" + order.text("round");
        WriterNode.Log stale = WriterNode.Log.of("stale");
        WriterNode.Log owner = WriterNode.Log.of("owner");
        ActorRef old = first.actorOf(WriterNode.props(id, stale));
        await(stale.recovered());
        ActorRef young = second.actorOf(WriterNode.props(id, owner));
        await(owner.recovered());
        WriterNode.Begin begin =
                new WriterNode.Begin(System.nanoTime() + TimeUnit.SECONDS.toNanos(order.number("seconds")));
        old.tell(begin, ActorRef.noSender());
        young.tell(begin, ActorRef.noSender());
        await(stale.done());
        await(owner.done());
        WriterNode.Log next = WriterNode.Log.of("next");
        first.actorOf(WriterNode.props(id, next));
        Set<String> stored = new HashSet<>(await(next.recovered()));
        List<String> acknowledged = new ArrayList<>(stale.acknowledged());
        acknowledged.addAll(owner.acknowledged());
        long lost =
                acknowledged.stream().filter(event -> !stored.contains(event)).count();
        return Words.none().with("acknowledged", acknowledged.size()).with("lost", lost);
    }

    private static <T> T await(CompletableFuture<T> future) throws Exception {
        return future.get(PATIENCE_SECONDS, TimeUnit.SECONDS);
    }
}
