package dev.muster.runtime.coordination;

import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Describes a lock, semaphore or leadership that this node holds or waits for. The admin API serves it as JSON, so the
 * component names must not change.
 *
 * @param kind {@code lock}, {@code semaphore} or {@code leader}
 * @param token the fencing token, or null while the claim is waiting
 * @param waitsFor the address of a holder according to the last reply; null if this claim is granted or no holder is
 *     known
 */
public record OpenClaim(
        String kind,
        String name,
        int permits,
        @Nullable Long token,
        @Nullable String waitsFor) {
    /** Returns the open claims of the local node, in no particular order. */
    public static List<OpenClaim> listAll(Locks locks) {
        return locks.client().listOpenClaims();
    }
}
