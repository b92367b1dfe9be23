package dev.muster.persistence.store;

import dev.muster.persistence.reading.History;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/** What differs between the stores when a restore is detected and recorded. See {@link History}. */
public interface Restores {
    /** Returns whether the store shows that it is a backup, and {@link #markRecorded} has not been called on it. */
    CompletableFuture<Boolean> isUnrecorded();

    /** Returns the beginning of a new history after the present content. No node may be running. */
    CompletableFuture<History.Restore> describeRestore();

    /** Returns the names of the clusters whose records would outlast their members. */
    CompletableFuture<List<String>> listClusters();

    CompletableFuture<?> markRecorded();
}
