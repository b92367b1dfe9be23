package dev.muster.sharding.bridge;

import dev.muster.entities.entity.OverdueItem;
import dev.muster.entities.foundation.request.EntityName;
import dev.muster.entities.foundation.request.FailureCodec;
import dev.muster.entities.foundation.threads.Platform;
import dev.muster.entities.outbox.RepairCommand.Action;
import dev.muster.entities.outbox.RepairCommand.Status;
import dev.muster.entities.shard.OverdueWork;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import org.apache.pekko.actor.ClassicActorSystemProvider;
import org.jspecify.annotations.Nullable;

/**
 * Lets the runtime list and repair the overdue outbox messages and reminders of one node. An item is overdue if its
 * last attempt failed or was postponed, and it has reached a minimum age. Thread safe.
 */
public final class OverdueMessages {
    /** The default minimum age. Failures during a failover or a rebalance are normally over by then. */
    public static final Duration DEFAULT_MIN_AGE = Duration.ofMinutes(1);

    /** Shorter than the timeout of an admin query, so that the result reaches the operator. */
    private static final Duration REPAIR_TIMEOUT = Duration.ofSeconds(2);

    private final OverdueWork work;
    private final Platform platform;

    /** An {@link OverdueItem} as the admin route returns it. The component names are part of the wire format. */
    public record Row(
            String kind,
            String type,
            String id,
            String key,
            @Nullable String receiverType,
            @Nullable String receiverId,
            String request,
            String since,
            long ageSeconds,
            int attempts,
            int queuedBehind,
            boolean answered,
            String lastFailure) {
        /** Returns whether this is a message of a consumer, which its receiver's check has refused. */
        public boolean isRefusedMessageOf(String consumerKey) {
            return type.equals(Forwarder.TYPE_NAME)
                    && id.startsWith(consumerKey + "|")
                    && FailureCodec.describesRefusal(lastFailure);
        }
    }

    /**
     * The outcome of a repair, which is unknown if it is neither done nor refused. The component names are part of the
     * wire format.
     */
    public record RepairResult(boolean done, boolean refused, String message) {}

    private OverdueMessages(ClassicActorSystemProvider system) {
        this.work = OverdueWork.of(system);
        this.platform = Platform.of(system);
    }

    public static OverdueMessages of(ClassicActorSystemProvider system) {
        return new OverdueMessages(system);
    }

    /** Returns this node's overdue items, oldest first. This reads only memory, and activates no entity. */
    public List<Row> list(Duration minAge) {
        long nowMillis = platform.currentTimeMillis();
        return work.list(minAge, nowMillis).stream()
                .map(item -> toRow(item, nowMillis))
                .toList();
    }

    /** Ends the backoff of an item. Blocks briefly, and returns empty if this node does not have the item. */
    public Optional<RepairResult> retry(String type, String id, String key) {
        return repair(new EntityName(type, id), key, Action.RETRY);
    }

    /**
     * Discards an item. Blocks briefly, and returns empty if this node does not have the item.
     *
     * @param isForced whether to skip a message's rejection handler, and to remove a repeating reminder altogether
     */
    public Optional<RepairResult> discard(String type, String id, String key, boolean isForced) {
        return repair(new EntityName(type, id), key, isForced ? Action.REMOVE : Action.DISCARD);
    }

    private Optional<RepairResult> repair(EntityName entity, String key, Action action) {
        return work.submit(entity, key, action)
                .map(command -> command.await(REPAIR_TIMEOUT))
                .map(result -> new RepairResult(
                        result.status() == Status.DONE, result.status() == Status.NOT_DONE, result.message()));
    }

    private static Row toRow(OverdueItem item, long nowMillis) {
        EntityName receiver = item.receiver();
        String kind = receiver == null ? "reminder" : "message";
        return new Row(
                item.isStart() ? "entity" : kind,
                item.entity().type(),
                item.entity().id(),
                item.key(),
                receiver == null ? null : receiver.type(),
                receiver == null ? null : receiver.id(),
                item.request(),
                Instant.ofEpochMilli(item.sinceMillis()).toString(),
                Math.max(0, nowMillis - item.sinceMillis()) / 1000,
                item.attempts(),
                item.queuedBehind(),
                item.isAnswered(),
                item.lastFailure());
    }
}
