package dev.muster.cassandra;

/** When a server syncs its commit log to disk: Cassandra's {@code commitlog_sync}. */
public enum CommitLogSync {
    /** Every ten seconds, which is Cassandra's default. A killed server can lose writes that it acknowledged. */
    PERIODIC,
    /** Before each write is acknowledged. */
    BATCH,
    /** Before each write is acknowledged, with one sync for all writes that arrive within 15 ms. */
    GROUP;

    String toYaml() {
        return switch (this) {
            case PERIODIC -> "commitlog_sync: periodic\ncommitlog_sync_period: 10000ms";
            case BATCH -> "commitlog_sync: batch";
            case GROUP -> "commitlog_sync: group\ncommitlog_sync_group_window: 15ms";
        };
    }
}
