package dev.muster.suites;

import dev.muster.persistence.EntityEvent;
import dev.muster.persistence.EventOffset;
import dev.muster.runtime.Node;
import dev.muster.runtime.settings.NodeSettings;
import dev.muster.sharding.EntitySettings;
import dev.muster.sharding.WriteFailed;
import java.io.Serializable;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletionException;
import java.util.concurrent.TimeUnit;
import org.apache.pekko.stream.javadsl.Sink;

/**
 * A separate one-node cluster inside a node's JVM. It uses the same journal, so it competes for ownership of every
 * entity. It keeps no cluster record and claims to be a renamed cluster, because the second rival would otherwise be refused. For the same reason, the
 * host's own cluster must not host {@link Ledger}.
 */
final class CompetingOwner {
    private static final EntitySettings EAGER =
            EntitySettings.defaults().withRestartBackoff(Duration.ofMillis(1), Duration.ofMillis(5));

    private static Node rival;

    /**
     * The sequence numbers of the commands, by outcome.
     *
     * @param stored the acknowledged commands
     * @param fenced the commands rejected because the other owner had taken the journal fence
     * @param others the commands that failed for another reason, mostly because the entity was restarting
     */
    record Score(List<Long> stored, List<Long> fenced, List<Long> others) implements Serializable {}

    private CompetingOwner() {}

    static void start(Node host) {
        NodeSettings.Storage storage = host.settings().storage();
        // Rivals with the same cluster name would find each other through the store and form one cluster.
        String name = "rival-" + ProcessHandle.current().pid();
        Node.Builder builder = Node.named(name)
                .settings(Map.of(
                        "muster.downing.strategy",
                        "keep-oldest",
                        "muster.changed-settings",
                        List.of("muster.cluster-name")))
                .data(storage.data())
                .shards(host.settings().hosting().shards())
                .entity(Ledger.class, Ledger::new, EAGER);
        if (storage.store() == NodeSettings.Storage.Store.CASSANDRA) {
            OnCassandra.choose(builder);
        } else if (storage.store() == NodeSettings.Storage.Store.POSTGRESQL) {
            builder.postgresql(host.system().settings().config().getString("muster.persistence.postgresql.url"));
        }
        rival = builder.start();
    }

    /** Sends commands to an entity sequentially, without retries. */
    static Score command(String entity, String sender, int commands) {
        Score score = new Score(new ArrayList<>(), new ArrayList<>(), new ArrayList<>());
        for (long number = 1; number <= commands; number++) {
            try {
                rival.entity(Ledger.class, entity)
                        .ask(new Ledger.Add(sender, number))
                        .toCompletableFuture()
                        .join();
                score.stored().add(number);
            } catch (CompletionException failure) {
                boolean isFenced = failure.getCause() instanceof WriteFailed refused
                        && String.valueOf(refused.getMessage()).contains("FencedException");
                (isFenced ? score.fenced() : score.others()).add(number);
            }
        }
        return score;
    }

    /** Restarts this owner, whose state may be stale, and returns what it recovers. */
    static List<Ledger.Line> recoverLines(Node host, String entity) {
        stop(host);
        start(host);
        return LedgerRequests.lines(rival, entity);
    }

    /** Returns the sequence numbers of the first {@code count} events in the journal. */
    static List<Long> sequenceNumbers(int count) throws Exception {
        return new ArrayList<>(rival.eventsOf(Ledger.class)
                .after(EventOffset.START)
                .map(EntityEvent::sequenceNr)
                .take(count)
                .runWith(Sink.seq(), rival.system())
                .toCompletableFuture()
                .get(2, TimeUnit.MINUTES));
    }

    static void stop(Node host) {
        rival.close();
    }
}
