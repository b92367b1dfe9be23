package dev.muster.simulation;

/** An event that a process must handle: a message or a timer. It is queued while the process is paused or slow. */
abstract class ProcessTask<M> extends ScheduledEvent {
    final VirtualProcess<M> process;

    ProcessTask(VirtualProcess<M> process) {
        this.process = process;
    }

    /**
     * Returns a hash of this message or timer. It is mixed into the hash of all events, which verifies that two runs
     * with the same seed are identical.
     */
    abstract long contentHash();

    /** Runs the process's handler for this task. */
    abstract void execute();
}
