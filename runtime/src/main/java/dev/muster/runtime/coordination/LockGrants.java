package dev.muster.runtime.coordination;

import dev.muster.sharding.Wire;
import java.util.List;

/**
 * What a lock answers to a node.
 *
 * @param own the granted claims of that node
 * @param holder the uid of a node that holds permits; 0 if none does
 * @param isSettled false while the lock finds out whether a node with a claim has ended, so that a claim which waits now may not have to
 */
@Wire("Grants")
record LockGrants(List<LockClaim> own, long holder, boolean isSettled) {}
