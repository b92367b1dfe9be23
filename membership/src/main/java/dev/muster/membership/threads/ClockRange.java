package dev.muster.membership.threads;

import java.util.function.LongSupplier;

/**
 * The times between which the true time lies, in epoch milliseconds. They differ once the wall clock has jumped, because a
 * node cannot tell whether that was a fault or a correction. Whatever expires is stamped with the latest time and judged by
 * the earliest, so that it never expires early.
 */
public interface ClockRange {
    /** Leaves the time to the caller, for code that reads stored data without changing it. */
    ClockRange UNLIMITED = new ClockRange() {
        @Override
        public long earliestMillis() {
            return Long.MAX_VALUE;
        }

        @Override
        public long latestMillis() {
            return Long.MIN_VALUE;
        }
    };

    /** Returns the range of a clock that is never wrong. */
    static ClockRange exactly(LongSupplier millis) {
        return new ClockRange() {
            @Override
            public long earliestMillis() {
                return millis.getAsLong();
            }

            @Override
            public long latestMillis() {
                return millis.getAsLong();
            }
        };
    }

    long earliestMillis();

    long latestMillis();
}
