package dev.muster.suites;

import dev.muster.runtime.Node;
import dev.muster.sharding.EntitySettings;
import dev.muster.testkit.NodeSetup;
import java.time.Duration;

/** Hosts {@link Tape} entities that are passivated after 100 ms of idleness. */
final class PassivatingTapesSetup implements NodeSetup {
    PassivatingTapesSetup() {}

    @Override
    public void prepare(String nodeName, Node.Builder node) {
        node.shards(16); // Few shards, so all are allocated soon and a joining node gets some.
        node.entity(
                Tape.class,
                Tape::new,
                EntitySettings.defaults()
                        .withPassivateAfter(Duration.ofMillis(100))
                        .withAskTimeout(Duration.ofMinutes(2)));
    }
}
