package dev.muster.benchmarks.load;

/**
 * Where the entities of a process report what they get; the same for all subjects.
 *
 * @param counters counts messages
 * @param arrivalListener looks at those that have numbers
 */
public record MessageSink(ArrivalCounters counters, ArrivalListener arrivalListener) {
    /** What numbered messages are reported to. Called by many threads. */
    @FunctionalInterface
    public interface ArrivalListener {
        /** A numbered message has reached the entity {@code entityId}. */
        void onArrival(String entityId, long sender, long sequence, long sentNanos);
    }

    /** Counts only. */
    public static MessageSink countingOnly(ArrivalCounters counters) {
        return new MessageSink(counters, (entityId, sender, sequence, sentNanos) -> {
            throw new AssertionError(
                    "Unexpected numbered message for entity [" + entityId + "]; this benchmark sends none");
        });
    }
}
