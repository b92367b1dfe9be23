package dev.muster.sharding.pekko;

import static scala.jdk.javaapi.CollectionConverters.asScala;

import java.util.List;
import org.apache.pekko.cluster.sharding.internal.EventSourcedRememberEntitiesCoordinatorStore;
import org.apache.pekko.cluster.sharding.internal.EventSourcedRememberEntitiesCoordinatorStore.MigrationMarker$;
import org.apache.pekko.cluster.sharding.internal.EventSourcedRememberEntitiesShardStore.EntitiesStarted;

/** The persistence ids, events and snapshots of the journals in which Pekko remembers shards and entities. */
public final class RememberEntitiesFormat {
    private RememberEntitiesFormat() {}

    public static String coordinatorJournalId(String type) {
        return "/sharding/" + type + "Coordinator";
    }

    public static String shardJournalId(String type, String shard) {
        return "/sharding/" + type + "Shard/" + shard;
    }

    /** Returns the event that adds an entity to the journal of its shard. */
    public static Object entityStartedEvent(String entityId) {
        return new EntitiesStarted(asScala(List.of(entityId)).toSet());
    }

    /** Returns an event for the coordinator's journal that adds no shard. */
    public static Object emptyCoordinatorEvent() {
        return MigrationMarker$.MODULE$;
    }

    public static Object coordinatorSnapshot(List<String> shards) {
        return new EventSourcedRememberEntitiesCoordinatorStore.State(
                asScala(shards).toSet(), true);
    }
}
