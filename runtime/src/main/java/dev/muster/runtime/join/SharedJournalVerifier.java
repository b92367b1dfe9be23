package dev.muster.runtime.join;

import dev.muster.persistence.StoreHealth;
import dev.muster.persistence.sqlite.ServedFile;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.jspecify.annotations.Nullable;

/**
 * How nodes tell the journal that they share from a copy of it, which has the same identity: one has left a mark in its own, and the other
 * looks for it. Only a file is copied that easily. Thread safe.
 *
 * @param file none if no entity writes events, or if they go to a server
 */
public record SharedJournalVerifier(@Nullable ServedFile file) {
    /** The mark that this node has left; empty if there is none. */
    String marker() {
        return file == null ? "" : file.mark();
    }

    /** Lets the node say what is wrong with its file, also before anything was written. */
    public void reportFaultsTo(StoreHealth health) {
        if (file != null) {
            health.watch(file::fault);
        }
    }

    /** What the file has, as a clause; none if there is no file. Never fails. */
    public CompletionStage<Optional<String>> describeContents() {
        if (file == null) {
            return CompletableFuture.completedFuture(Optional.empty());
        }
        return file.contents().handle((text, failure) -> Optional.of(text == null ? "cannot be read now" : text));
    }

    /** Looks for the mark of another node; never fails. */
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
