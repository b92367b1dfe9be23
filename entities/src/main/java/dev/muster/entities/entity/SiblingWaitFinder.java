package dev.muster.entities.entity;

import dev.muster.entities.entity.SiblingWaits.Pair;
import dev.muster.entities.foundation.request.EntityName;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Derives the {@link SiblingWaits} of a stopping shard from what its entities are doing. */
public final class SiblingWaitFinder {
    private SiblingWaitFinder() {}

    /**
     * Returns the current waits. They start at the entities that are blocked or delay a hand-off for a pipe, and
     * continue through the asks of their recipients. A recipient may also need its requests to itself. One with blocked
     * requests is left out, because it would refuse them if they stayed.
     *
     * @param asking the pairs that have a pending ask
     */
    public static SiblingWaits update(
            SiblingWaits previous,
            String typeName,
            Map<String, Activation> activations,
            Set<Pair> asking,
            Function<EntityName, @Nullable Activation> otherShards) {
        Set<Pair> found = new HashSet<>();
        Set<EntityName> waiting = new HashSet<>();
        for (Activation activation : activations.values()) {
            EntityName awaited = activation.awaited();
            if (awaited != null && awaited.type().equals(typeName)) {
                found.add(new Pair(activation.name(), awaited));
            }
            if (activation.needs(MailboxFeature.Need.HAND_OFF_DELAY)) {
                waiting.add(activation.name());
            }
        }
        List<Pair> candidates =
                Stream.concat(asking.stream(), previous.pairs().stream()).toList();
        for (Pair pair : candidates) {
            Activation sender = otherShards.apply(pair.sender());
            if (sender != null && delaysItsShard(sender, pair.recipient(), asking.contains(pair))) {
                found.add(pair);
            }
        }
        do {
            found.forEach(pair -> waiting.add(pair.recipient()));
        } while (found.addAll(candidates.stream()
                .filter(pair -> waiting.contains(pair.sender()))
                .toList()));
        found.addAll(found.stream()
                .map(pair -> new Pair(pair.recipient(), pair.recipient()))
                .toList());
        found.removeIf(pair -> {
            Activation recipient = activations.get(pair.recipient().id());
            return recipient != null && recipient.hasBacklog();
        });
        return new SiblingWaits(found);
    }

    /**
     * Returns whether a sender in another shard keeps that shard from moving. Being awaited counts only with a pending
     * ask, or the waits of two shards could keep each other alive.
     */
    private static boolean delaysItsShard(Activation sender, EntityName recipient, boolean isAsking) {
        return sender.shard().areSendersHolding()
                && (recipient.equals(sender.awaited())
                        || sender.needs(MailboxFeature.Need.HAND_OFF_DELAY)
                        || (isAsking && sender.shard().siblingWaits().isAwaited(sender.name())));
    }

    /**
     * Returns whether an entity keeps its shard from stopping, other than by being awaited while it is idle.
     *
     * @param isOverdue whether it has had time to stop
     */
    public static boolean delaysStop(SiblingWaits waits, Activation entity, boolean isOverdue) {
        return entity.awaited() != null
                // Each further request that is served could start another pipe.
                || (entity.needs(MailboxFeature.Need.HAND_OFF_DELAY) && hasTimeForAwaitedWork(entity.shard()))
                || (isOverdue && !waits.isAwaited(entity.name()))
                || (isOverdue && entity.isWorking() && hasTimeForAwaitedWork(entity.shard()));
    }

    /** With another second for the last replies, the shard moves before other asks reach their default timeout. */
    private static boolean hasTimeForAwaitedWork(ShardContext shard) {
        return shard.stoppingForNanos() < shard.deadlines().awaitedWork().toNanos();
    }
}
