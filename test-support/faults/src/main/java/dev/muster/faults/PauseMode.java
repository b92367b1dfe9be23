package dev.muster.faults;

/** How much of a node stops during a pause. */
public enum PauseMode {
    /**
     * The node is frozen, as by SIGSTOP. When it resumes, it handles the pending messages in order of arrival and then
     * the overdue timers.
     */
    STOP,
    /**
     * The node's timers keep firing, but its outgoing and incoming messages are queued. When it resumes, both queues
     * are released in order.
     */
    BLOCK
}
