package dev.muster.faults;

/**
 * One entry of a {@link FaultPlan}: an effect with a start time and a duration.
 *
 * @param atNanos the start time, relative to the start of the plan; at least 0
 * @param effect what the fault does
 * @param durationNanos the duration, at least 0, or {@link #FOREVER}; must be 0 for an
 *     {@linkplain FaultKind#isInstant() instantaneous} kind
 */
public record Fault(long atNanos, Effect effect, long durationNanos) {
    /** The duration of a fault that never ends. */
    public static final long FOREVER = Long.MAX_VALUE;

    /**
     * Validates the times.
     *
     * @throws IllegalArgumentException if a time is negative, the end time overflows, or an instantaneous fault has a
     *     duration
     */
    public Fault {
        if (atNanos < 0 || durationNanos < 0) {
            throw new IllegalArgumentException(
                    "a fault's times must be at least 0, were " + atNanos + " and " + durationNanos);
        }
        if (durationNanos != FOREVER && atNanos > FOREVER - 1 - durationNanos) {
            throw new IllegalArgumentException("a fault must end within 292 years");
        }
        if (effect.kind().isInstant() && durationNanos != 0) {
            throw new IllegalArgumentException("a " + effect.kind().word() + " must have no duration, was "
                    + FaultLineFormat.formatTime(durationNanos));
        }
    }

    /** Returns whether the fault never ends. */
    public boolean isForever() {
        return durationNanos == FOREVER;
    }

    /** Returns the end time relative to the start of the plan, or {@link #FOREVER} if the fault never ends. */
    public long endNanos() {
        return isForever() ? FOREVER : atNanos + durationNanos;
    }

    /** Returns a copy with the given duration in nanoseconds. */
    public Fault lasting(long nanos) {
        return new Fault(atNanos, effect, nanos);
    }

    /** Returns the fault as a line of a plan, such as {@code 12.5s pause n3 8s}. */
    @Override
    public String toString() {
        String prefix = FaultLineFormat.formatTime(atNanos) + " " + effect;
        if (effect.kind().isInstant()) {
            return prefix;
        }
        return prefix + " " + (isForever() ? "forever" : FaultLineFormat.formatTime(durationNanos));
    }
}
