package dev.muster.entities.behavior;

import org.jspecify.annotations.Nullable;

/** The right to start one attempt at a limited call before a deadline; see {@link CallLimits}. Thread safe. */
public interface CallPermit {

    /** Returns whether the call may start now. Call this immediately before the call, on its thread. */
    boolean tryUse();

    /** Runs a task soon after the permit has expired, whether or not it has been used. */
    void whenExpired(Runnable task);

    /** Reports the call once it has had time to reach its service, unless it ends earlier. */
    void onCallStarted();

    /** Reports the end of the call. A {@link dev.muster.sharding.RetryAfter} pauses the limit in the whole cluster. */
    void onCallEnded(@Nullable Throwable failure);

    /** Gives up a permit whose call has not started and never will. */
    void giveBack();
}
