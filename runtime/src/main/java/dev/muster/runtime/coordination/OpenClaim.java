package dev.muster.runtime.coordination;

import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A call of this node that holds a lock, permits or a term, or waits for them; for operators.
 *
 * @param kind lock, semaphore or leader
 * @param token the fencing token; null while it waits
 * @param waitsFor a member that held it when this node was told last; null if this call holds it, or nobody is known to
 */
public record OpenClaim(
        String kind,
        String name,
        int permits,
        @Nullable Long token,
        @Nullable String waitsFor) {
    /** Those of the node that has these locks, in no order. */
    public static List<OpenClaim> listAll(Locks locks) {
        return locks.client().listOpenClaims();
    }
}
