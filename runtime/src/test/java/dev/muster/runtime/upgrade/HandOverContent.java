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
    private static final String LOG = "'muster:durable-keys:" + StoreWriter.CLUSTER_NAME + "'";
    private static final String HAND_OVERS = "'muster:hand-overs:" + StoreWriter.CLUSTER_NAME + "'";

    private static final String SQLITE_REFUSAL = """
            CREATE TRIGGER refuse BEFORE INSERT ON event
            WHEN NEW.entity = (SELECT entity FROM entity WHERE persistence_id = %s)
            BEGIN SELECT RAISE(ABORT, 'refused'); END""".formatted(LOG);
    private static final String POSTGRESQL_REFUSAL = """
            CREATE FUNCTION public.refuse() RETURNS trigger LANGUAGE plpgsql AS $$
            BEGIN
                IF NEW.key = (SELECT key FROM muster.entity WHERE id = %s) THEN
                    RAISE 'refused';
                END IF;
                RETURN NEW;
            END $$;
            CREATE TRIGGER refuse BEFORE INSERT ON muster.event
            FOR EACH ROW EXECUTE FUNCTION public.refuse()""".formatted(LOG);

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
                    database.execute(SQLITE_REFUSAL, POSTGRESQL_REFUSAL);
                    sales(node).add(2);
                    guests(node).remove("left");
                    guests(node).add("arrived");
                    return completedFuture(Done.done());
                });
    }

    @Override
    public void cleanUp() {
        database.execute("DROP TRIGGER refuse", "DROP FUNCTION public.refuse CASCADE");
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
        return database.count(
                "SELECT count(payload) FROM event JOIN entity USING (entity) WHERE persistence_id = " + HAND_OVERS,
                "SELECT count(*) FROM muster.event JOIN muster.entity USING (key) WHERE id = " + HAND_OVERS);
    }
}
