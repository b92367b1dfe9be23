package dev.muster.runtime.upgrade;

import static java.util.concurrent.CompletableFuture.completedFuture;
import static org.assertj.core.api.Assertions.assertThat;

import dev.muster.crdt.CounterHandle;
import dev.muster.crdt.Element;
import dev.muster.crdt.Level;
import dev.muster.crdt.SetHandle;
import dev.muster.runtime.Node;
import org.apache.pekko.Done;
import org.apache.pekko.actor.CoordinatedShutdown;

/**
 * A hand-over that no node has merged, as d7d4f6ee added. The writer makes its last writes while it stops, and the log
 * of durable keys refuses them.
 */
final class HandOverContent implements StoreContent {
    private static final String LOG = "muster:durable-keys:" + StoreWriter.CLUSTER_NAME;
    private static final String HAND_OVERS = "muster:hand-overs:" + StoreWriter.CLUSTER_NAME;

    private final StoreDatabase database;

    HandOverContent(StoreDatabase database) {
        this.database = database;
    }

    @Override
    public void register(Node.Builder builder) {
        builder.durableKeys("kept/");
    }

    @Override
    public void write(Node node) {
        sales(node).add(5);
        guests(node).add("stayed");
        guests(node).add("left");
        node.flush(Level.STORED, PATIENCE).toCompletableFuture().join();

        CoordinatedShutdown.get(node.system())
                .addTask(CoordinatedShutdown.PhaseClusterShardingShutdownRegion(), "last-writes", () -> {
                    database.refuseEvents(LOG);
                    sales(node).add(2);
                    guests(node).remove("left");
                    guests(node).add("arrived");
                    return completedFuture(Done.done());
                });
    }

    @Override
    public void cleanUp() {
        database.allowEvents();
        assertThat(countChunks()).as("the chunks of the hand-over").isPositive();
    }

    static CounterHandle sales(Node node) {
        return node.counters().get("kept/sales");
    }

    static SetHandle<String> guests(Node node) {
        return node.sets().get("kept/guests", Element.strings());
    }

    /** Returns how many chunks of hand-overs are in the store. */
    long countChunks() {
        return database.events().stream()
                .filter(event -> event.persistenceId().equals(HAND_OVERS))
                .count();
    }
}
