package dev.muster.runtime.coordination;

import dev.muster.sharding.Wire;
import java.util.List;

/**
 * A lock entity's reply to a node.
 *
 * @param own the granted claims of that node
 * @param holder the uid of a node that holds permits, or 0 if none does
 * @param isSettled false while the lock is still checking whether a node with a claim has terminated; a claim that is
 *     waiting now may then be granted shortly
 */
@Wire("Grants")
record LockGrants(List<LockClaim> own, long holder, boolean isSettled) {}
