package dev.muster.persistence.cassandra;

import com.typesafe.config.Config;
import dev.muster.persistence.JournalContract;
import org.junit.jupiter.api.Tag;

/** The journal on tables of version 2, which have not been upgraded. */
@Tag("slow")
@Tag("real-time")
class PreviousVersionJournalTest extends JournalContract {
    @Override
    protected Config journal() {
        return TestCassandra.keyspaceOfPreviousVersion("previous");
    }
}
