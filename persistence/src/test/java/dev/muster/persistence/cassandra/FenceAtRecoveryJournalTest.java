package dev.muster.persistence.cassandra;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import dev.muster.persistence.JournalContract;
import org.junit.jupiter.api.Tag;

/** Runs the journal contract with fencing at recovery only, instead of on every write. */
@Tag("slow")
@Tag("real-time")
class FenceAtRecoveryJournalTest extends JournalContract {
    @Override
    protected Config journal() {
        return ConfigFactory.parseString("muster.persistence.cassandra.stale-writes-found-at-recovery = [\"*\"]")
                .withFallback(TestCassandra.keyspaceOfSmallPartitions("late_found"));
    }
}
