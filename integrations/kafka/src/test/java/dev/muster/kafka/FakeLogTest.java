package dev.muster.kafka;

import dev.muster.runtime.source.LogRecord;
import dev.muster.runtime.source.PartitionedLog;
import dev.muster.runtime.source.TestLog;
import java.time.Instant;
import java.util.List;

class FakeLogTest extends LogContract {
    @Override
    Fixture createFixture() {
        TestLog log = new TestLog(2);
        return new Fixture() {
            @Override
            public PartitionedLog log() {
                return log;
            }

            @Override
            public void append(int partition, Instant time, byte[] key, byte[] value, List<LogRecord.Header> headers) {
                log.append(partition, time, key, value, headers);
            }

            @Override
            public void appendHole(int partition) {
                log.appendHole(partition);
            }

            @Override
            public void trim(int partition, long offset) {
                log.trim(partition, offset);
            }

            @Override
            public void truncate(int partition, long offset) {
                log.truncate(partition, offset);
            }

            @Override
            public void recreate() {
                log.recreate();
            }

            @Override
            public void addPartition() {
                log.addPartitions(1);
            }

            @Override
            public void setAvailable(boolean isAvailable) {
                log.setAvailable(isAvailable);
            }
        };
    }
}
