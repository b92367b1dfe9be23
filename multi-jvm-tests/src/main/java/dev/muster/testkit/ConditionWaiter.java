package dev.muster.testkit;

import dev.muster.testkit.stall.StallMonitor;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.opentest4j.TestAbortedException;

/**
 * Waits for conditions with a timeout, and asserts that conditions hold for a period. A condition is evaluated whenever
 * a node pushes an event, and also every {@link #POLL_INTERVAL_NANOS} for conditions that query the nodes. Thread safe.
 */
final class ConditionWaiter {
    private static final long POLL_INTERVAL_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

    private final NodeEventLog events;
    private final WaitContext context;

    /** The state of the cluster and the host that affects every wait. */
    interface WaitContext {
        /**
         * Returns the total time for which the host has stalled since {@code nanos}; see
         * {@link StallMonitor#totalStallTimeSince}.
         */
        Duration stallTimeSince(long nanos);

        /** Returns whether deadlines are suspended because a JVM is being debugged. */
        boolean isDebugged();

        /**
         * Throws an {@link AssertionError} if a node has exited unexpectedly, which makes further waiting pointless.
         */
        void requireNoUnexpectedExit();

        /** Returns the diagnostics to include when a wait fails. */
        String describeState();
    }

    /** Creates a waiter that evaluates conditions again whenever {@code events} changes. */
    ConditionWaiter(NodeEventLog events, WaitContext context) {
        this.events = events;
        this.context = context;
    }

    /**
     * Retries {@code attempt} until it returns a value. An exception or failed assertion counts as an empty result.
     *
     * @throws TestAbortedException if the attempt throws it
     */
    <T> T awaitValue(String description, Duration timeout, Supplier<Optional<T>> attempt) {
        Deadline deadline = new Deadline(System.nanoTime(), timeout);
        while (true) {
            long version = events.version();
            context.requireNoUnexpectedExit();
            Throwable failure = null;
            try {
                Optional<T> found = attempt.get();
                if (found.isPresent()) {
                    return found.orElseThrow();
                }
            } catch (TestAbortedException aborted) {
                throw aborted;
            } catch (RuntimeException | AssertionError thrown) {
                failure = thrown;
            }
            Duration stalled = context.stallTimeSince(deadline.beginNanos());
            if (!context.isDebugged() && deadline.isExpired(System.nanoTime(), stalled)) {
                throw timeoutError(description, deadline.describe(stalled), failure);
            }
            awaitEventOrPollInterval(version);
        }
    }

    /** Waits until {@code condition} holds. A condition that throws counts as not yet true. */
    void awaitCondition(String description, Duration timeout, BooleanSupplier condition) {
        awaitValue(description, timeout, () -> condition.getAsBoolean() ? Optional.of(true) : Optional.empty());
    }

    /** Asserts that {@code condition} holds throughout the duration. A condition that throws counts as false. */
    void assertHoldsFor(String description, Duration duration, BooleanSupplier condition) {
        long beginNanos = System.nanoTime();
        while (true) {
            long version = events.version();
            long elapsedNanos = System.nanoTime() - beginNanos;
            requireHolds(description, elapsedNanos, condition);
            if (elapsedNanos - duration.toNanos() >= 0) {
                return;
            }
            awaitEventOrPollInterval(version);
        }
    }

    private void requireHolds(String description, long elapsedNanos, BooleanSupplier condition) {
        context.requireNoUnexpectedExit();
        Throwable failure = null;
        try {
            if (condition.getAsBoolean()) {
                return;
            }
        } catch (TestAbortedException aborted) {
            throw aborted;
        } catch (RuntimeException | AssertionError thrown) {
            failure = thrown;
        }
        String reason = failure == null ? "" : "\nfailure: " + failure.getMessage();
        long millis = TimeUnit.NANOSECONDS.toMillis(elapsedNanos);
        throw new AssertionError(
                "Condition stopped holding after " + millis / 1000.0 + " s: " + description + reason + "\n"
                        + context.describeState(),
                failure);
    }

    private void awaitEventOrPollInterval(long version) {
        try {
            events.awaitChange(version, POLL_INTERVAL_NANOS);
        } catch (InterruptedException interrupted) {
            throw Interruptions.toUnchecked(interrupted);
        }
    }

    private AssertionError timeoutError(String description, String timeoutText, @Nullable Throwable failure) {
        String last = failure == null ? "" : "\nlast failure: " + failure.getMessage();
        return new AssertionError(
                "Timed out after " + timeoutText + ": " + description + last + "\n" + context.describeState(), failure);
    }
}
