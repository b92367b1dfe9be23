package dev.muster.entities.archive;

import dev.muster.entities.foundation.request.EntityName;
import dev.muster.entities.journal.SystemStore;
import dev.muster.membership.log.OneLineLogger;
import dev.muster.membership.store.Snapshot;
import dev.muster.membership.store.SnapshotRange;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.slf4j.Logger;

/**
 * The segments or the index blocks of one entity's archive. They are snapshots under the id {@code Type#keys|id} or
 * {@code Type#marks|id}, which no entity can have, so every store can hold them without a table of their own.
 *
 * <p>Snapshots are not fenced. A blob is therefore never replaced, and its number is one that no other owner uses.
 * Numbers ascend, so expired and abandoned blobs are deleted as one range. Thread safe.
 */
final class ArchiveBlobs {
    private static final Logger LOG = OneLineLogger.of(ArchiveBlobs.class);

    private final SystemStore store;
    private final String snapshotId;

    /** The blobs that a read has found. */
    record Loaded(Map<Long, byte[]> encrypted) {
        byte[] decrypt(long number, ArchiveCipher cipher) {
            byte[] blob = encrypted.get(number);
            if (blob == null) {
                throw new DamagedArchiveException("the blob " + number + " is missing");
            }
            return cipher.decrypt(number, blob);
        }
    }

    private ArchiveBlobs(SystemStore store, String snapshotId) {
        this.store = store;
        this.snapshotId = snapshotId;
    }

    static ArchiveBlobs ofSegments(SystemStore store, EntityName entity) {
        return new ArchiveBlobs(store, entity.type() + "#keys|" + entity.id());
    }

    static ArchiveBlobs ofIndex(SystemStore store, EntityName entity) {
        return new ArchiveBlobs(store, entity.type() + "#marks|" + entity.id());
    }

    CompletableFuture<?> save(long number, byte[] encrypted) {
        return store.saveSnapshot(new Snapshot(snapshotId, number, BlobNumbers.millisOf(number), encrypted, null));
    }

    CompletableFuture<Loaded> load(List<Long> numbers) {
        List<CompletableFuture<Optional<Snapshot>>> reads = new ArrayList<>();
        numbers.forEach(number -> reads.add(store.loadSnapshot(snapshotId, range(number, number))));
        return CompletableFuture.allOf(reads.toArray(CompletableFuture<?>[]::new))
                .thenApply(done -> {
                    Map<Long, byte[]> found = new HashMap<>();
                    for (CompletableFuture<Optional<Snapshot>> read : reads) {
                        read.join().ifPresent(snapshot -> {
                            if (snapshot.state() instanceof byte[] blob) {
                                found.put(snapshot.sequenceNr(), blob);
                            }
                        });
                    }
                    return new Loaded(found);
                });
    }

    void delete(long number) {
        delete(range(number, number));
    }

    /** The range starts at 1, because Cassandra could take one that starts at 0 for a permanent erasure. */
    void deleteBelow(long number) {
        delete(range(1, number - 1));
    }

    /** Nothing depends on a deletion, and a later one covers what it has left. */
    @SuppressWarnings("FutureReturnValueIgnored")
    private void delete(SnapshotRange range) {
        store.deleteSnapshots(snapshotId, range).whenComplete((deleted, failure) -> {
            if (failure != null) {
                LOG.debug("Failed to delete old replies from [{}]: [{}]", snapshotId, failure.toString());
            }
        });
    }

    private static SnapshotRange range(long first, long last) {
        return new SnapshotRange(first, last, 0, Long.MAX_VALUE);
    }
}
