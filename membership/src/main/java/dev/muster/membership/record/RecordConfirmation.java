package dev.muster.membership.record;

import java.util.NavigableMap;
import java.util.TreeMap;

/**
 * Tracks until when no other cluster can have replaced this one. A store request that finds this cluster in the record,
 * without a challenge, confirms that for a fixed time after the request was <i>sent</i>, because a later
 * {@link RecordChallenge} takes longer.
 *
 * <p>Votes carry the voter's confirmation, so one member's reads are enough for the whole cluster. A confirmation is
 * passed on only once, which keeps clock drift from adding up. Not thread safe.
 */
public final class RecordConfirmation {
    public static final long VALIDITY_NANOS = RecordChallenge.CONFIRMATION_VALIDITY.toNanos();

    private static final int MAX_TRACKED_RENEWALS = 16;

    private final NavigableMap<Long, Long> renewalSentNanos = new TreeMap<>();
    private long ownExpiryNanos;
    private long expiryNanos;

    public RecordConfirmation(long nowNanos) {
        this.ownExpiryNanos = nowNanos;
        this.expiryNanos = nowNanos;
    }

    void onConfirmedByStore(long requestSentNanos) {
        ownExpiryNanos = requestSentNanos + VALIDITY_NANOS;
        extendUntil(ownExpiryNanos);
    }

    public void onRenewalSent(long nowNanos, long renewalNumber) {
        renewalSentNanos.put(renewalNumber, nowNanos);
        if (renewalSentNanos.size() > MAX_TRACKED_RENEWALS) {
            renewalSentNanos.pollFirstEntry();
        }
    }

    /** Adopts the voter's confirmation. It is counted from the renewal, because the vote may have been delayed. */
    public void onVote(long renewalNumber, long confirmedNanos) {
        Long sentNanos = renewalSentNanos.get(renewalNumber);
        if (sentNanos != null && confirmedNanos > 0) {
            extendUntil(sentNanos + confirmedNanos);
        }
    }

    private void extendUntil(long nextExpiryNanos) {
        if (nextExpiryNanos - expiryNanos > 0) {
            expiryNanos = nextExpiryNanos;
        }
    }

    /** Ends the confirmation now, so that a late vote cannot revive it. */
    void drop(long nowNanos) {
        renewalSentNanos.clear();
        ownExpiryNanos = nowNanos;
        expiryNanos = nowNanos;
    }

    /** Returns the time left of the confirmation that this node has obtained from the store itself. */
    public long ownRemainingNanos(long nowNanos) {
        return Math.max(0, ownExpiryNanos - nowNanos);
    }

    long ageNanos(long nowNanos) {
        return VALIDITY_NANOS - (expiryNanos - nowNanos);
    }

    boolean isValid(long nowNanos) {
        return expiryNanos - nowNanos > 0;
    }

    public long expiryNanos() {
        return expiryNanos;
    }
}
