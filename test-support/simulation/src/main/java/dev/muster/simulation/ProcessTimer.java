package dev.muster.simulation;

/** A one-shot or periodic timer that belongs to a process. */
final class ProcessTimer<M> extends ProcessTask<M> implements VirtualTimer {
    private final Runnable action;
    private final long periodNanos;
    private boolean isPending = true;

    /** Creates a timer. A period of 0 makes it a one-shot timer. */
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
            process.scheduleTimerWithJitter(periodNanos, this);
        }
    }
}
