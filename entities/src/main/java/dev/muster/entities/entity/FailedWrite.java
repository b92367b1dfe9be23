package dev.muster.entities.entity;

import dev.muster.entities.foundation.request.RequestDelivery;
import java.util.Collections;
import java.util.IdentityHashMap;
import java.util.Set;

/**
 * The tells of a write that the store has failed, which are queued again. The write may still have been stored, so they must
 * neither run nor move before the next recovery. That recovery takes the journal fence, after which the write can no longer
 * land. If it finds the version that the write started from, the write has had no effect. Not thread safe.
 */
final class FailedWrite {
    /** The write of a tell's last run becomes a {@link KeptWrite}. */
    private static final int MAX_ATTEMPTS = 3;

    private final long versionBefore;
    private final IdentityHashMap<RequestDelivery, Integer> attempts = new IdentityHashMap<>(2);
    private final Set<RequestDelivery> inDoubt = Collections.newSetFromMap(new IdentityHashMap<>(2));

    FailedWrite(long versionBefore) {
        this.versionBefore = versionBefore;
    }

    long versionBefore() {
        return versionBefore;
    }

    /** Returns false if the tell has had all its attempts. */
    boolean tryAdd(RequestDelivery tell) {
        if (attempts.merge(tell, 1, Integer::sum) < MAX_ATTEMPTS) {
            return inDoubt.add(tell);
        }
        attempts.remove(tell);
        return false;
    }

    boolean isLastAttempt(RequestDelivery tell) {
        return attempts.getOrDefault(tell, 0) >= MAX_ATTEMPTS - 1;
    }

    boolean isInDoubt() {
        return !inDoubt.isEmpty();
    }

    /** Forgets a tell and returns true if it may have been stored. */
    boolean tryRemove(RequestDelivery tell) {
        return inDoubt.remove(tell);
    }

    void endDoubt() {
        inDoubt.clear();
    }
}
