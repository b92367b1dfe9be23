package dev.muster.membership.store;

import java.util.Optional;

/** A newly acquired fence, and the durable state at that moment, which is empty if there is none or it was deleted. */
public record AcquiredState(StateFence fence, Optional<Object> value) {
    /** Returns the stored revision, or 0 if nothing was ever written. */
    public long revision() {
        return fence.revision();
    }
}
