package dev.muster.sharding.core.delivery;

import dev.muster.membership.wire.Pure;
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
    private static final long HORIZON_MILLIS = 65_000;

    private static final long FIRST_RETRY_MILLIS = 500;

    private final WakeupSchedule schedule;
    private final Map<String, Long> retryDelays = new HashMap<>();

    InterruptedCalls(WakeupSchedule schedule) {
        this.schedule = schedule;
    }

    void onShardStarted(long nowMillis) {
        schedule.findDueBy(nowMillis + HORIZON_MILLIS).forEach(entityId -> schedule.register(entityId, nowMillis));
    }

    void onEntityFailed(String entityId, long nowMillis) {
        if (schedule.covers(entityId, nowMillis + HORIZON_MILLIS)) {
            long delayMillis = retryDelays.merge(
                    entityId, FIRST_RETRY_MILLIS, (last, first) -> Math.min(2 * last, HORIZON_MILLIS));
            schedule.register(entityId, nowMillis + delayMillis);
        }
    }

    void onEntityWoken(String entityId) {
        retryDelays.remove(entityId);
    }
}
