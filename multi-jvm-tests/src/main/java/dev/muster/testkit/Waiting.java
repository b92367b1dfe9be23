package dev.muster.testkit;

import dev.muster.testkit.stall.StallWatch;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.opentest4j.TestAbortedException;

/**
 * Waits for conditions, each with a deadline, and watches conditions, each for a time. A wait looks at its condition
 * whenever a node has pushed something, and every {@link #PAUSE_NANOS} besides, for conditions that ask. Thread safe.
 */
final class Waiting {
    private static final long PAUSE_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

    private final EventLog events;
    private final Surroundings surroundings;

    /** What bears on every wait of a cluster. */
    interface Surroundings {
        /** How long the host stood still since an instant: {@link StallWatch#stretch}. */
        Duration stalledSince(long nanos);

        /** Whether deadlines are not to pass, as somebody debugs a node. */
        boolean isDebugged();

        /** Throws an {@link AssertionError} when something has happened after which no wait is worth its time. */
        void requireHope();

        /** What to tell when a wait fails. */
        String situation();
    }

    /** Waits of one cluster, which {@code events} wake. */
    Waiting(EventLog events, Surroundings surroundings) {
        this.events = events;
        this.surroundings = surroundings;
    }

    /**
     * What {@code attempt} found first; an attempt that throws has found nothing yet, be it by an assertion.
     *
     * @throws TestAbortedException if the attempt does
     */
    <T> T untilPresent(String what, Duration within, Supplier<Optional<T>> attempt) {
        Deadline deadline = new Deadline(System.nanoTime(), within);
        while (true) {
            long version = events.version();
            surroundings.requireHope();
            Throwable failure = null;
            try {
                Optional<T> found = attempt.get();
                if (found.isPresent()) {
                    return found.orElseThrow();
                }
            } catch (TestAbortedException impossibleHere) {
                throw impossibleHere;
            } catch (RuntimeException | AssertionError notYet) {
                failure = notYet;
            }
            Duration stalled = surroundings.stalledSince(deadline.beginNanos());
            if (!surroundings.isDebugged() && deadline.isPast(System.nanoTime(), stalled)) {
                throw late(what, deadline.describe(stalled), failure);
            }
            pause(version);
        }
    }

    /** Waits until {@code condition} holds; one that throws does not hold yet. */
    void until(String what, Duration within, BooleanSupplier condition) {
        untilPresent(what, within, () -> condition.getAsBoolean() ? Optional.of(true) : Optional.empty());
    }

    /** Watches {@code condition} for that time; one that throws does not hold. */
    void throughout(String what, Duration time, BooleanSupplier condition) {
        long beginNanos = System.nanoTime();
        while (true) {
            long version = events.version();
            long elapsedNanos = System.nanoTime() - beginNanos;
            requireHeld(what, elapsedNanos, condition);
            if (elapsedNanos - time.toNanos() >= 0) {
                return;
            }
            pause(version);
        }
    }

    private void requireHeld(String what, long elapsedNanos, BooleanSupplier condition) {
        surroundings.requireHope();
        Throwable failure = null;
        try {
            if (condition.getAsBoolean()) {
                return;
            }
        } catch (TestAbortedException impossibleHere) {
            throw impossibleHere;
        } catch (RuntimeException | AssertionError thrown) {
            failure = thrown;
        }
        String reason = failure == null ? "" : "\nfailure: " + failure.getMessage();
        long millis = TimeUnit.NANOSECONDS.toMillis(elapsedNanos);
        throw new AssertionError(
                "no longer after " + millis / 1000.0 + " s: " + what + reason + "\n" + surroundings.situation(),
                failure);
    }

    private void pause(long version) {
        try {
            events.awaitChange(version, PAUSE_NANOS);
        } catch (InterruptedException interrupted) {
            throw Interruption.of(interrupted);
        }
    }

    private AssertionError late(String what, String time, @Nullable Throwable failure) {
        String last = failure == null ? "" : "\nlast failure: " + failure.getMessage();
        return new AssertionError("not within " + time + ": " + what + last + "\n" + surroundings.situation(), failure);
    }
}
