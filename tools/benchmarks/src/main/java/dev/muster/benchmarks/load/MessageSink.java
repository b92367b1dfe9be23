package dev.muster.benchmarks.load;

/**
 * Receives reports of the messages that the entities of a process handle. All subjects use the same implementation.
 *
 * @param counters counts the arrivals per sender
 * @param arrivalListener is notified of each numbered message
 */
public record MessageSink(ArrivalCounters counters, ArrivalListener arrivalListener) {
    /** A listener for numbered messages. It is called concurrently from many threads. */
    @FunctionalInterface
    public interface ArrivalListener {
        /** Called when an entity handles a numbered message. */
        void onArrival(String entityId, long sender, long sequence, long sentNanos);
    }

    /** Returns a sink that counts arrivals and fails on any numbered message. */
    public static MessageSink countingOnly(ArrivalCounters counters) {
        return new MessageSink(counters, (entityId, sender, sequence, sentNanos) -> {
            throw new AssertionError(
                    "Unexpected numbered message for entity [" + entityId + "]; this benchmark sends none");
        });
    }
}
