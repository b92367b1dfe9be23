package dev.muster.runtime.coordination;

import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;

/**
 * One uninterrupted period in which this node is the leader. Muster passes it to {@link Leadership.Subject#start}.
 * Thread safe.
 */
public final class Term {
    private final Lock lock;
    private final BooleanSupplier hasResigned;
    private final CompletableFuture<Optional<Throwable>> end = new CompletableFuture<>();

    Term(Lock lock, BooleanSupplier hasResigned) {
        this.lock = lock;
        this.hasResigned = hasResigned;
    }

    /**
     * Returns the fencing token, which is higher than that of every earlier term of the same election. Use it as
     * described in {@link Lock#token}.
     */
    public long token() {
        return lock.token();
    }

    /**
     * Returns whether the leader must stop its work. A term ends when the node loses its lease or begins to stop, when
     * no member has reached the store for ten seconds, when {@link #fail} is called, or when the {@link Leadership} is
     * closed. Once the result is true, it stays true. This is a local check that makes no network call.
     */
    public boolean isOver() {
        if (!lock.isHeld() || hasResigned.getAsBoolean()) {
            end.complete(Optional.empty());
        }
        return end.isDone();
    }

    /**
     * Ends the term because the leader's work has failed on one of its own threads. Muster logs the cause, closes the
     * subject and starts it again on another candidate, or on this node after a backoff. Has no effect if the term has
     * already ended.
     *
     * @param cause the failure; must not be null
     */
    public void fail(Throwable cause) {
        end.complete(Optional.of(Objects.requireNonNull(cause, "the cause must not be null")));
    }

    /** Blocks until the term ends, and returns the failure that ended it, if any. */
    Optional<Throwable> awaitEnd() {
        while (!isOver()) {
            Thread.interrupted(); // Clear the interrupt flag, which the subject may have left set.
            BlockingWaits.awaitDone(end, BlockingWaits.LEASE_CHECK_INTERVAL);
        }
        return end.join();
    }
}
