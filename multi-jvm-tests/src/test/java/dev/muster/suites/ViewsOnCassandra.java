package dev.muster.suites;

import dev.muster.runtime.Node;
import dev.muster.testkit.NodeSetup;

/** Combines {@link Views} with Cassandra as the event store. */
final class ViewsOnCassandra implements NodeSetup {
    ViewsOnCassandra() {}

    @Override
    public void prepare(String name, Node.Builder node) {
        new Views().prepare(name, node);
        OnCassandra.choose(node);
    }
}
