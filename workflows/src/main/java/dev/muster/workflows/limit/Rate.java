package dev.muster.workflows.limit;

import dev.muster.sharding.RateLimit;
import dev.muster.sharding.Wire;
import java.time.Duration;

/** A number of calls in a period. The component names are part of the storage format. */
@Wire("RateLimit.Rate")
record Rate(int calls, long periodMillis) {
    static final long NANOS_PER_MILLI = 1_000_000;

    /** How long after its grant a permit may be used. */
    static final long VALIDITY_NANOS = Duration.ofSeconds(3).toNanos();

    static Rate of(RateLimit limit) {
        return new Rate(limit.calls(), limit.period().toMillis());
    }

    /** Returns the period, lengthened by a thousandth in case this node's clock runs faster than the service's. */
    long periodNanos() {
        return periodMillis * NANOS_PER_MILLI / 1000 * 1001;
    }

    /** Returns the distance between evenly spread calls, rounded up. */
    long intervalNanos() {
        return periodNanos() / calls + 1;
    }

    /** Returns the time that a call is given to reach its service, which is also how far late permits may catch up. */
    long marginNanos() {
        return Math.min(
                periodMillis * NANOS_PER_MILLI / 20, Duration.ofSeconds(1).toNanos());
    }

    /** Returns the time after which the call of a permit has reached its service, or will never be made. */
    long settleNanos() {
        return VALIDITY_NANOS / 1000 * 1001 + marginNanos();
    }

    /** Returns how long after a former owner's last permit a new owner may grant its first. */
    long restNanos() {
        return settleNanos() + marginNanos() + intervalNanos();
    }
}
