package dev.muster.testkit.history;

/**
 * One operation in a history, from its invocation to the outcome that its client observed.
 *
 * @param number the call's unique number within the history
 * @param endedNanos {@link #NEVER} if the outcome is unknown, because the operation may still take effect
 */
record RecordedCall(
        long number, String client, Operation operation, long invokedNanos, long endedNanos, Outcome outcome) {

    static final long NEVER = Long.MAX_VALUE;

    boolean isOk() {
        return outcome instanceof Outcome.Ok;
    }

    /** Returns whether the operation took effect or has an unknown outcome. */
    boolean mayHaveHappened() {
        return !(outcome instanceof Outcome.Failed);
    }

    /** Returns whether this call ended before {@code other} started. Calls with equal timestamps are concurrent. */
    boolean precedes(RecordedCall other) {
        return endedNanos < other.invokedNanos;
    }

    Result result() {
        if (outcome instanceof Outcome.Ok ok) {
            return ok.result();
        }
        throw new AssertionError("no result: " + this);
    }

    /** Returns a line such as {@code #17 c1 set-add s x (120..180 ns) ok done}. */
    @Override
    public String toString() {
        return "#" + number + " " + client + " " + String.join(" ", operation.words()) + " (" + invokedNanos + ".."
                + (endedNanos == NEVER ? "?" : Long.toString(endedNanos)) + " ns) "
                + HistoryLimits.truncateReason(String.join(" ", outcome.words()));
    }
}
