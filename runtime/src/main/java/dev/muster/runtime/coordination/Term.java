package dev.muster.runtime.coordination;

import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;

/** One period in which a node leads. Thread safe. */
public final class Term {
    private final Lock lock;
    private final BooleanSupplier hasResigned;
    private final CompletableFuture<Optional<Throwable>> end = new CompletableFuture<>();

    Term(Lock lock, BooleanSupplier hasResigned) {
        this.lock = lock;
        this.hasResigned = hasResigned;
    }

    /** The fencing token: higher than that of every earlier term of this name. See {@link Lock#token}. */
    public long token() {
        return lock.token();
    }

    /** Whether the leader must stop: its node has lost its lease or stops, or it has failed or resigned. Once true, it stays so. Needs no network. */
    public boolean isOver() {
        if (!lock.isHeld() || hasResigned.getAsBoolean()) {
            end.complete(Optional.empty());
        }
        return end.isDone();
    }

    /** Ends the term because the subject has failed on a thread of its own. It is closed, and started again here or elsewhere. */
    public void fail(Throwable cause) {
        end.complete(Optional.of(Objects.requireNonNull(cause, "the cause must not be null")));
    }

    /** Waits until it is over, and returns the failure that has ended it, if any. */
    Optional<Throwable> awaitEnd() {
        while (!isOver()) {
            Thread.interrupted(); // the subject may have left it set
            BlockingWaits.awaitDone(end, BlockingWaits.LEASE_CHECK_INTERVAL);
        }
        return end.join();
    }
}
