package dev.muster.entities.foundation.request;

import dev.muster.membership.wire.Pure;
import java.time.Duration;

/**
 * Decides whether the tells to one entity still have a rollout to wait for. A node may learn of a rollout after the first
 * such tell, so a release counts as withdrawn only after a grace period. Not thread safe.
 */
@Pure
public final class RolloutWait {
    private final long graceNanos;
    private long lastSeenNanos;

    public RolloutWait(Duration gracePeriod, long nowNanos) {
        this.graceNanos = gracePeriod.toNanos();
        this.lastSeenNanos = nowNanos;
    }

    /** Returns what keeps a tell from running if the releases still do not allow it. */
    public RequestObstacle observe(boolean hasOtherRelease, long nowNanos) {
        lastSeenNanos = hasOtherRelease ? nowNanos : lastSeenNanos;
        return nowNanos - lastSeenNanos < graceNanos ? RequestObstacle.ROLLOUT : RequestObstacle.RELEASE_WITHDRAWN;
    }
}
