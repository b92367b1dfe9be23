package dev.muster.sharding.observation;

/** Takes the times of steps. It is called by the threads that do them, so it must be quick. */
public interface StepRecorder {
    /** The size of what was never encoded. */
    int NO_SIZE = -1;

    /**
     * A step has ended.
     *
     * @param sizeBytes of an ask's reply, of a request that is handled, or of what is written; or {@link #NO_SIZE}
     * @param sampleWeight for how many steps this one stands: 1, unless there are so many that only some are timed
     */
    void record(EntityStep step, EntityStep.Result result, long durationNanos, int sizeBytes, int sampleWeight);
}
