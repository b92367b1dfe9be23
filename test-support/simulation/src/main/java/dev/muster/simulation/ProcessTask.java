package dev.muster.simulation;

/** An event that takes a node's attention: it waits while the node is paused or slow. */
abstract class ProcessTask<M> extends ScheduledEvent {
    final VirtualProcess<M> process;

    ProcessTask(VirtualProcess<M> process) {
        this.process = process;
    }

    /** What it stands for in the trace. */
    abstract long contentHash();

    /** The node handles it now. */
    abstract void execute();
}
