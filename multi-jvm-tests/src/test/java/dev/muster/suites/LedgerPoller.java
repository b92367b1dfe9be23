package dev.muster.suites;

import dev.muster.runtime.Node;
import dev.muster.testkit.Cluster;
import dev.muster.testkit.ClusterNode;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.IntStream;

/** Polls ledgers continuously from a node's JVM, so that they get requests as soon as the node resumes from a pause. */
final class LedgerPoller {
    /** Enough ledgers that every node of a small cluster hosts some. */
    private static final List<String> LEDGERS =
            IntStream.range(0, 24).mapToObj(i -> "restless-" + i).toList();

    private static final long PAUSE_NANOS = TimeUnit.MILLISECONDS.toNanos(50);

    private LedgerPoller() {}

    static void begin(Node node) {
        Thread thread = new Thread(() -> askAll(node), "muster-test-restless");
        thread.setDaemon(true);
        thread.start();
    }

    private static void askAll(Node node) {
        while (!node.system().whenTerminated().isCompleted()) {
            LEDGERS.forEach(ledger -> node.entity(Ledger.class, ledger).ask(new Ledger.Total(), Duration.ofSeconds(1)));
            LockSupport.parkNanos(PAUSE_NANOS);
        }
    }

    /** Waits until every polled ledger has replied to the node {@code through}. */
    static void awaitAnswers(Cluster cluster, ClusterNode through) {
        for (String ledger : LEDGERS) {
            cluster.await(
                    ledger + " answers " + through,
                    Cluster.PATIENCE,
                    () -> through.call(member -> LedgerRequests.total(member, ledger)) >= 0);
        }
    }
}
