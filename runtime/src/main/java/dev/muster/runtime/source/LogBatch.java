package dev.muster.runtime.source;

import java.util.List;

/**
 * The result of {@link LogReader#read}.
 *
 * @param records in the order of the log; their offsets may have holes
 * @param nextPosition where the next read begins, which may be past holes after the last record
 * @param lag the number of offsets from {@code nextPosition} to the end of the partition
 */
public record LogBatch(List<LogRecord> records, String nextPosition, long lag) {
    public LogBatch {
        records = List.copyOf(records);
    }
}
