package dev.muster.entities.foundation.request;

import dev.muster.membership.wire.Pure;

/**
 * The reasons for which an accepted request cannot run now, and what becomes of each {@link InputKind} behind them. An ask
 * can be refused, because its caller learns of it. A tell that is refused is lost, so it is counted and logged. A row with
 * two columns gives the fate of a tell and that of everything else, which its source repeats. ADR 94 explains the rows.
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

    /** Only a newer release can read the entity's data. The inputs that their sources repeat in order are refused. */
    ROLLOUT(Fate.WAITS, Fate.REFUSED, Fate.WAITS, Fate.WAITS, Fate.WAITS, Fate.REFUSED),
    /** Only another release could handle the request, and no rollout is in progress. */
    RELEASE_WITHDRAWN(Fate.REFUSED, Fate.REFUSED),
    RESTART_BACKOFF(Fate.WAITS, Fate.REFUSED),
    /** The entity's own code or data keeps it from starting, or its handlers never succeed. */
    ENTITY_BROKEN(Fate.REFUSED, Fate.REFUSED),

    // Behind a blocked request. The columns are a tell, a keyed ask, an ask, a query and a callback. Own work runs.

    /** The outbox is full. */
    OUTBOX(Fate.WAITS, Fate.WAITS, Fate.WAITS, Fate.PASSES_IF_STALLED, Fate.RUNS),
    /** The receiver of the entity's tells has no room. */
    RECEIVER(Fate.WAITS, Fate.WAITS, Fate.WAITS, Fate.PASSES_IF_STALLED, Fate.RUNS),
    /** Too many pipes are pending. */
    PIPES(Fate.WAITS, Fate.WAITS, Fate.REFUSED, Fate.REFUSED, Fate.REFUSED),
    /** A tell needs another release, or the end of a rollout. */
    TELL_NEEDS_RELEASE(Fate.WAITS, Fate.WAITS, Fate.WAITS, Fate.PASSES_IF_STALLED, Fate.RUNS),
    /** A node that has just started is about to end the rollout, which takes one write. */
    ROLLOUT_ENDING(Fate.WAITS, Fate.WAITS, Fate.WAITS, Fate.WAITS, Fate.RUNS),

    /** An ask needs another release. It holds up nothing, and fails if a later request of its sender runs. */
    ASK_NEEDS_RELEASE(Fate.RUNS, Fate.RUNS, Fate.RUNS, Fate.RUNS, Fate.RUNS),
    /** The obstacle has gone, and the requests that waited for it are taking their turns. */
    EARLIER_REQUESTS(Fate.WAITS, Fate.WAITS, Fate.WAITS, Fate.PASSES_IF_STALLED, Fate.RUNS);

    /** What becomes of an input. */
    public enum Fate {
        RUNS,
        /** It waits, so that it sees the earlier requests, unless none of them has run for a second. */
        PASSES_IF_STALLED,
        /** It stays where it is, in order and charged to the memory budget. */
        WAITS,
        /** It goes to the shard's next owner, ahead of its sender's later requests. */
        MOVES,
        REFUSED
    }

    private final Fate ofTell;
    private final Fate ofKeyedAsk;
    private final Fate ofAsk;
    private final Fate ofQuery;
    private final Fate ofCallback;
    private final Fate ofOwnWork;

    RequestObstacle(Fate ofTell, Fate ofOthers) {
        this(ofTell, ofOthers, ofOthers, ofOthers, ofOthers, ofOthers);
    }

    RequestObstacle(Fate ofTell, Fate ofKeyedAsk, Fate ofAsk, Fate ofQuery, Fate ofCallback) {
        this(ofTell, ofKeyedAsk, ofAsk, ofQuery, ofCallback, Fate.RUNS);
    }

    RequestObstacle(Fate ofTell, Fate ofKeyedAsk, Fate ofAsk, Fate ofQuery, Fate ofCallback, Fate ofOwnWork) {
        this.ofTell = ofTell;
        this.ofKeyedAsk = ofKeyedAsk;
        this.ofAsk = ofAsk;
        this.ofQuery = ofQuery;
        this.ofCallback = ofCallback;
        this.ofOwnWork = ofOwnWork;
    }

    public Fate fateOf(InputKind kind) {
        return switch (kind) {
            case TELL -> ofTell;
            case KEYED_ASK -> ofKeyedAsk;
            case ASK -> ofAsk;
            case QUERY -> ofQuery;
            case CALLBACK -> ofCallback;
            case OWN_WORK -> ofOwnWork;
        };
    }

    /** For the rows with two columns. */
    public Fate fateOf(boolean isTell) {
        return isTell ? ofTell : ofAsk;
    }

    public boolean letsWait(boolean isTell) {
        return fateOf(isTell) == Fate.WAITS;
    }

    /** Returns whether this is back-pressure, which ends when the entity's earlier work does. */
    public boolean isLackOfRoom() {
        return this == OUTBOX || this == RECEIVER || this == PIPES;
    }
}
