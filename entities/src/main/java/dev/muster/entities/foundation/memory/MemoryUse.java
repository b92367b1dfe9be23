package dev.muster.entities.foundation.memory;

import java.util.Locale;

/** What a part of the {@link MemoryBudget} is used for. */
public enum MemoryUse {
    /** Requests that wait for their entity, and the writes in progress. */
    QUEUED,
    /**
     * Asks that wait for a full outbox. They are separate, so that they cannot crowd out the messages
     * that they wait for.
     */
    BLOCKED,
    /** Tells that wait for a lease, the store, a rollout or an outbox, which can take minutes. */
    WAITING_TELLS,
    /** Entities that are being activated. */
    ACTIVATIONS,
    /** Stored events that have been read and not yet applied or consumed. */
    REPLAY,
    /** Polls, their results, and the updates that are kept for subscribers. */
    LIVE_UPDATES,
    /** The bodies of HTTP requests, in their raw and parsed forms. */
    BODIES,
    /** Requests that wait for their shard to be located, or to be sent to another node. */
    UNSENT_REQUESTS,
    /** Asks that wait for their reply, on their caller's node. */
    PENDING_ASKS,
    /** Replies and events that wait to be sent to another node or an HTTP client. */
    UNSENT_REPLIES,
    /**
     * Large requests and replies that are still arriving from another node. They cannot be refused, so they are separate,
     * or one of them could take all the room that {@link #QUEUED} is guaranteed.
     */
    PARTIAL_MESSAGES;

    /** Returns the name in metrics and operator tools, such as {@code live-updates}. */
    public String label() {
        return name().toLowerCase(Locale.ROOT).replace('_', '-');
    }
}
