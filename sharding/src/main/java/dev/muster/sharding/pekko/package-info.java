/**
 * Every use of Pekko's internals in this module. Check this list when you upgrade Pekko.
 *
 * <ul>
 *   <li>{@code CoordinatorActor} extends {@code DDataShardCoordinator}, to place many shards with one write and to
 *       drain a leaving node in groups. It uses the state and messages in {@code ShardCoordinator.Internal}, the
 *       provider's {@code ignoreRef}, the names {@code RebalanceTick} and {@code RememberEntitiesStore}, and the actor
 *       path from a coordinator to its regions.
 *   <li>{@code HandOffWorker} replaces {@code RebalanceWorker}, to hand off a group of shards. It and {@link
 *       ShardHomes} use that worker's messages, and it creates {@code RebalanceDone} by reflection.
 *   <li>{@link CoordinatorSingleton} installs that coordinator, for which Pekko has no setting. It reads the sharding
 *       guardian by reflection, adds a child to its {@code ActorCell}, and copies the names of its children.
 *   <li>{@link CoordinatorSupport} checks that Pekko has what the coordinator's classes need. It reads their references
 *       from their class files. Add to it any new class of the coordinator, and any name that is matched as text.
 *   <li>{@code RememberedShardsActor} and {@code AllShardsRemembered} implement {@code RememberEntitiesProvider} and
 *       its protocol, so that a coordinator works without a store.
 *   <li>{@link RememberEntitiesFormat} has the persistence ids and stored classes of remembered entities, so that a
 *       node can rewrite the list of shards.
 *   <li>{@link Members} reads {@code upNumber}, so that placement can find the newest release.
 * </ul>
 */
@Internal
@NullMarked
package dev.muster.sharding.pekko;

import dev.muster.membership.marker.Internal;
import org.jspecify.annotations.NullMarked;
