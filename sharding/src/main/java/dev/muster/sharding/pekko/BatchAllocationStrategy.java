package dev.muster.sharding.pekko;

import java.util.List;
import java.util.Map;
import java.util.Set;
import org.apache.pekko.actor.ActorRef;
import org.apache.pekko.cluster.sharding.ShardCoordinator;
import org.jspecify.annotations.Nullable;
import scala.collection.immutable.IndexedSeq;

/** Extends Pekko's allocation strategy, which places one shard at a time, for {@link CoordinatorActor}. */
public interface BatchAllocationStrategy extends ShardCoordinator.ShardAllocationStrategy {
    /** Chooses a region for each of the unassigned shards, or returns an empty map if none can be placed now. */
    Map<String, ActorRef> allocateShards(Set<String> shardIds, Map<ActorRef, IndexedSeq<String>> allocations);

    /** Returns the shards to allocate before they are requested. */
    List<String> shardsToPreallocate(Map<ActorRef, IndexedSeq<String>> allocations);

    /** Returns what the node of a leaving region has announced, if anything. */
    DrainSchedule.@Nullable Announcement announcementOf(ActorRef region);

    /** Returns every shard of the entity type. */
    List<String> allShards();
}
