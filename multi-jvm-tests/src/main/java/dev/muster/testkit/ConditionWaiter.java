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
 * Waits for conditions, each with a deadline, and watches conditions, each for a time. A wait looks at its condition
 * whenever a node has pushed something, and every {@link #POLL_INTERVAL_NANOS} besides, for conditions that ask. Thread safe.
 */
final class ConditionWaiter {
    private static final long POLL_INTERVAL_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

    private final NodeEventLog events;
    private final WaitContext context;

    /** What bears on every wait of a cluster. */
    interface WaitContext {
        /** How long the host stood still since an instant: {@link StallMonitor#totalStallTimeSince}. */
        Duration stallTimeSince(long nanos);

        /** Whether deadlines are not to pass, as somebody debugs a node. */
        boolean isDebugged();

        /** Throws an {@link AssertionError} when something has happened after which no wait is worth its time. */
        void requireNoUnexpectedExit();

        /** What to tell when a wait fails. */
        String describeState();
    }

    /** Waits of one cluster, which {@code events} wake. */
    ConditionWaiter(NodeEventLog events, WaitContext context) {
        this.events = events;
        this.context = context;
    }

    /**
     * What {@code attempt} found first; an attempt that throws has found nothing yet, be it by an assertion.
     *
     * @throws TestAbortedException if the attempt does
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

    /** Waits until {@code condition} holds; one that throws does not hold yet. */
    void awaitCondition(String description, Duration timeout, BooleanSupplier condition) {
        awaitValue(description, timeout, () -> condition.getAsBoolean() ? Optional.of(true) : Optional.empty());
    }

    /** Watches {@code condition} for that time; one that throws does not hold. */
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
