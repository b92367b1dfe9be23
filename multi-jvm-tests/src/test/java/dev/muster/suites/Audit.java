package dev.muster.suites;

import static org.assertj.core.api.Assertions.assertThat;

import dev.muster.testkit.Cluster;
import dev.muster.testkit.ClusterNode;
import dev.muster.testkit.history.Checks;
import dev.muster.testkit.history.Event;
import dev.muster.testkit.history.History;
import dev.muster.testkit.history.Operation;
import dev.muster.testkit.history.Report;
import java.util.ArrayList;
import java.util.List;

/** Ends a test that used {@link Load} by reading all ledgers and checking the history. */
final class Audit {
    private Audit() {}

    /**
     * Reads every ledger through {@code node} and asserts that no acknowledged addition was lost, no entity was active
     * twice at once, every read returned a possible value, and each sender's lines are in order. The order is taken
     * from the stored lines, because they outlive the nodes that wrote them.
     */
    static void requireValid(Cluster cluster, ClusterNode node, History history) {
        for (String ledger : Load.ledgers()) {
            cluster.await(ledger + " answers " + node, Cluster.PATIENCE, () -> total(node, ledger) >= 0);
            note(ledger, read(node, ledger, history), history);
        }
        Report report = Checks.all(history.transcript());
        cluster.note(report.describe());
        report.requireValid();
    }

    /**
     * Asserts that every addition got a reply and that nearly all were executed. A few may be rejected: when a shard
     * moves, Pekko's region drops its buffered messages to prevent reordering, and the caller gets a failure stating
     * that nothing was executed.
     */
    static void requireAnswered(Load load) {
        assertThat(load.unanswered()).as("additions without an answer").isEmpty();
        assertThat(load.refused()).as("additions that were refused: %s", load).isLessThan(load.acknowledged() / 50);
    }

    private static long total(ClusterNode node, String ledger) {
        return node.call(member -> LedgerRequests.total(member, ledger));
    }

    private static List<Ledger.Line> read(ClusterNode node, String ledger, History history) {
        List<Ledger.Line> lines = new ArrayList<>();
        history.attempt("auditor", new Operation.CounterRead(ledger), () -> {
            lines.addAll(node.call(member -> LedgerRequests.lines(member, ledger)));
            return lines.size();
        });
        return lines;
    }

    private static void note(String ledger, List<Ledger.Line> lines, History history) {
        for (int i = 0; i < lines.size(); i++) {
            Ledger.Line line = lines.get(i);
            history.observed(new Event.Delivered(i, ledger, line.sender(), line.sequence()));
        }
    }
}
