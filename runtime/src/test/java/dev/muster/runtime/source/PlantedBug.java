package dev.muster.runtime.source;

/** Makes the source of a log store each position before the messages. */
public record PlantedBug(PartitionedLog log) implements SourcePartition.StoresPositionFirst {
    @Override
    public LogReader open(String cluster, String source) {
        return log.open(cluster, source);
    }
}
