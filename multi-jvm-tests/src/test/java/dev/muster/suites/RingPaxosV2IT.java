package dev.muster.suites;

import dev.muster.cassandra.CassandraRing;
import dev.muster.cassandra.CommitLogSync;
import dev.muster.cassandra.PaxosVariant;

/**
 * Runs {@link RingFaults} with the recommended settings: Paxos v2 and a commit log that is synced before each
 * acknowledgment.
 */
class RingPaxosV2IT extends RingFaults {
    @Override
    CassandraRing.Options options() {
        return CassandraRing.Options.of(3).withPaxos(PaxosVariant.V2).withCommitLog(CommitLogSync.BATCH);
    }
}
