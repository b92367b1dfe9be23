package dev.muster.simulation;

/** A timer that a simulated node has scheduled. It is canceled when the node crashes or restarts. */
public interface VirtualTimer {
    /** Prevents the timer from firing again. Has no effect on a one-shot timer that has already fired. */
    void cancel();

    /** Returns whether the timer can still fire. */
    boolean isPending();
}
