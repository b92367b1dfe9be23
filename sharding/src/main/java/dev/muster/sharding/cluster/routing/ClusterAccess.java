package dev.muster.sharding.cluster.routing;

import dev.muster.sharding.ShardingSettings;
import java.time.Duration;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.apache.pekko.actor.ActorRef;
import org.apache.pekko.cluster.ClusterEvent.CurrentClusterState;

/**
 * What routing and the hand-off need from the rest of their node: membership, the lease, the allocation of shards, the
 * shutdown and timers. {@link PekkoClusterAccess} provides them in production. The ledger simulation replaces them, and
 * runs everything else in virtual time. Thread safe.
 */
public interface ClusterAccess {
    /** Returns this node's view of the members. */
    CurrentClusterState state();

    Set<String> selfRoles();

    /** Returns false if this node has been downed, or has never joined. */
    boolean isMember();

    /** Sends an actor the events of members that are up, downed or removed, beginning with the current members, and those of lost messages. */
    void subscribe(ActorRef subscriber);

    void unsubscribe(ActorRef subscriber);

    boolean hasLease();

    /** Returns a stage that completes with the node's first lease. */
    CompletionStage<Void> whenLeaseGranted();

    /** Starts the actor that starts and stops the owner actors of a type's shards, and attaches it to the region. */
    void startRegion(EntityRegion region, ShardingSettings settings);

    /** Keeps the shard of the calling owner actor from starting elsewhere until its entities have stopped. */
    void awaitEntities(CompletableFuture<?> stopped);

    /** Returns the time that the shutdown allows for the leave. */
    Duration leaveBudget();

    void onTermination(Runnable action);

    /** Runs a task on the transport's dispatcher after a delay. */
    void schedule(Duration delay, Runnable task);

    /** Returns a future that completes with false, unless it has been completed within the timeout. */
    CompletableFuture<Boolean> newTimeout(Duration timeout);
}
