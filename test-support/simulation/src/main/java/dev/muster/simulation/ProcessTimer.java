package dev.muster.simulation;

/** A timer of one run of a node, for once or again and again. */
final class ProcessTimer<M> extends ProcessTask<M> implements VirtualTimer {
    private final Runnable action;
    private final long periodNanos;
    private boolean isPending = true;

    /** With a period of 0 for once. */
    ProcessTimer(VirtualProcess<M> process, Runnable action, long periodNanos) {
        super(process);
        this.action = action;
        this.periodNanos = periodNanos;
    }

    @Override
    public void cancel() {
        isPending = false;
    }

    @Override
    public boolean isPending() {
        return isPending && !process.isDead();
    }

    @Override
    void fire() {
        if (isPending()) {
            process.handleOrEnqueue(this);
        }
    }

    @Override
    long contentHash() {
        return 2;
    }

    @Override
    void execute() {
        isPending = periodNanos > 0;
        action.run();
        if (isPending()) {
            process.schedule(periodNanos, this);
        }
    }
}
