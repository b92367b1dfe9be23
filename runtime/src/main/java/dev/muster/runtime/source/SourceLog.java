package dev.muster.runtime.source;

import java.util.Objects;

/** A log and the place where a new source begins to read it, as returned by {@link PartitionedLog#from}. */
public record SourceLog(PartitionedLog log, Start start) {
    public SourceLog {
        Objects.requireNonNull(log, "the log must not be null");
        Objects.requireNonNull(start, "the start must not be null");
    }
}
