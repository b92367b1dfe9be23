package dev.muster.entityapi.protocol;

import dev.muster.membership.threads.PerSystemExtensionId;
import java.util.concurrent.atomic.LongAdder;
import org.apache.pekko.actor.ClassicActorSystemProvider;
import org.apache.pekko.actor.Extension;

/** The sharding counters and gauges of one actor system. Thread safe. */
public final class ShardingStats implements Extension {
    private static final PerSystemExtensionId<ShardingStats> ID =
            new PerSystemExtensionId<>(system -> new ShardingStats());

    /** Frames that could not be decoded. */
    public final LongAdder malformedFrames = new LongAdder();
    /** Requests that no entity type on this node accepts, or whose value could not be decoded. */
    public final LongAdder unserializableMessages = new LongAdder();
    /** Requests that were rejected because too many were queued for their entity. */
    public final LongAdder overloads = new LongAdder();
    /** Asks that were dropped under overload, because they had expired or were about to when their turn came. */
    public final LongAdder droppedAsks = new LongAdder();
    /** Asks that were refused on arrival, because they would have expired before their turn. */
    public final LongAdder refusedLateAsks = new LongAdder();
    /** Queued requests that were returned to their senders in a hand-off, to be sent to the shard's next owner. */
    public final LongAdder handedBackRequests = new LongAdder();
    /** Times that this node has told another to pause its requests, because the memory budget had no room for them. */
    public final LongAdder senderPauses = new LongAdder();
    /** Handlers, timers and pipes that threw an exception. */
    public final LongAdder failures = new LongAdder();
    /** Rejections that neither a caller nor a rejection handler has received. */
    public final LongAdder unhandledRejections = new LongAdder();
    /** Writes that failed or that the journal rejected. */
    public final LongAdder failedWrites = new LongAdder();
    /** Activations and writes. Background work yields while this rises. */
    public final LongAdder foregroundWork = new LongAdder();
    /** Gauge of the entities in memory. */
    public final LongAdder activeEntities = new LongAdder();

    /** Gauge of the outbox messages of active entities that have no reply yet. */
    public final LongAdder unansweredMessages = new LongAdder();

    /** Gauges of the accepted tells that cannot run now, by their reason. */
    public final LongAdder tellsAwaitingLease = new LongAdder();

    public final LongAdder tellsAwaitingStore = new LongAdder();
    public final LongAdder tellsAwaitingOutbox = new LongAdder();
    public final LongAdder tellsAwaitingRollout = new LongAdder();

    /** Requests that arrived at a node that no longer hosted their shard. */
    public final LongAdder misroutedRequests = new LongAdder();
    /** Requests that were rejected because this node had no valid lease. */
    public final LongAdder fencedRequests = new LongAdder();
    /**
     * Requests that never reached their entity, because it failed and stopped, because a region dropped them, or
     * because they were tells that were lost with their write or their release.
     */
    public final LongAdder undeliveredRequests = new LongAdder();
    /** Asks that timed out. */
    public final LongAdder expiredAsks = new LongAdder();
    /** Asks that were abandoned because their target node was removed. */
    public final LongAdder lostAsks = new LongAdder();
    /** Replies to asks that had already been completed or abandoned. */
    public final LongAdder lateReplies = new LongAdder();
    /** Requests that were rejected because the queue of a stream was full. */
    public final LongAdder streamOverflows = new LongAdder();
    /** Requests that were queued in a stream when its node was removed, and were held for the next owner. */
    public final LongAdder unsentRequests = new LongAdder();
    /** Replies that were dropped because the queue of a stream was full or its node was removed. */
    public final LongAdder unsentReplies = new LongAdder();
    /** Gauge of the bytes of large messages that have been received only in part. */
    public final LongAdder incompleteBytes = new LongAdder();
    /** Batches that were discarded because they were duplicates, or because an earlier one was missing. */
    public final LongAdder discardedBatches = new LongAdder();
    /** Requests and replies that were sent again, because a broken connection had lost them or an earlier one. */
    public final LongAdder resentMessages = new LongAdder();
    /** Batches and credit messages that were dropped because their sender or receiver no longer exists. */
    public final LongAdder strayBatches = new LongAdder();
    /** Stream messages that were dropped because their kind was unknown. */
    public final LongAdder unknownItems = new LongAdder();
    /** Times that a stream waited so long for credit that it requested some explicitly. */
    public final LongAdder creditProbes = new LongAdder();

    public static ShardingStats of(ClassicActorSystemProvider system) {
        return ID.get(system);
    }
}
