package dev.muster.entities.archive;

import dev.muster.entities.archive.IndexBlock.Addition;
import dev.muster.entities.archive.IndexBlock.Batch;
import dev.muster.entities.archive.IndexBlock.FirstFormat;
import dev.muster.entities.delivery.ArchiveHead;
import dev.muster.entities.delivery.ArchiveHead.SegmentRange;
import dev.muster.entities.delivery.ArchiveLookup;
import dev.muster.entities.delivery.DeliveryEntry.RepliesArchived;
import dev.muster.entities.delivery.KeyMarks;
import dev.muster.entities.delivery.ReplyRetention;
import dev.muster.entities.delivery.StoredReplies;
import dev.muster.entities.delivery.StoredReply;
import dev.muster.entities.foundation.memory.HeapWalk;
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
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.Executor;
import java.util.function.BiFunction;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;

/**
 * Keeps the replies and marks that no longer fit into an entity's {@link StoredReplies} until they expire. ADR 20 has the
 * reasons.
 *
 * <pre>
 * the entity's data ──► newest index block ──► earlier index blocks
 * (secrets, numbers)         └──► segments of replies ◄──┘
 * </pre>
 *
 * <p>The index has the mark of each key, and outlives the segments. A key that is in the index is refused once its reply has
 * expired or been erased.
 *
 * <p>When there are too many replies or marks, they are copied in the background, in three steps:
 *
 * <ol>
 *   <li>The segments and a new version of the newest block are saved. Nothing refers to them yet.
 *   <li>The entity's next write refers to that block, and evicts what was copied. This fenced write is the only commit, so a
 *       crash or a former owner can leave only blobs that nobody reads.
 *   <li>The blobs that are no longer referred to are deleted.
 * </ol>
 *
 * <p>The index is read for the first key that needs it, and then stays in memory. A new key thus costs no read, and an
 * archived reply costs one. The entity waits for these reads, so that its requests stay in order.
 *
 * <p>One operation is in progress at a time. Not thread safe: each step runs as part of the entity's activation.
 */
public final class ReplyArchive {

    private static final Logger LOG = OneLineLogger.of(ReplyArchive.class);

    /** Expired segments are deleted this often during one retention of replies. */
    private static final int DELETIONS_PER_RETENTION = 4;

    private static final int SEGMENTS_PER_READ = 16;

    private final StoredReplies replies;
    private final EntityName entity;
    private final ArchiveBlobs indexBlobs;
    private final ArchiveBlobs segmentBlobs;
    private final BlobNumbers numbers = new BlobNumbers();
    private final Platform platform;
    private final Executor activation;

    /** The head as of the last commit. */
    private @Nullable ArchiveHead committed;
    /** The head, including a change that is only proposed. */
    private @Nullable ArchiveHead head;
    /** The index that belongs to {@link #head}. Null until it has been read. */
    private @Nullable ArchiveIndex index;
    /** The blocks to delete when the proposed change has committed. */
    private List<Long> replacedBlocks = List.of();
    /** The segments of the last lookup, because a batch is usually redelivered in order. A damaged one is empty. */
    private Map<Long, Map<String, StoredReply>> segments = Map.of();

    private @Nullable Search lastSearch;
    private @Nullable Waiter waiter;
    private boolean isBusy;
    private boolean archivesMarksFirst;
    /** Whether this instance has deleted the blocks that earlier ones may have abandoned. */
    private boolean hasSweptIndex;
    /** Whether a block of the index is lost. The next instance looks for it again. */
    private boolean isIndexDamaged;
    /** Deletes the blobs after an erasure, and again when a save in progress has ended. Null before. */
    private @Nullable Runnable deletion;

    private record Search(String key, List<Batch> batches) {}

    private record Waiter(IdempotencyKey key, Runnable onReady, Consumer<Throwable> onFailure) {}

    /**
     * Opens the archive that the committed replies refer to, if any.
     *
     * @param activation runs a step as part of the entity's activation, unless the instance has stopped
     */
    public ReplyArchive(StoredReplies replies, EntityName entity, SystemStore store, Executor activation) {
        this.replies = replies;
        this.entity = entity;
        this.indexBlobs = ArchiveBlobs.ofIndex(store, entity);
        this.segmentBlobs = ArchiveBlobs.ofSegments(store, entity);
        this.platform = store.platform();
        this.activation = activation;
        this.committed = replies.head();
        this.head = committed;
        this.index = committed == null ? ArchiveIndex.EMPTY : null;
        numbers.advanceTo(committed == null ? 0 : BlobNumbers.millisOf(committed.number()));
    }

    /** Returns false once an erasure has replaced the entity's replies. */
    @SuppressWarnings("ReferenceEquality")
    public boolean belongsTo(@Nullable StoredReplies current) {
        return replies == current;
    }

    /** Passes on what the archive holds in memory. */
    public void addRootsTo(HeapWalk walk) {
        walk.addRoot(index);
        walk.addRoot(segments);
    }

    /** Returns whether a request can be decided and handled without {@link #prepare}. */
    public boolean isReady(IdempotencyKey key) {
        return replies.find(key) != null || (!replies.isBackedUp() && !isAwaitingMarks() && canLookUp(key));
    }

    /**
     * Makes keyed requests wait, until the next commit, while there are too many marks. An erased entity needs this, because
     * a further erasure would end the instance before a copy in the background could commit.
     */
    public void archiveMarksFirst() {
        archivesMarksFirst = true;
    }

    private boolean isAwaitingMarks() {
        return archivesMarksFirst && !isIndexDamaged && replies.proposal() == null && replies.needsArchiving();
    }

    /** An archive that has no usable marks lasts only as long as its replies. */
    private boolean hasExpired(ArchiveHead stored) {
        return (isIndexDamaged || stored.hasFirstFormat())
                ? BlobNumbers.millisOf(stored.number()) < replyCutoffMillis()
                : stored.latestUsedAtMillis() < markCutoffMillis();
    }

    private boolean canLookUp(IdempotencyKey key) {
        return key.isTimed()
                || (isIndexDamaged && !hasExpired(Objects.requireNonNull(committed)))
                || (index != null
                        && (findBatches(key).isEmpty() || segments.keySet().containsAll(findSegments(key))));
    }

    /** Reads or writes until a request {@linkplain #isReady is ready}. One callback runs, in a later step. */
    public void prepare(IdempotencyKey key, Runnable onReady, Consumer<Throwable> onFailure) {
        waiter = new Waiter(key, () -> activation.execute(onReady), onFailure);
        replies.removeExpired(platform.currentTimeMillis()); // That may leave nothing to wait for.
        advance();
    }

    /** Looks for a key that {@linkplain #isReady is ready}. If it has several replies, the newest one counts. */
    public ArchiveLookup find(IdempotencyKey key) {
        if (key.isTimed() || replies.find(key) != null) {
            return ArchiveLookup.NEW_KEY;
        }
        if (isIndexDamaged) {
            return ArchiveLookup.FORGOTTEN;
        }
        List<Batch> batches = findBatches(key);
        for (int position = batches.size() - 1; position >= 0; position--) {
            Batch batch = batches.get(position);
            StoredReply reply = segments.getOrDefault(batch.segment(), Map.of()).get(key.text());
            if (reply != null && reply.repliedAtMillis() >= replyCutoffMillis()) {
                return ArchiveLookup.of(reply);
            }
            long usedAtMillis = reply == null ? batch.usedAtMillis() : reply.repliedAtMillis();
            if (usedAtMillis >= markCutoffMillis() || key.firstTriedMillis() <= batch.firstTriedMillis()) {
                return ArchiveLookup.FORGOTTEN;
            }
        }
        return index().countKeys(hasReplies()) >= ReplyRetention.MAX_ARCHIVED_KEYS
                ? ArchiveLookup.FULL
                : ArchiveLookup.NEW_KEY;
    }

    private List<Batch> findBatches(IdempotencyKey key) {
        if (lastSearch == null || !lastSearch.key().equals(key.text())) {
            lastSearch = new Search(key.text(), index().find(KeyMarks.hashOf(key)));
        }
        return lastSearch.batches();
    }

    private List<Long> findSegments(IdempotencyKey key) {
        return findBatches(key).stream()
                .filter(hasReplies())
                .map(Batch::segment)
                .toList();
    }

    /** Returns a test of whether a batch has replies that have neither expired nor been erased. */
    private Predicate<Batch> hasReplies() {
        SegmentRange range = segmentsOf(head);
        long cutoffMillis = replyCutoffMillis();
        return batch -> range != null && batch.segment() >= range.first() && batch.usedAtMillis() >= cutoffMillis;
    }

    private static @Nullable SegmentRange segmentsOf(@Nullable ArchiveHead head) {
        return head == null ? null : head.segments();
    }

    /** Deletes what a committed write no longer refers to, and archives replies and marks if there are too many. */
    public void afterCommit() {
        archivesMarksFirst = false;
        ArchiveHead previous = committed;
        committed = replies.head();
        if (!Objects.equals(previous, committed)) {
            deleteUnusedSegments(segmentsOf(previous), segmentsOf(committed));
            if (committed == null) {
                indexBlobs.deleteBelow(nextNumber());
            } else if (previous == null || previous.number() != committed.number()) {
                deleteUnusedBlocks();
            }
        }
        advance();
    }

    private void deleteUnusedSegments(@Nullable SegmentRange before, @Nullable SegmentRange after) {
        if (after != null && (before == null || before.first() != after.first())) {
            segmentBlobs.deleteBelow(after.first());
        } else if (after == null && (before != null || committed == null)) {
            segmentBlobs.deleteBelow(nextNumber());
        }
    }

    /** Usually only the newest block has been replaced, which needs no deletion of a range. */
    private void deleteUnusedBlocks() {
        long sweptBelow = hasSweptIndex && replacedBlocks.size() == 1
                ? 0
                : index().numbers().get(0);
        if (sweptBelow != 0) {
            indexBlobs.deleteBelow(sweptBelow);
        }
        hasSweptIndex = true;
        replacedBlocks.stream().filter(number -> number >= sweptBelow).forEach(indexBlobs::delete);
    }

    /** Deletes the blocks that an erasure has replaced, if its tombstone has committed the proposed head. */
    public void afterErasure(@Nullable ArchiveHead stored) {
        if (stored != null
                && head != null
                && stored.number() == head.number()
                && (committed == null || committed.number() != stored.number())) {
            deleteUnusedBlocks();
        }
    }

    /**
     * Deletes the segments after the entity's erasure, which has already made them unreadable.
     *
     * @param withIndex whether the marks have gone too; otherwise the archive that follows this one uses them
     */
    public void discard(boolean withIndex) {
        long end = nextNumber();
        // The next archive may reuse the times that follow the committed head.
        long segmentsEnd = withIndex || committed == null ? end : committed.number() + 1;
        deletion = () -> {
            segmentBlobs.deleteBelow(segmentsEnd);
            if (withIndex) {
                indexBlobs.deleteBelow(end);
            }
        };
        deletion.run();
    }

    private void advance() {
        if (committed != null && mayChange()) {
            proposeExpiry(committed);
        }
        if (waiter != null && isReady(waiter.key())) {
            waiter.onReady().run();
            waiter = null;
        }
        boolean mustArchive = mayChange() && !isIndexDamaged && replies.needsArchiving();
        if (isBusy || (waiter == null && !mustArchive)) {
            return;
        }
        if (index == null) {
            readIndex(Objects.requireNonNull(committed));
        } else if (waiter != null && !canLookUp(waiter.key())) {
            readSegments(findSegments(waiter.key()));
        } else {
            archiveExcess();
        }
    }

    /** Without an index, only an expiry can have been proposed, and the removal of a damaged archive must not wait for it. */
    private boolean mayChange() {
        return !isBusy && (replies.proposal() == null || isIndexDamaged) && Objects.equals(replies.head(), committed);
    }

    private void proposeExpiry(ArchiveHead stored) {
        long maxAgeMillis = replies.retention().maxAge().toMillis();
        SegmentRange range = stored.segments();
        if (hasExpired(stored)) {
            proposeRemoval(stored.latestFirstTriedMillis() + 1);
        } else if (isIndexDamaged && replies.isBackedUp()) {
            // Timed keys need room, so the refusal of all others is stored in place of the archive.
            proposeRemoval(Math.max(
                    stored.latestFirstTriedMillis() + 1, BlobNumbers.millisOf(stored.number()) + maxAgeMillis));
        } else if (range != null && !stored.hasFirstFormat()) {
            long first = BlobNumbers.firstAt(replyCutoffMillis());
            if (first > range.last()) {
                propose(RepliesArchived.of(0, stored.withSegments(null), null));
            } else if (BlobNumbers.millisOf(range.first())
                    < replyCutoffMillis() - maxAgeMillis / DELETIONS_PER_RETENTION) {
                propose(RepliesArchived.of(
                        0, stored.withSegments(new SegmentRange(range.secret(), first, range.last())), null));
            }
        }
    }

    private void proposeRemoval(long lostBeforeMillis) {
        propose(RepliesArchived.of(lostBeforeMillis, null, null));
        isIndexDamaged = false;
        setIndex(ArchiveIndex.EMPTY);
    }

    private void propose(RepliesArchived change) {
        head = change.head();
        replies.propose(change);
    }

    private void readIndex(ArchiveHead stored) {
        if (stored.hasFirstFormat()) {
            convertIndex(stored);
            return;
        }
        UUID secret = stored.indexSecret();
        readAll(
                indexBlobs,
                List.of(stored.number()),
                secret,
                IndexBlock::decode,
                newest -> readAll(indexBlobs, newest.get(0).earlierBlocks(), secret, IndexBlock::decode, earlier -> {
                    List<IndexBlock> all = new ArrayList<>();
                    earlier.forEach(loaded -> all.add(loaded.block()));
                    all.add(newest.get(0).block());
                    setIndex(new ArchiveIndex(all));
                }));
    }

    /** Builds an index for the segments that bd94942b2 has written, which stay as they are. */
    private void convertIndex(ArchiveHead stored) {
        UUID secret = stored.indexSecret();
        BiFunction<Long, byte[], FirstFormat> decoder = (number, bytes) -> FirstFormat.decode(bytes);
        readAll(
                segmentBlobs,
                List.of(stored.number()),
                secret,
                decoder,
                newest -> readAll(segmentBlobs, newest.get(0).earlierBlocks(), secret, decoder, earlier -> {
                    List<Long> all = new ArrayList<>();
                    earlier.forEach(block -> all.addAll(block.segments()));
                    all.addAll(newest.get(0).segments());
                    indexSegments(stored, all, new ArrayList<>());
                }));
    }

    private void indexSegments(ArchiveHead stored, List<Long> all, List<Addition> done) {
        if (done.size() == all.size()) {
            save(ArchiveIndex.EMPTY, done, platform.newSecret(), stored.segments(), Map.of(), null, 0);
            return;
        }
        readAll(
                segmentBlobs,
                all.subList(done.size(), Math.min(all.size(), done.size() + SEGMENTS_PER_READ)),
                stored.indexSecret(),
                (number, bytes) -> Addition.of(number, Segments.decode(bytes).values()),
                read -> {
                    done.addAll(read);
                    indexSegments(stored, all, done);
                });
    }

    /** Reads blobs that the index needs. Without one, the archive could have any key, so all are refused for a time. */
    private <T> void readAll(
            ArchiveBlobs blobs,
            List<Long> wanted,
            UUID secret,
            BiFunction<Long, byte[], T> decoder,
            Consumer<List<T>> next) {
        run(() -> blobs.load(wanted), loaded -> {
            try {
                next.accept(wanted.stream()
                        .map(number -> decoder.apply(number, loaded.decrypt(number, new ArchiveCipher(secret))))
                        .toList());
            } catch (DamagedArchiveException damaged) {
                logDamage(damaged, "Every key of the application that it does not have in memory fails");
                isIndexDamaged = true;
            }
        });
    }

    private void readSegments(List<Long> wanted) {
        ArchiveCipher cipher =
                new ArchiveCipher(Objects.requireNonNull(segmentsOf(head)).secret());
        run(() -> segmentBlobs.load(wanted), loaded -> {
            Map<Long, Map<String, StoredReply>> read = new HashMap<>();
            for (long number : wanted) {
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
                        + " restored or have expired",
                entity.type(),
                entity.id(),
                damaged.getMessage(),
                consequence);
    }

    private void archiveExcess() {
        List<Addition> added = new ArrayList<>();
        KeyMarks marks = replies.marks();
        marks.groups().forEach(group -> added.add(Addition.of(group)));
        List<StoredReply> oldest =
                replies.hasTooManyReplies() ? replies.oldestUnarchived(IndexBlock.MAX_KEYS) : List.of();
        oldest.forEach(reply -> numbers.advanceTo(reply.repliedAtMillis()));
        Map<Long, byte[]> encrypted = new LinkedHashMap<>();
        SegmentRange range = segmentsOf(head);
        for (List<StoredReply> segment : Segments.pack(oldest)) {
            long number = nextNumber();
            range = range == null
                    ? new SegmentRange(platform.newSecret(), number, number)
                    : new SegmentRange(range.secret(), range.first(), number);
            encrypted.put(number, new ArchiveCipher(range.secret()).encrypt(number, Segments.encode(segment)));
            added.add(Addition.of(number, segment));
        }
        save(
                index(),
                added,
                head == null ? platform.newSecret() : head.indexSecret(),
                range,
                encrypted,
                oldest.isEmpty() ? null : oldest.get(oldest.size() - 1),
                marks.last());
    }

    /** Saves new segments and the blocks that change with them, and then proposes the new head. */
    private void save(
            ArchiveIndex before,
            List<Addition> added,
            UUID indexSecret,
            @Nullable SegmentRange range,
            Map<Long, byte[]> newSegments,
            @Nullable StoredReply lastReply,
            long lastMark) {
        ArchiveIndex grown = before.plus(added, replies.retention().markAge(), this::nextNumber);
        ArchiveIndex obsolete = grown.findObsolete(markCutoffMillis(), hasReplies());
        ArchiveIndex next = grown.without(obsolete);
        Batch latest = next.latest();
        long newest = next.numbers().get(next.blocks().size() - 1);
        RepliesArchived change = RepliesArchived.of(
                        obsolete.latest().firstTriedMillis() + 1,
                        new ArchiveHead(indexSecret, newest, latest.firstTriedMillis(), latest.usedAtMillis(), range),
                        lastReply)
                .withLastMark(lastMark);
        ArchiveCipher cipher = new ArchiveCipher(indexSecret);
        run(
                () -> {
                    List<CompletableFuture<?>> saves = new ArrayList<>();
                    newSegments.forEach((number, blob) -> saves.add(segmentBlobs.save(number, blob)));
                    for (IndexBlock block : next.without(before).blocks()) {
                        saves.add(indexBlobs.save(block.number(), cipher.encrypt(block.number(), next.encode(block))));
                    }
                    return CompletableFuture.allOf(saves.toArray(CompletableFuture<?>[]::new));
                },
                saved -> {
                    replacedBlocks = before.without(next).numbers();
                    setIndex(next);
                    propose(change);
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
                    if (deletion != null) {
                        deletion.run();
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

    private long nextNumber() {
        return numbers.next(platform.currentTimeMillis(), platform.random());
    }

    private long markCutoffMillis() {
        return platform.earliestMillis() - replies.retention().markAge().toMillis();
    }

    private long replyCutoffMillis() {
        return platform.earliestMillis() - replies.retention().maxAge().toMillis();
    }
}
