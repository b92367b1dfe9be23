package dev.muster.entities.shard;

import dev.muster.entities.entity.OverdueItem;
import dev.muster.entities.foundation.request.EntityName;
import dev.muster.entities.outbox.RepairCommand;
import dev.muster.membership.threads.PerSystemExtensionId;
import java.time.Duration;
import java.util.Collection;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Stream;
import org.apache.pekko.actor.ClassicActorSystemProvider;
import org.apache.pekko.actor.Extension;

/**
 * A Pekko extension through which an operator lists and repairs the overdue outbox messages and reminders of the shards
 * on this node. An item is overdue if its last attempt failed or was postponed, and it has reached a minimum age.
 * Thread safe.
 */
public final class OverdueWork implements Extension {
    private static final PerSystemExtensionId<OverdueWork> ID = new PerSystemExtensionId<>(system -> new OverdueWork());

    private final Set<ShardHost> shards = ConcurrentHashMap.newKeySet();

    private OverdueWork() {}

    public static OverdueWork of(ClassicActorSystemProvider system) {
        return ID.get(system);
    }

    /** Returns the overdue work of a simulated node, which has no actor system of its own. */
    public static OverdueWork ofShards(Collection<ShardHost> hosts) {
        OverdueWork work = new OverdueWork();
        work.shards.addAll(hosts);
        return work;
    }

    /** Makes a shard's overdue work visible to operators until the shard stops. */
    public void publish(ShardHost shard) {
        shards.add(shard);
        shard.whenStopped(() -> shards.remove(shard));
    }

    /** Returns a live view of the shards that run on this node. */
    public Collection<ShardHost> shards() {
        return Collections.unmodifiableSet(shards);
    }

    /** Returns this node's overdue items, oldest first. This reads only memory, and activates no entity. */
    public List<OverdueItem> list(Duration minAge, long nowMillis) {
        return shards.stream()
                .flatMap(shard -> Stream.concat(
                        shard.deliveryProgress().failedAttempts().stream(),
                        shard.context().unreadableEntities().stream()))
                .filter(item -> item.isStart() || Math.max(0, nowMillis - item.sinceMillis()) >= minAge.toMillis())
                .sorted(Comparator.comparingLong(OverdueItem::sinceMillis))
                .toList();
    }

    /**
     * Enqueues a repair in the mailbox of the entity that has stored an item, whatever the item's age.
     *
     * @param key the item's {@linkplain OverdueItem#key key}
     * @return the command, or empty if this node has no such item
     */
    public Optional<RepairCommand> submit(EntityName entity, String key, RepairCommand.Action action) {
        for (ShardHost shard : shards) {
            OverdueItem item = key.equals(OverdueItem.START_KEY)
                    ? shard.context().unreadableEntities().find(entity.id())
                    : shard.deliveryProgress().failedAttempts().find(entity.id(), key);
            if (item != null && item.entity().equals(entity)) {
                RepairCommand command = new RepairCommand(item, action);
                if (item.isStart()) {
                    repairStart(shard, command);
                } else {
                    shard.submitRepair(command);
                }
                return Optional.of(command);
            }
        }
        return Optional.empty();
    }

    /** The entity cannot carry out this command itself, because it has no instance. */
    private static void repairStart(ShardHost shard, RepairCommand command) {
        if (command.action() != RepairCommand.Action.RETRY) {
            command.refuse("stored data cannot be discarded; deploy a release that can read it");
            return;
        }
        String entityId = command.item().entity().id();
        shard.context().entities().restartTracker().reset(entityId);
        shard.wake(entityId);
        command.onRetried("it leaves the list once it has recovered");
    }
}
