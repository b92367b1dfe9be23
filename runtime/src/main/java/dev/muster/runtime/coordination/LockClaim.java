package dev.muster.runtime.coordination;

import dev.muster.sharding.Wire;

/**
 * One call that waits for permits or holds them. A lock has one permit.
 *
 * @param node the uid of the run that has called
 * @param number tells the calls of that run apart
 * @param permits how many it wants
 * @param capacity how many the caller says there are
 * @param token its fencing token; 0 while it waits
 */
@Wire("Claim")
record LockClaim(long node, long number, int permits, int capacity, long token) {
    boolean isGranted() {
        return token != 0;
    }

    LockClaim withToken(long newToken) {
        return new LockClaim(node, number, permits, capacity, newToken);
    }
}
