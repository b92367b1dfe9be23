package dev.muster.entities.delivery;

import dev.muster.membership.retry.Backoff;
import dev.muster.membership.wire.Pure;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;

/**
 * Brings forward the wake-ups of workflows whose call may have been interrupted. A workflow with a call in flight has a
 * wake-up at the call's timeout, so one with a later wake-up has none. An early activation is harmless for the others.
 *
 * <p>The earlier times are not stored, because the next owner derives them in the same way. Not thread safe.
 */
@Pure
final class InterruptedCalls {
    /** The timeout of a call, and a margin for the difference between two nodes' clocks. */
    static final long HORIZON_MILLIS = 65_000;

    private static final Backoff BACKOFF = Backoff.between(Duration.ofMillis(500), Duration.ofMillis(HORIZON_MILLIS));

    private final WakeupSchedule schedule;
    private final Map<String, Integer> failureCounts = new HashMap<>();

    InterruptedCalls(WakeupSchedule schedule) {
        this.schedule = schedule;
    }

    void onShardStarted(long nowMillis) {
        schedule.findDueBy(nowMillis + HORIZON_MILLIS).forEach(entityId -> schedule.register(entityId, nowMillis));
    }

    void onEntityFailed(String entityId, long nowMillis) {
        if (schedule.covers(entityId, nowMillis + HORIZON_MILLIS)) {
            long delayMillis = BACKOFF.delay(failureCounts.merge(entityId, 1, Integer::sum))
                    .toMillis();
            schedule.register(entityId, nowMillis + delayMillis);
        }
    }

    void onEntityWoken(String entityId) {
        failureCounts.remove(entityId);
    }
}
