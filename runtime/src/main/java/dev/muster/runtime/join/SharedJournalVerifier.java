package dev.muster.runtime.join;

import dev.muster.persistence.provider.ServedStore;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/**
 * Verifies that two nodes use the same store, and not copies of it, which would have the same identity. One node writes
 * a marker to its store, and the other looks for the marker in its own. Thread safe.
 *
 * @param store this node's store
 * @param remedy what an operator should do if the stores differ
 */
public record SharedJournalVerifier(ServedStore store, String remedy) {
    /** Returns the marker that this node has written, or an empty string if it has none. */
    String marker() {
        return store.marker();
    }

    /** Looks up another node's marker in this node's store. The stage never fails. */
    CompletionStage<Hello.MarkerStatus> findMarker(String marker) {
        if (marker().isEmpty() || marker.isEmpty()) {
            return CompletableFuture.completedFuture(Hello.MarkerStatus.NONE);
        }
        return store.hasMarker(marker).handle((isFound, failure) -> {
            if (failure != null) {
                return Hello.MarkerStatus.UNCLEAR;
            }
            return isFound ? Hello.MarkerStatus.FOUND : Hello.MarkerStatus.MISSING;
        });
    }
}
