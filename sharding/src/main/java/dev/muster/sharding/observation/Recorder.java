package dev.muster.sharding.observation;

/** Takes the times of steps. It is called by the threads that do them, so it must be quick. */
public interface Recorder {
    /** The size of what was never encoded. */
    int NO_SIZE = -1;

    /**
     * A step has ended.
     *
     * @param bytes of an ask's reply, of a request that is handled, or of what is written; or {@link #NO_SIZE}
     * @param weight for how many steps this one stands: 1, unless there are so many that only some are timed
     */
    void record(Step step, Step.Result result, long nanos, int bytes, int weight);
}
