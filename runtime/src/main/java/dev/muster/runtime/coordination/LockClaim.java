package dev.muster.runtime.coordination;

import dev.muster.sharding.Wire;

/**
 * One caller's request for permits, which is either waiting or granted. A lock is a semaphore with one permit.
 *
 * @param node the uid of the caller's node
 * @param number distinguishes the claims of that node
 * @param permits the number of permits requested
 * @param capacity the total number of permits, as specified by the caller
 * @param token the fencing token, or 0 while the claim is waiting. An update has {@link #ATTEMPT} for a claim that must not
 *     wait
 */
@Wire("Claim")
record LockClaim(long node, long number, int permits, int capacity, long token) {
    static final long ATTEMPT = -1;

    boolean isGranted() {
        return token > 0;
    }

    /** Returns whether the claim is granted at once or not at all. */
    boolean isAttempt() {
        return token == ATTEMPT;
    }

    LockClaim withToken(long newToken) {
        return new LockClaim(node, number, permits, capacity, newToken);
    }
}
