package dev.muster.entities.journal;

import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.stream.Stream;
import org.apache.pekko.persistence.SelectedSnapshot;
import org.apache.pekko.persistence.SnapshotMetadata;

/**
 * Takes the place of the second snapshot in the result of {@link JournalSession#loadSnapshots} if only the first could
 * be loaded. The failure is passed on as a value, because only the recovery can decide whether it needs that snapshot.
 * It is never stored, and the sequence number in its metadata has no meaning.
 */
public record UnloadableSnapshot(Throwable cause) {
    /** Combines two loads. Fails if the first fails, or if the second fails and the first has found nothing. */
    public static CompletableFuture<List<SelectedSnapshot>> combine(
            CompletableFuture<Optional<SelectedSnapshot>> first,
            CompletableFuture<Optional<SelectedSnapshot>> second,
            String secondId) {
        return first.thenCompose(found -> second.exceptionallyCompose(failure -> found.isEmpty()
                        ? CompletableFuture.failedFuture(failure)
                        : CompletableFuture.completedFuture(Optional.of(placeholder(secondId, failure))))
                .thenApply(
                        other -> Stream.concat(found.stream(), other.stream()).toList()));
    }

    private static SelectedSnapshot placeholder(String snapshotId, Throwable failure) {
        Throwable cause = failure.getCause();
        return SelectedSnapshot.create(
                new SnapshotMetadata(snapshotId, 0, 0),
                new UnloadableSnapshot(failure instanceof CompletionException && cause != null ? cause : failure));
    }
}
