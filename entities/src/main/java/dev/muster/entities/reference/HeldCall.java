package dev.muster.entities.reference;

import dev.muster.entities.foundation.request.RequestDelivery;
import dev.muster.membership.marker.GuardedBy;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Holds the attempts of an idempotent ask that a handler has made, until this runs as one of the handler's side effects.
 * Later attempts start on a timer, which would otherwise send them although the handler or its write has failed. Thread
 * safe.
 */
final class HeldCall implements Runnable {
    private final Consumer<RequestDelivery> send;

    // Guarded by this.
    @GuardedBy("this")
    private boolean isReleased;

    @GuardedBy("this")
    private @Nullable RequestDelivery latestAttempt;

    HeldCall(Consumer<RequestDelivery> send) {
        this.send = send;
    }

    /** Returns false if the call has been released, so that the attempt must be sent now. */
    synchronized boolean tryHold(RequestDelivery attempt) {
        if (!isReleased) {
            latestAttempt = attempt;
        }
        return !isReleased;
    }

    @Override
    public void run() {
        RequestDelivery attempt;
        synchronized (this) {
            isReleased = true;
            attempt = latestAttempt;
            latestAttempt = null;
        }
        if (attempt != null) {
            send.accept(attempt);
        }
    }
}
