package dev.muster.testkit;

import dev.muster.testkit.stall.Stall;
import java.util.Locale;
import java.util.Optional;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.extension.InvocationInterceptor.Invocation;
import org.opentest4j.TestAbortedException;

/**
 * Discards the result of a run during which the host stalled: a failure may be the host's, and a success may be luck.
 */
final class StallGuard {
    /** How a disturbed run is reported to JUnit. */
    enum Policy {
        /** The test counts as skipped. */
        ABORT,
        /** The test fails, so the build's rerun limit also limits how often it may be disturbed. */
        FAIL
    }

    private StallGuard() {}

    /**
     * Runs {@code work} and then checks for a stall. If there was one, throws what {@code policy} demands, whatever the
     * outcome of the work. Work that aborted itself, for example because the host lacks a capability, stays aborted.
     */
    static <T> T guard(Invocation<T> work, Supplier<Optional<Stall>> stallSupplier, Policy policy) throws Throwable {
        T result;
        try {
            result = work.proceed();
        } catch (TestAbortedException aborted) {
            throw aborted;
        } catch (Throwable failure) {
            throw stallSupplier
                    .get()
                    .map(stall -> stallException(stall, failure, policy))
                    .orElse(failure);
        }
        Optional<Stall> stall = stallSupplier.get();
        if (stall.isPresent()) {
            throw stallException(stall.orElseThrow(), null, policy);
        }
        return result;
    }

    private static Throwable stallException(Stall stall, @Nullable Throwable failure, Policy policy) {
        String message = String.format(
                Locale.ROOT,
                "host stalled %.1f s (%s), so that %s",
                stall.length().toMillis() / 1e3,
                stall.source(),
                failure == null
                        ? "its success is inconclusive"
                        : "this failure is inconclusive: " + failure.getMessage());
        return policy == Policy.FAIL
                ? new AssertionError(message, failure)
                : new TestAbortedException(message, failure);
    }
}
