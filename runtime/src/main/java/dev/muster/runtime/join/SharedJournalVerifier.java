package dev.muster.runtime.join;

import dev.muster.persistence.StoreHealth;
import dev.muster.persistence.sqlite.ServedFile;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.jspecify.annotations.Nullable;

/**
 * Verifies that two nodes use the same SQLite file, and not copies of it, which would have the same identity. One node
 * writes a marker to its journal, and the other looks for the marker in its own. Cassandra needs no such check, because
 * a keyspace is not as easily copied by accident. Thread safe.
 *
 * @param file the journal file; null if the node stores nothing or uses Cassandra
 */
public record SharedJournalVerifier(@Nullable ServedFile file) {
    /** Returns the marker that this node has written, or an empty string if it has no journal file. */
    String marker() {
        return file == null ? "" : file.mark();
    }

    /** Includes faults of the file in the store's health, so that they are reported even before the first write. */
    public void reportFaultsTo(StoreHealth health) {
        if (file != null) {
            health.watch(file::fault);
        }
    }

    /**
     * Returns a short summary of the file's contents for the startup log, or empty if there is no file. The stage never
     * fails.
     */
    public CompletionStage<Optional<String>> describeContents() {
        if (file == null) {
            return CompletableFuture.completedFuture(Optional.empty());
        }
        return file.contents().handle((text, failure) -> Optional.of(text == null ? "cannot be read now" : text));
    }

    /** Looks up another node's marker in this node's journal. The stage never fails. */
    CompletionStage<Hello.MarkerStatus> findMarker(String marker) {
        if (file == null || marker.isEmpty()) {
            return CompletableFuture.completedFuture(Hello.MarkerStatus.NONE);
        }
        return file.hasMark(marker).handle((isFound, failure) -> {
            if (failure != null) {
                return Hello.MarkerStatus.UNCLEAR;
            }
            return isFound ? Hello.MarkerStatus.FOUND : Hello.MarkerStatus.MISSING;
        });
    }
}
