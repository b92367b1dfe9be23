/**
 * Every use of Pekko's internals in this module. Check this list when you upgrade Pekko.
 *
 * <ul>
 *   <li>{@link ActorSystems} calls {@code finalTerminate}, to stop a node whose coordinated shutdown has timed out.
 *   <li>{@link PekkoLog} overrides {@code aroundReceive}, to rewrite log events before Pekko's logger receives them.
 *   <li>{@link RoutineLogFilter} matches the text of Pekko's log messages and the names of its loggers, to demote
 *       routine messages.
 *   <li>{@link ShardAllocationReader} reads {@code ShardCoordinator.Internal.State} under its key from the replicator
 *       at {@code /system/sharding/replicator}, so that the console shows shard owners without asking other nodes.
 * </ul>
 */
@Internal
@NullMarked
package dev.muster.runtime.pekko;

import dev.muster.membership.marker.Internal;
import org.jspecify.annotations.NullMarked;
