package dev.muster.sharding.pekko;

import static scala.jdk.javaapi.CollectionConverters.asScala;

import java.util.List;
import org.apache.pekko.actor.AbstractActor;
import org.apache.pekko.actor.Props;
import org.apache.pekko.cluster.sharding.internal.RememberEntitiesCoordinatorStore;
import org.apache.pekko.cluster.sharding.internal.RememberEntitiesProvider;

/**
 * Replaces the stored list of shards with remembered entities for a coordinator on a node that has no store. It lists
 * every shard, so the coordinator starts them all, and the hosts find the entities of each in their own store.
 */
record AllShardsRemembered(List<String> shards) implements RememberEntitiesProvider {

    @Override
    public Props coordinatorStoreProps() {
        return Props.create(ShardList.class, () -> new ShardList(shards));
    }

    @Override
    public Props shardStoreProps(String shardId) {
        throw new AssertionError("A coordinator requested the store of shard " + shardId);
    }

    private static final class ShardList extends AbstractActor {
        private final List<String> shards;

        ShardList(List<String> shards) {
            this.shards = shards;
        }

        @Override
        public Receive createReceive() {
            return receiveBuilder()
                    .match(
                            RememberEntitiesCoordinatorStore.GetShards$.class,
                            get -> getSender()
                                    .tell(
                                            new RememberEntitiesCoordinatorStore.RememberedShards(
                                                    asScala(shards).toSet()),
                                            getSelf()))
                    .match(
                            RememberEntitiesCoordinatorStore.AddShard.class,
                            add -> getSender()
                                    .tell(new RememberEntitiesCoordinatorStore.UpdateDone(add.entityId()), getSelf()))
                    .build();
        }
    }
}
