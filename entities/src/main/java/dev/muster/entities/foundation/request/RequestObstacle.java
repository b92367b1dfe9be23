package dev.muster.entities.foundation.request;

import dev.muster.membership.wire.Pure;

/**
 * The reasons for which an accepted request cannot run now, and what becomes of a tell and of an ask in each case. An ask
 * can be refused, because its caller learns of it. A tell that is refused is lost, so it is counted and logged. ADR 94
 * explains the rows.
 */
@Pure
public enum RequestObstacle {
    // On the way to the entity.

    OWNER_NOT_LOCATED(Fate.WAITS, Fate.WAITS),

    /** No member hosts the entity type. A timeout would leave the caller of an ask unsure of the outcome. */
    NO_HOST(Fate.WAITS, Fate.REFUSED),

    /** The sender's own node hosts the shard and has lost its lease. A tell can still go to another owner. */
    LOCAL_SHARD_WITHOUT_LEASE(Fate.WAITS, Fate.REFUSED),

    /** The request has reached a former owner, and later ones may already have reached the next. */
    MISROUTED(Fate.REFUSED, Fate.REFUSED),

    /** The owner was removed before the request was sent. */
    OWNER_REMOVED(Fate.MOVES, Fate.MOVES),

    /** The same, but later requests have already gone to the next owner. */
    OVERTAKEN(Fate.REFUSED, Fate.REFUSED),

    // In a shard that is stopping.

    SHARD_MOVING(Fate.MOVES, Fate.MOVES),

    /** Nobody would pass the request on, so it waits for its turn here. */
    NO_NEXT_OWNER(Fate.WAITS, Fate.WAITS),

    /** The shard is moving, and the sender's node was removed, or the sending entity has left that node. */
    SENDER_GONE(Fate.MOVES, Fate.REFUSED),

    /** The node was downed, or has used up the time for its leave. */
    SHARD_STOPPED(Fate.REFUSED, Fate.REFUSED),

    // At the entity.

    NO_LEASE(Fate.WAITS, Fate.REFUSED),

    /** The store has failed a start or a write, and the request has had no effect. */
    STORE_FAILED(Fate.WAITS, Fate.REFUSED),

    /**
     * Some release cannot read the request, its result or the entity's data, or has stalled a consumer whose events the request would erase.
     * The sender repeats an ask until its timeout.
     */
    ROLLOUT(Fate.WAITS, Fate.REFUSED),

    /** The same, but no rollout is in progress that could change it. */
    RELEASE_WITHDRAWN(Fate.REFUSED, Fate.REFUSED),

    /** The outbox is full, or an erasure waits for messages in flight. An ask waits until its timeout. */
    OUTBOX(Fate.WAITS, Fate.WAITS),
    RESTART_BACKOFF(Fate.WAITS, Fate.REFUSED),

    /** The entity's own code or data keeps it from starting, or its handlers never succeed. */
    ENTITY_BROKEN(Fate.REFUSED, Fate.REFUSED),

    /** The handler has run, and its write or its outside work may have taken effect. */
    OUTCOME_UNKNOWN(Fate.REFUSED, Fate.REFUSED);

    /** What becomes of a request. */
    public enum Fate {
        /** It stays where it is, in order and charged to the memory budget. */
        WAITS,
        /** It goes to the shard's next owner, ahead of its sender's later requests. */
        MOVES,
        REFUSED
    }

    private final Fate ofTell;
    private final Fate ofAsk;

    RequestObstacle(Fate ofTell, Fate ofAsk) {
        this.ofTell = ofTell;
        this.ofAsk = ofAsk;
    }

    /** Polls and outbox messages count as asks, because their senders repeat them. */
    public Fate fateOf(boolean isTell) {
        return isTell ? ofTell : ofAsk;
    }

    public boolean letsWait(boolean isTell) {
        return fateOf(isTell) == Fate.WAITS;
    }
}
