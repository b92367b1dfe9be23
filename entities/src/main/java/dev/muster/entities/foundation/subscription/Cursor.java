package dev.muster.entities.foundation.subscription;

import dev.muster.entities.foundation.request.WatchKey;
import dev.muster.sharding.FeedPosition;
import org.jspecify.annotations.Nullable;

/** Where one subscriber is in its feed. It is plain data that the feed owns, guarded by the feed's lock. */
final class Cursor {
    /** Stands for the epoch that an entity's events have now. It is odd, so they never have this one. */
    static final long CURRENT_EPOCH = -1;

    /** Whether the subscriber asked for a position, as opposed to starting from now. */
    final boolean isResumed;

    /** Whether the subscriber asked for a sequence number, which applies to any epoch. */
    final boolean takesEpochOfOwner;

    /** Whether the owner has answered a poll on the subscriber's behalf. Until then it gets nothing. */
    boolean isReady;

    /** Whether the subscriber has had its first element. */
    boolean hasStarted;

    long epoch;

    /** The last sequence number that the subscriber has passed, or the hash of the last reply that it got. */
    long position;

    /** The batch that the subscriber is reading; null if it is between batches. */
    @Nullable
    Batch<?> batch;

    /**
     * The feed's count of moves when a read found nothing after this position. Another is pointless until it changes.
     */
    long idleAtMove = -1;

    Cursor(@Nullable FeedPosition start) {
        this.isResumed = start != null;
        this.takesEpochOfOwner = start != null && start.epoch() == CURRENT_EPOCH;
        this.epoch = start == null || takesEpochOfOwner ? 0 : start.epoch();
        this.position = start == null ? WatchKey.NO_POSITION : start.sequenceNr();
    }
}
