package dev.muster.membership.record;

import dev.muster.membership.NodeId;
import java.time.Duration;
import java.util.Optional;

/**
 * Determines whether the cluster in the record is alive, for a node that is not part of it.
 *
 * <p>The node writes a challenge into the record and keeps reading it. A living member removes the challenge. If it
 * stays for {@link #MIN_WAIT}, the members' confirmations have expired, so the cluster holds no locks and may be
 * replaced. The answer and the replacement are compare-and-set writes, so only one of them succeeds.
 *
 * <p>The wait starts over whenever this node fails to read the record, because the members may have had the same
 * outage. Not thread safe.
 */
public final class RecordChallenge {
    /** How long a record without a challenge shows a member that its cluster has not been replaced. */
    public static final Duration CONFIRMATION_VALIDITY = Duration.ofSeconds(10);

    /**
     * Outlasts a confirmation, and leaves a member time to replace a dead connection to the store. Neither period is a
     * setting, because a challenger and the members that it cannot reach must agree on them.
     */
    public static final Duration MIN_WAIT = Duration.ofSeconds(15);

    /** A longer time between two replies means that this node was paused, possibly together with the members. */
    private static final long MAX_REPLY_GAP_NANOS = Duration.ofSeconds(5).toNanos();

    private static final long RETRY_DELAY_NANOS = Duration.ofSeconds(3).toNanos();

    private final NodeId self;
    private final long waitNanos;
    private ClusterRecord record = ClusterRecord.NONE;
    private boolean isWatching;
    private boolean wasAnswered;
    private long unchangedSinceNanos;
    private long lastReplyNanos;

    /** Creates a challenge that also outlasts a node lease of {@code maxLeaseDuration}. */
    public RecordChallenge(NodeId self, Duration maxLeaseDuration) {
        this.self = self;
        this.waitNanos = Math.max(MIN_WAIT.toNanos(), maxLeaseDuration.toNanos());
    }

    /** Handles the record that the store returned for a read or a write. */
    public void onRecord(long nowNanos, ClusterRecord next) {
        if (!isWatching || next.revision() != record.revision() || nowNanos - lastReplyNanos > MAX_REPLY_GAP_NANOS) {
            unchangedSinceNanos = nowNanos;
        }
        boolean isAnswer = RecordFlags.isChallenged(record) && !RecordFlags.isChallenged(next);
        wasAnswered = next.clusterId() == record.clusterId() && (wasAnswered || isAnswer);
        record = next;
        lastReplyNanos = nowNanos;
        isWatching = true;
    }

    /** Discards the time waited so far. */
    public void restart() {
        isWatching = false;
    }

    /**
     * Returns the record to write if a challenge is due. An answered one is repeated, since the cluster may still die.
     */
    public Optional<ClusterRecord> nextWrite(long nowNanos) {
        boolean isDue = isWatching
                && !RecordFlags.isChallenged(record)
                && (!wasAnswered || nowNanos - unchangedSinceNanos >= RETRY_DELAY_NANOS);
        return isDue ? Optional.of(RecordFlags.challenge(record, self)) : Optional.empty();
    }

    /** Returns whether the recorded cluster has answered at least once. */
    public boolean wasAnswered() {
        return wasAnswered;
    }

    /** Returns whether the latest record has an unanswered challenge, by this node or by another. */
    public boolean isPending() {
        return isWatching && RecordFlags.isChallenged(record);
    }

    /** Returns whether the latest record may be replaced. */
    public boolean hasSucceeded() {
        return isPending() && lastReplyNanos - unchangedSinceNanos >= waitNanos;
    }
}
