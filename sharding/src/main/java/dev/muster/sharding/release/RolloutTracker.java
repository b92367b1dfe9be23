package dev.muster.sharding.release;

import dev.muster.membership.wire.Pure;
import java.time.Duration;

/**
 * Decides when a rollout is over: for a new release as soon as the last member of the other one has left, or a little later if it has died, as it is
 * probably started again; for the old one, after a new release was withdrawn, a good while later. Not thread safe.
 */
@Pure
final class RolloutTracker {
    /** How long a release that has gone may come back and find what it has stored. */
    static final Duration ROLLBACK_GRACE_PERIOD = Duration.ofHours(1);

    /** How long one that has died may take to come back. */
    static final Duration RESTART_GRACE_PERIOD = Duration.ofSeconds(30);

    private boolean hasSeenOtherRelease;
    private boolean hasOtherMemberDied;
    private long lastDeathNanos;
    private boolean hasObserved;
    private long lastSeenNanos;

    /** Whether members of another release are there, at {@code nowNanos}. */
    void onMembersObserved(boolean hasOtherRelease, long nowNanos) {
        if (hasOtherRelease || !hasObserved) {
            hasObserved = true;
            lastSeenNanos = nowNanos;
        }
        hasSeenOtherRelease |= hasOtherRelease;
    }

    /** A member of another release has died. */
    void onOtherMemberDied(long nowNanos) {
        hasOtherMemberDied = true;
        lastDeathNanos = nowNanos;
    }

    /** Whether another release may still be there, or come back. */
    boolean hasSeenOtherRelease() {
        return hasSeenOtherRelease;
    }

    /**
     * Whether the store's contract may become that of this node's release.
     *
     * @param differsFromContract whether this release differs from the contract
     */
    boolean canSettleContract(boolean differsFromContract, long nowNanos) {
        return differsFromContract
                ? !hasOtherMemberDied || nowNanos - lastDeathNanos >= RESTART_GRACE_PERIOD.toNanos()
                : nowNanos - lastSeenNanos >= ROLLBACK_GRACE_PERIOD.toNanos();
    }

    /** The contract is that of this release, and all members are of it. */
    void onContractSettled() {
        hasSeenOtherRelease = false;
        hasOtherMemberDied = false;
    }
}
