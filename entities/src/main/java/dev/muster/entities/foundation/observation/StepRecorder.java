package dev.muster.entities.foundation.observation;

/**
 * Receives the timings of entity steps, for example to update metrics. It is called on the threads that execute the
 * steps, so it must be fast.
 */
public interface StepRecorder {
    /** The size reported for a payload that was never encoded. */
    int NO_SIZE = -1;

    /**
     * Records a completed step.
     *
     * @param sizeBytes the encoded size of an ask's reply, a handled request or a write, or {@link #NO_SIZE}
     * @param sampleWeight the number of steps that this sample represents; 1 unless the load is so high that steps are
     *     sampled
     */
    void record(EntityStep step, EntityStep.Result result, long durationNanos, int sizeBytes, int sampleWeight);
}
