package dev.muster.runtime.source;

/** Describes a log that a source can read, such as a Kafka topic. It holds no connection itself. */
@FunctionalInterface
public interface PartitionedLog {
    /**
     * Opens the log for one source on one node, which closes the reader when it stops. This is called while the node
     * starts, so it must neither block nor fail because the log is unreachable.
     *
     * @param cluster the name of the cluster
     * @param source the name of the source
     */
    LogReader open(String cluster, String source);

    /**
     * Chooses where a new source begins. The start is resolved once, when the source first reaches the log. Partitions
     * that are added later are read from their beginning.
     */
    default SourceLog from(Start start) {
        return new SourceLog(this, start);
    }
}
