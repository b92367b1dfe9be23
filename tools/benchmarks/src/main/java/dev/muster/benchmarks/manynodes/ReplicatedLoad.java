package dev.muster.benchmarks.manynodes;

import dev.muster.benchmarks.process.NamedValues;
import dev.muster.crdt.Element;
import java.util.List;

/**
 * Writes to a replicated counter and a replicated set through random nodes, and measures how long the writes take to
 * reach all nodes. Thread safe.
 */
final class ReplicatedLoad {
    private static final String COUNTER = "writes";
    private static final String SET = "numbers";

    private final NodeGroup<MusterNode> nodes;
    private final Poller poller;
    private ReplicationLag lag = new ReplicationLag();
    private long writes;
    private long lastWriteNanos;

    ReplicatedLoad(NodeGroup<MusterNode> nodes, Poller poller) {
        this.nodes = nodes;
        this.poller = poller;
    }

    /** Increments the counter and adds the number of this write to the set. */
    synchronized void write() {
        updateLag();
        nodes.withAnyNode(writer -> {
            writer.node().counters().get(COUNTER).increment();
            writer.node().sets().get(SET, Element.strings()).add(Long.toString(writes));
        });
        lastWriteNanos = System.nanoTime();
        lag.recordWrite(writes++, lastWriteNanos);
    }

    /**
     * Waits until every node has exactly the writes so far. Returns the seconds since the last write, and the longest
     * lag since the previous call.
     */
    synchronized NamedValues awaitConvergence() throws InterruptedException {
        poller.await(
                () -> {
                    boolean hasConverged = countDivergent() == 0;
                    updateLag();
                    return hasConverged;
                },
                () -> countDivergent() + " replicas do not have exactly " + writes + " writes");
        NamedValues results = NamedValues.empty()
                .with("converged", (System.nanoTime() - lastWriteNanos) / 1e9)
                .with("lag", lag.longest().toNanos() / 1e9);
        lag = new ReplicationLag();
        return results;
    }

    private void updateLag() {
        List<MusterNode> replicas = nodes.running();
        lag.update(
                number -> replicas.stream()
                        .allMatch(replica -> replica.node()
                                .sets()
                                .get(SET, Element.strings())
                                .contains(Long.toString(number))),
                System.nanoTime());
    }

    private long countDivergent() {
        return nodes.running().stream()
                .map(MusterNode::node)
                .filter(node -> node.counters().get(COUNTER).value() != writes
                        || node.sets().get(SET, Element.strings()).size() != writes)
                .count();
    }
}
