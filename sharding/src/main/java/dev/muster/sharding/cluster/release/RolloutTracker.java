package dev.muster.sharding.cluster.release;

import dev.muster.membership.wire.Pure;
import java.time.Duration;

/**
 * Decides when a rollout is over. Not thread safe.
 *
 * <p>For the new release, it is over as soon as the last member of the old release has left. If that member died
 * instead, there is a short grace period, because it will probably be restarted. For the old release, after the new one
 * was rolled back, it is over only after a much longer grace period.
 */
@Pure
final class RolloutTracker {
    /**
     * How long a release that was rolled back finds its snapshots when it returns. Its components are kept for good.
     */
    static final Duration ROLLBACK_GRACE_PERIOD = Duration.ofHours(1);

    /** How long to wait for a member of the old release that died to be restarted. */
    static final Duration RESTART_GRACE_PERIOD = Duration.ofSeconds(30);

    private boolean hasSeenOtherRelease;
    private boolean hasOtherMemberDied;
    private long lastDeathNanos;
    private boolean hasObserved;
    private long lastSeenNanos;

    /** Records whether the cluster contains members of another release at {@code nowNanos}. */
    void onMembersObserved(boolean hasOtherRelease, long nowNanos) {
        if (hasOtherRelease || !hasObserved) {
            hasObserved = true;
            lastSeenNanos = nowNanos;
        }
        hasSeenOtherRelease |= hasOtherRelease;
    }

    /** Records that a member of another release was downed. */
    void onOtherMemberDied(long nowNanos) {
        hasOtherMemberDied = true;
        lastDeathNanos = nowNanos;
    }

    /**
     * Returns whether another release has been seen since the contract was last settled, so that it may still be
     * running or come back.
     */
    boolean hasSeenOtherRelease() {
        return hasSeenOtherRelease;
    }

    /**
     * Returns whether the grace period has passed, so that this release may become the contract's release. The caller
     * checks that no member of another release is left.
     */
    boolean canSettleContract(boolean differsFromContract, long nowNanos) {
        return differsFromContract
                ? !hasOtherMemberDied || nowNanos - lastDeathNanos >= RESTART_GRACE_PERIOD.toNanos()
                : nowNanos - lastSeenNanos >= ROLLBACK_GRACE_PERIOD.toNanos();
    }

    /** Resets the tracker after this release has become the contract's release. */
    void onContractSettled() {
        hasSeenOtherRelease = false;
        hasOtherMemberDied = false;
    }
}
