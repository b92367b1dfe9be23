package dev.muster.entities.archive;

import dev.muster.entities.delivery.ArchiveHead;
import dev.muster.entities.delivery.ArchiveLookup;
import dev.muster.entities.delivery.DeliveryEntry.RepliesArchived;
import dev.muster.entities.delivery.ReplyRetention;
import dev.muster.entities.delivery.StoredReplies;
import dev.muster.entities.delivery.StoredReply;
import dev.muster.entities.foundation.request.EntityName;
import dev.muster.entities.foundation.request.IdempotencyKey;
import dev.muster.entities.foundation.threads.Platform;
import dev.muster.entities.journal.SystemStore;
import dev.muster.membership.log.OneLineLogger;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;

/**
 * Keeps the replies that no longer fit into an entity's {@link StoredReplies} until they expire. ADR 20 has the reasons.
 *
 * <pre>
 * the entity's data ──► newest index block ──► earlier index blocks
 *   (secret, number)          └──► segments of replies ◄──┘
 * </pre>
 *
 * <p>When there are too many replies, they are copied in the background, in three steps:
 *
 * <ol>
 *   <li>The segments and a new version of the newest block are saved. Nothing refers to them yet.
 *   <li>The entity's next write refers to that block, and evicts the replies. This fenced write is the only commit, so a
 *       crash or a former owner can leave only blobs that nobody reads.
 *   <li>The blobs that are no longer referred to are deleted.
 * </ol>
 *
 * <p>The index is read for the first key that needs it, and then stays in memory. A new key thus costs no read, and an
 * archived one costs one. The entity waits for these reads, so that its requests stay in order.
 *
 * <p>One operation is in progress at a time. Not thread safe: each step runs as part of the entity's activation.
 */
public final class ReplyArchive {
    private static final Logger LOG = OneLineLogger.of(ReplyArchive.class);

    private final StoredReplies replies;
    private final EntityName entity;
    private final ArchiveBlobs blobs;
    private final Platform platform;
    private final Executor activation;
    private ArchiveCipher cipher;

    /** Null until it has been read. It includes a change that is only proposed. */
    private @Nullable ArchiveIndex index;

    /** The head as of the last commit. */
    private @Nullable ArchiveHead committed;

    /** The blobs below this number have been deleted. */
    private long firstNumber;

    /** The segments of the last lookup, because a batch is usually redelivered in order. A damaged one is empty. */
    private Map<Long, Map<String, StoredReply>> segments = Map.of();

    private @Nullable Search lastSearch;
    private @Nullable Waiter waiter;
    private boolean isBusy;

    /** Whether a block of the index is lost. The next instance looks for it again. */
    private boolean isIndexDamaged;

    private boolean isDiscarded;

    private record Search(String key, List<Long> segments) {}

    private record Waiter(IdempotencyKey key, Runnable onReady, Consumer<Throwable> onFailure) {}

    /**
     * Opens the archive that the committed replies refer to, if any.
     *
     * @param activation runs a step as part of the entity's activation, unless the instance has stopped
     */
    public ReplyArchive(StoredReplies replies, EntityName entity, SystemStore store, Executor activation) {
        this.replies = replies;
        this.entity = entity;
        this.blobs = new ArchiveBlobs(store, entity.type(), entity.id());
        this.platform = store.platform();
        this.activation = activation;
        this.committed = replies.head();
        this.cipher = new ArchiveCipher(committed == null ? platform.newSecret() : committed.secret());
        this.index = committed == null ? ArchiveIndex.EMPTY : null;
        blobs.advanceTo(committed == null ? 0 : BlobNumbers.millisOf(committed.number()));
    }

    /** Returns false once an erasure has replaced the entity's replies. */
    @SuppressWarnings("ReferenceEquality")
    public boolean belongsTo(@Nullable StoredReplies current) {
        return replies == current;
    }

    /** Returns whether a request can be decided and handled without {@link #prepare}. */
    public boolean isReady(IdempotencyKey key) {
        return replies.find(key) != null || (!replies.isBackedUp() && canLookUp(key));
    }

    private boolean hasExpired(ArchiveHead head) {
        return BlobNumbers.millisOf(head.number()) < cutoffMillis();
    }

    private boolean canLookUp(IdempotencyKey key) {
        return key.isMarked()
                || (isIndexDamaged && !hasExpired(Objects.requireNonNull(committed)))
                || (index != null && segments.keySet().containsAll(findSegments(key)));
    }

    /** Reads or writes until a request {@linkplain #isReady is ready}. One callback runs, in a later step. */
    public void prepare(IdempotencyKey key, Runnable onReady, Consumer<Throwable> onFailure) {
        waiter = new Waiter(key, () -> activation.execute(onReady), onFailure);
        replies.removeExpired(platform.currentTimeMillis()); // That may leave nothing to wait for.
        advance();
    }

    /** Looks for a key that {@linkplain #isReady is ready}. */
    public ArchiveLookup find(IdempotencyKey key) {
        if (key.isMarked() || replies.find(key) != null) {
            return ArchiveLookup.NEW_KEY;
        }
        if (isIndexDamaged) {
            return ArchiveLookup.FORGOTTEN;
        }
        long cutoffMillis = cutoffMillis();
        ArchiveLookup result = ArchiveLookup.NEW_KEY;
        StoredReply latest = null;
        for (long number : findSegments(key)) {
            Map<String, StoredReply> segment = Objects.requireNonNull(segments.get(number));
            StoredReply reply = segment.get(key.text());
            if (reply != null && reply.repliedAtMillis() >= cutoffMillis) {
                latest = reply; // A start mark may have been archived before the reply that replaces it.
                continue;
            }
            boolean isLateRetry =
                    reply != null && key.firstTriedMillis() <= reply.key().firstTriedMillis();
            result = isLateRetry || segment.isEmpty() ? ArchiveLookup.FORGOTTEN : result;
        }
        if (latest != null) {
            return ArchiveLookup.of(latest);
        }
        return !result.mayHaveRun() && index().countKeysSince(cutoffMillis) >= ReplyRetention.MAX_ARCHIVED_KEYS
                ? ArchiveLookup.FULL
                : result;
    }

    private List<Long> findSegments(IdempotencyKey key) {
        if (lastSearch == null || !lastSearch.key().equals(key.text())) {
            lastSearch = new Search(key.text(), index().findSegments(cipher.hash(key)));
        }
        return lastSearch.segments();
    }

    /** Deletes what a committed write no longer refers to, and archives replies if there are too many. */
    public void afterCommit() {
        ArchiveHead previous = committed;
        committed = replies.head();
        if (!Objects.equals(previous, committed)) {
            long needed = committed == null
                    ? blobs.nextNumber()
                    : index().blocks().get(0).firstNumber();
            if (needed > firstNumber) {
                firstNumber = needed;
                blobs.deleteBelow(needed);
            }
            if (previous != null && previous.number() >= needed && !index().hasBlock(previous.number())) {
                blobs.delete(previous.number());
            }
        }
        advance();
    }

    /** Deletes all blobs after the entity's erasure, which has already made them unreadable. */
    public void discard() {
        isDiscarded = true;
        blobs.deleteBelow(blobs.nextNumber());
    }

    private void advance() {
        boolean mayChange = !isBusy && replies.proposal() == null && Objects.equals(replies.head(), committed);
        if (mayChange && committed != null && hasExpired(committed)) {
            proposeRemoval(committed.latestFirstTriedMillis() + 1);
            mayChange = false;
        } else if (mayChange && committed != null && isIndexDamaged && replies.isBackedUp()) {
            // Marked keys need room, so the refusal of all others is stored in place of the archive.
            proposeRemoval(Math.max(
                    committed.latestFirstTriedMillis() + 1,
                    BlobNumbers.millisOf(committed.number())
                            + replies.retention().maxAge().toMillis()));
            mayChange = false;
        }
        if (waiter != null && isReady(waiter.key())) {
            waiter.onReady().run();
            waiter = null;
        }
        boolean mustArchive = mayChange && !isIndexDamaged && replies.needsArchiving();
        if (isBusy || (waiter == null && !mustArchive)) {
            return;
        }
        if (index == null) {
            readIndex(Objects.requireNonNull(committed));
        } else if (waiter != null && !canLookUp(waiter.key())) {
            readSegments(findSegments(waiter.key()));
        } else {
            archiveOldestReplies();
        }
    }

    private void proposeRemoval(long lostBeforeMillis) {
        replies.propose(RepliesArchived.of(lostBeforeMillis, null, null));
        isIndexDamaged = false;
        cipher = new ArchiveCipher(platform.newSecret());
        setIndex(ArchiveIndex.EMPTY);
    }

    private void readIndex(ArchiveHead head) {
        readBlocks(
                List.of(head.number()),
                newest -> readBlocks(newest.get(0).earlierBlocks(), earlier -> {
                    List<IndexBlock> all = new ArrayList<>();
                    earlier.forEach(stored -> all.add(stored.block()));
                    all.add(newest.get(0).block());
                    setIndex(new ArchiveIndex(all));
                }));
    }

    /** Without its index, the archive could have any key. All are then refused until it would have expired. */
    private void readBlocks(List<Long> numbers, Consumer<List<IndexBlock.Stored>> next) {
        run(() -> blobs.load(numbers), loaded -> {
            try {
                next.accept(numbers.stream()
                        .map(number -> IndexBlock.decode(number, loaded.decrypt(number, cipher)))
                        .toList());
            } catch (DamagedArchiveException damaged) {
                logDamage(damaged, "Every unmarked key that it does not have in memory fails");
                isIndexDamaged = true;
            }
        });
    }

    private void readSegments(List<Long> numbers) {
        run(() -> blobs.load(numbers), loaded -> {
            Map<Long, Map<String, StoredReply>> read = new HashMap<>();
            for (long number : numbers) {
                try {
                    read.put(number, Segments.decode(loaded.decrypt(number, cipher)));
                } catch (DamagedArchiveException damaged) {
                    logDamage(damaged, "Their keys fail");
                    read.put(number, Map.of());
                }
            }
            segments = read;
        });
    }

    private void logDamage(DamagedArchiveException damaged, String consequence) {
        LOG.error(
                "The snapshot store has lost archived replies of {} [{}]: {}. {} with RequestForgotten until they are"
                        + " restored or older than muster.once.remember",
                entity.type(),
                entity.id(),
                damaged.getMessage(),
                consequence);
    }

    private void archiveOldestReplies() {
        List<StoredReply> oldest = replies.oldestUnarchived(IndexBlock.MAX_KEYS);
        oldest.forEach(reply -> blobs.advanceTo(reply.repliedAtMillis()));
        Map<Long, byte[]> encrypted = new LinkedHashMap<>();
        List<IndexBlock.SegmentKeys> added = new ArrayList<>();
        for (List<StoredReply> segment : Segments.pack(oldest)) {
            long number = blobs.nextNumber();
            encrypted.put(number, cipher.encrypt(number, Segments.encode(segment)));
            added.add(new IndexBlock.SegmentKeys(
                    number,
                    segment.stream().map(reply -> cipher.hash(reply.key())).toList(),
                    segment.stream()
                            .mapToLong(reply -> reply.key().firstTriedMillis())
                            .max()
                            .orElseThrow(),
                    segment.stream()
                            .mapToLong(StoredReply::repliedAtMillis)
                            .max()
                            .orElseThrow()));
        }
        ArchiveIndex expired = index().expiredAt(cutoffMillis());
        long number = blobs.nextNumber();
        ArchiveIndex next =
                index().without(expired).plus(number, added, replies.retention().maxAge());
        encrypted.put(number, cipher.encrypt(number, next.encodeNewest()));
        RepliesArchived change = RepliesArchived.of(
                Math.max(0, expired.latestFirstTriedMillis() + 1),
                new ArchiveHead(cipher.secret(), number, next.latestFirstTriedMillis()),
                oldest.get(oldest.size() - 1));
        run(
                () -> CompletableFuture.allOf(encrypted.entrySet().stream()
                        .map(blob -> blobs.save(blob.getKey(), blob.getValue()))
                        .toArray(CompletableFuture<?>[]::new)),
                saved -> {
                    setIndex(next);
                    replies.propose(change);
                });
    }

    /** After a failure that no request is waiting for, the next commit tries again. */
    @SuppressWarnings("FutureReturnValueIgnored") // The step carries the outcome.
    private <T> void run(Supplier<CompletableFuture<T>> operation, Consumer<T> onSuccess) {
        isBusy = true;
        CompletableFuture.completedFuture(true)
                .thenCompose(start -> operation.get())
                .whenComplete((result, failure) -> activation.execute(() -> {
                    isBusy = false;
                    if (isDiscarded) {
                        discard();
                    } else if (failure == null) {
                        onSuccess.accept(result);
                        advance();
                    } else {
                        onFailure(failure);
                    }
                }));
    }

    private void onFailure(Throwable failure) {
        Throwable cause =
                failure instanceof CompletionException && failure.getCause() != null ? failure.getCause() : failure;
        LOG.debug("Failed to archive the replies of {} [{}]: [{}]", entity.type(), entity.id(), cause.toString());
        if (waiter != null) {
            waiter.onFailure().accept(cause);
            waiter = null;
        }
    }

    private void setIndex(ArchiveIndex next) {
        index = next;
        lastSearch = null;
    }

    private ArchiveIndex index() {
        return Objects.requireNonNull(index, "the index has not been read");
    }

    private long cutoffMillis() {
        return platform.earliestMillis() - replies.retention().maxAge().toMillis();
    }
}
