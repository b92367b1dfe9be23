package dev.muster.sharding.codec;

import java.util.concurrent.atomic.LongAdder;
import org.apache.pekko.actor.ClassicActorSystemProvider;
import org.apache.pekko.actor.Extension;

/** What one actor system has counted about its entities. */
public final class ShardingStats implements Extension {
    private static final PerSystemExtensionId<ShardingStats> ID =
            new PerSystemExtensionId<>(system -> new ShardingStats());

    /** Frames that could not be read. */
    public final LongAdder malformedFrames = new LongAdder();
    /** Requests that no entity type here knows, or whose value could not be decoded. */
    public final LongAdder unserializableMessages = new LongAdder();
    /** Requests that were refused because too many waited for their entity. */
    public final LongAdder overloads = new LongAdder();
    /** Handlers, timers and pipes that threw. */
    public final LongAdder failures = new LongAdder();
    /** Writes that the journal failed or refused. */
    public final LongAdder failedWrites = new LongAdder();
    /** Entities in memory: one is added at each start, and taken off at each stop. */
    public final LongAdder activeEntities = new LongAdder();

    /** Messages that entities in memory have stored, and that are not answered yet: added and taken off. */
    public final LongAdder unansweredMessages = new LongAdder();

    /** Requests that came to a node that did not host their shard any more. */
    public final LongAdder misroutedRequests = new LongAdder();
    /** Requests that were refused because this node had no lease. */
    public final LongAdder fencedRequests = new LongAdder();
    /** Requests that reached no entity, as it failed and stopped, or a region dropped them, or that were told and not known in time. */
    public final LongAdder undeliveredRequests = new LongAdder();
    /** Asks that nobody answered in time. */
    public final LongAdder expiredAsks = new LongAdder();
    /** Asks that were given up because the node they went to was removed. */
    public final LongAdder lostAsks = new LongAdder();
    /** Answers to asks that had been answered or given up before. */
    public final LongAdder lateReplies = new LongAdder();
    /** Requests that were refused because a stream had too many waiting. */
    public final LongAdder streamOverflows = new LongAdder();
    /** Requests that waited in a stream when its node was removed: dropped when told, refused when asked. */
    public final LongAdder unsentRequests = new LongAdder();
    /** Answers that were dropped because a stream had too many waiting, or its node was removed. */
    public final LongAdder unsentReplies = new LongAdder();
    /** Requests and answers that the network lost on their way through a stream. */
    public final LongAdder lostOnStreams = new LongAdder();
    /** Bytes of large messages that have begun to arrive, and wait for the rest. */
    public final LongAdder incompleteBytes = new LongAdder();
    /** Batches that were dropped because they had come before. */
    public final LongAdder duplicateBatches = new LongAdder();
    /** Batches and credit that were dropped because they were meant for, or came from, a node that is not there any more. */
    public final LongAdder strayBatches = new LongAdder();
    /** Messages of a stream that were dropped because they were of an unknown kind. */
    public final LongAdder unknownItems = new LongAdder();
    /** Times that a stream waited for credit so long that it asked for it. */
    public final LongAdder creditProbes = new LongAdder();

    /** The tallies of an actor system. */
    public static ShardingStats of(ClassicActorSystemProvider system) {
        return ID.get(system);
    }
}
