package dev.muster.membership.threads;

/** A task that waits for its delay to pass. */
public interface ScheduledTask {
    /** Drops the task, unless it is already due. */
    void cancel();
}
