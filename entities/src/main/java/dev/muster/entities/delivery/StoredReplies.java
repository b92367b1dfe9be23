package dev.muster.entities.delivery;

import dev.muster.entities.delivery.DeliveryEntry.RepliesArchived;
import dev.muster.entities.foundation.request.IdempotencyKey;
import dev.muster.membership.threads.ClockRange;
import dev.muster.membership.wire.Pure;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The newest replies of one entity to requests with an idempotency key, which are stored with its state or its events.
 *
 * <p>A request whose reply is gone would look new and run twice. So a reply leaves only in one of these ways:
 *
 * <pre>
 * the reply                    leaves                        and a retry
 * is older than the retention  with the next write           is refused, because the key has left a mark
 * is erased                    with the erasure              likewise
 * has a timed key              when there are too many       is refused, because the key has the time of its first attempt
 * has any other key            likewise, once it is archived gets the reply from the archive
 * </pre>
 *
 * <p>The {@link KeyMarks} also move to the archive when there are too many, which keeps the cost of a write flat. The
 * archive is written in the background, so replies and marks can exceed their limits for a moment. Its writer then
 * {@linkplain #propose proposes} a {@link RepliesArchived}, which takes effect with the entity's next write.
 *
 * <p>Two watermarks recognize late retries. Each lies just above the latest first attempt of certain keys: one covers all
 * that have left, and the other only the untimed keys that have no mark anymore. In data without the second, such as
 * that of 439c92586, the first takes its place.
 *
 * <p>Not thread safe; a {@link DeliveryState} owns it.
 */
@Pure
public final class StoredReplies {
    /** Eviction can skip up to this many keys from callers whose clocks are ahead. */
    private static final int MAX_EVICTION_CANDIDATES = 100;

    /** New requests wait for the archive when the number of replies is this multiple of its limit. */
    private static final int BACKED_UP_FACTOR = 3;

    /**
     * Bounds the replay of a journal that 439c92586 has written, which has no record of an archive. Otherwise new requests
     * wait long before there are this many replies above the backed-up limit.
     */
    private static final int MAX_EXCESS_REPLIES = 100_000;

    private static final long MAX_TOTAL_BYTES = 16L * ReplyRetention.MAX_BYTES;

    private static final int RENEWALS_PER_RETENTION = 10;

    private final ReplyRetention retention;
    private final ClockRange clock;

    /** The replies by key, oldest first. All that are archived are older than the others. */
    private final Map<String, StoredReply> archived = new LinkedHashMap<>();

    private final Map<String, StoredReply> unarchived = new LinkedHashMap<>();
    private @Nullable StoredReply lastArchived;

    /** The renewed replies that no write has stored yet. */
    private Map<String, StoredReply> renewed = Map.of();

    private KeyMarks marks = KeyMarks.NONE;
    private long totalBytes;
    private long evictedBeforeMillis;
    private long lostBeforeMillis;
    private @Nullable ArchiveHead head;
    private @Nullable RepliesArchived proposal;

    public StoredReplies(ReplyRetention retention, ClockRange clock) {
        this.clock = clock;
        this.retention = retention;
    }

    public ReplyRetention retention() {
        return retention;
    }

    /** Returns the stored reply for a key, or null if there is none or it has left. */
    public @Nullable StoredReply find(IdempotencyKey key) {
        StoredReply reply = unarchived.get(key.text());
        return reply == null ? archived.get(key.text()) : reply;
    }

    /** Returns whether a key whose reply is neither here nor in the archive has a mark here, or is old enough to have lost it. */
    public boolean mayHaveForgotten(IdempotencyKey key) {
        long watermarkMillis = key.isTimed()
                ? evictedBeforeMillis
                : Math.max(lostBeforeMillis, proposal == null ? 0 : proposal.lostBeforeMillis());
        return key.effectiveFirstTriedMillis() < watermarkMillis
                || (!marks.isEmpty() && marks.refuses(key, markCutoffMillis(Long.MAX_VALUE)));
    }

    /** Applies the replies, the watermark and the state of the archive in a record that has been stored. */
    void apply(DeliveryRecord stored, @Nullable RepliesArchived archive) {
        evictedBeforeMillis = Math.max(evictedBeforeMillis, stored.evictedBeforeMillis());
        if (archive != null && !archive.marks().isEmpty()) {
            marks = archive.marks();
        }
        stored.replies().forEach(this::add);
        if (!renewed.isEmpty()) {
            stored.replies().forEach(reply -> renewed.remove(reply.key().text()));
        }
        if (archive == null) {
            lostBeforeMillis = Math.max(lostBeforeMillis, stored.evictedBeforeMillis());
            return;
        }
        lostBeforeMillis = Math.max(lostBeforeMillis, archive.lostBeforeMillis());
        head = archive.head();
        if (archive.lastMark() != 0) {
            // Timed keys are not looked up in the archive, so the watermark has to cover those that an erasure has
            // marked.
            evictedBeforeMillis = Math.max(evictedBeforeMillis, marks.latestFirstTriedMillis() + 1);
            marks = marks.after(archive.lastMark());
        }
        proposal = archive.equals(proposal) ? null : proposal;
        StoredReply last = unarchived.get(archive.lastKey());
        if (last != null && last.repliedAtMillis() == archive.lastRepliedAtMillis()) {
            markArchivedUpTo(last);
        }
        evictExcess();
    }

    /**
     * Restarts the retention of a reply whose key has just been refused, unless the reply is recent. A caller that keeps
     * retrying with changed contents would otherwise succeed when the key expires, and so run its request twice.
     *
     * @return whether the renewal has to be stored
     */
    public boolean renew(StoredReply reply, long nowMillis) {
        if (renewed.size() < retention.maxReplies() // The next write has to hold them all.
                && nowMillis - reply.repliedAtMillis() > retention.maxAge().toMillis() / RENEWALS_PER_RETENTION) {
            StoredReply again = new StoredReply(reply.key(), reply.requestName(), nowMillis, reply.answer());
            add(again);
            renewed = renewed.isEmpty() ? new LinkedHashMap<>() : renewed;
            renewed.put(again.key().text(), again);
        }
        return !renewed.isEmpty();
    }

    /** Returns the replies that the next write has to store, which are the renewed ones and then the new ones. */
    List<StoredReply> withRenewed(List<StoredReply> newReplies) {
        return renewed.isEmpty()
                ? newReplies
                : Stream.concat(renewed.values().stream(), newReplies.stream()).toList();
    }

    /** Orders the replies of a write. The archive may have a renewed one already, and counts all before it as archived. */
    public List<StoredReply> sortRenewedFirst(List<StoredReply> ofWrite) {
        return renewed.isEmpty()
                ? ofWrite
                : ofWrite.stream()
                        .sorted(Comparator.comparing(
                                reply -> !renewed.containsKey(reply.key().text())))
                        .toList();
    }

    public boolean hasUnstoredChanges() {
        return proposal != null || !renewed.isEmpty();
    }

    private void add(StoredReply storedReply) {
        remove(storedReply.key().text());
        unarchived.put(storedReply.key().text(), storedReply);
        totalBytes += storedReply.estimatedBytes();
        removeExpired(storedReply.repliedAtMillis());
    }

    private void remove(String key) {
        StoredReply removed = archived.isEmpty() ? null : archived.remove(key);
        removed = removed == null ? unarchived.remove(key) : removed;
        totalBytes -= removed == null ? 0 : removed.estimatedBytes();
    }

    private void markArchivedUpTo(StoredReply last) {
        for (Iterator<StoredReply> oldestFirst = unarchived.values().iterator();
                unarchived.containsKey(last.key().text()); ) {
            StoredReply next = oldestFirst.next();
            oldestFirst.remove();
            archived.put(next.key().text(), next);
        }
        lastArchived = last;
    }

    /** Drops the replies and marks whose time has passed. The given time may be that of a node with a wrong clock. */
    public void removeExpired(long nowMillis) {
        long maxAgeMillis = retention.maxAge().toMillis();
        while (size() > 0
                && oldestReply().repliedAtMillis() < nowMillis - maxAgeMillis
                && oldestReply().repliedAtMillis() < clock.earliestMillis() - maxAgeMillis) {
            expire(oldestReply());
        }
        while (!marks.isEmpty()) {
            KeyMarks.Group expired = marks.findExpired(markCutoffMillis(nowMillis));
            if (expired == null) {
                break;
            }
            marks = marks.without(expired);
            evictedBeforeMillis = Math.max(evictedBeforeMillis, expired.firstTriedMillis() + 1);
            lostBeforeMillis = Math.max(lostBeforeMillis, expired.firstTriedMillis() + 1);
        }
        evictExcess();
    }

    private long markCutoffMillis(long nowMillis) {
        return Math.min(nowMillis, clock.earliestMillis()) - retention.markAge().toMillis();
    }

    private void expire(StoredReply reply) {
        if (!reply.key().isTimed() && !archived.containsKey(reply.key().text()) && needsMark(reply)) {
            marks = marks.plus(List.of(reply));
        }
        evict(reply);
    }

    /** The key of a rejoining request is Muster's own, and can never start anything. */
    private static boolean needsMark(StoredReply reply) {
        return !reply.key().isForRejoin();
    }

    private void evictExcess() {
        while (hasTooManyReplies()) {
            StoredReply next = chooseReplyToEvict();
            if (archived.containsKey(next.key().text())) {
                evict(next);
            } else if (next.key().isTimed()
                    || size() > backedUpSize() + MAX_EXCESS_REPLIES
                    || totalBytes > MAX_TOTAL_BYTES) {
                forget(next);
            } else {
                return;
            }
        }
    }

    private StoredReply oldestReply() {
        return (archived.isEmpty() ? unarchived : archived).values().iterator().next();
    }

    /**
     * Chooses the oldest reply, unless its key comes from a clock that is ahead. Evicting such a key would raise the
     * watermark into the future, and other callers' new keys would be rejected until their clocks caught up.
     */
    private StoredReply chooseReplyToEvict() {
        StoredReply oldest = oldestReply();
        if (oldest.firstTriedMillis() <= oldest.repliedAtMillis()) {
            return oldest;
        }
        return Stream.concat(archived.values().stream(), unarchived.values().stream())
                .limit(Math.min(MAX_EVICTION_CANDIDATES, size() / 2))
                .min(Comparator.comparingLong(StoredReply::firstTriedMillis))
                .orElse(oldest);
    }

    private void evict(StoredReply storedReply) {
        remove(storedReply.key().text());
        evictedBeforeMillis = Math.max(evictedBeforeMillis, storedReply.firstTriedMillis() + 1);
    }

    private void forget(StoredReply storedReply) {
        evict(storedReply);
        if (!storedReply.key().isTimed()) {
            lostBeforeMillis = Math.max(lostBeforeMillis, storedReply.firstTriedMillis() + 1);
        }
    }

    /** Returns whether there are too many replies or marks. */
    public boolean needsArchiving() {
        return hasTooManyReplies() || marks.size() > retention.maxMarks();
    }

    /** Returns whether there are too many replies, which lasts only while the oldest are not archived. */
    public boolean hasTooManyReplies() {
        return size() > retention.maxReplies() || (totalBytes > ReplyRetention.MAX_BYTES && size() > 1);
    }

    /** Returns whether new requests have to wait until the archive has taken some replies. */
    public boolean isBackedUp() {
        return proposal == null
                && hasTooManyReplies()
                && (size() > backedUpSize() || totalBytes > ReplyRetention.MAX_BYTES);
    }

    private int backedUpSize() {
        return BACKED_UP_FACTOR * retention.maxReplies();
    }

    /** Returns the oldest replies that are not archived, up to a number. */
    public List<StoredReply> oldestUnarchived(int maxCount) {
        return unarchived.values().stream().limit(maxCount).toList();
    }

    /** Returns the marks that are not archived. */
    public KeyMarks marks() {
        return marks;
    }

    /** Returns the archive that the entity's data refers to, or null. */
    public @Nullable ArchiveHead head() {
        return head;
    }

    /** Makes the entity's next write store a change of the archive. */
    public void propose(RepliesArchived change) {
        proposal = change;
    }

    /** Returns the change of the archive that no write has stored yet, or null. */
    public @Nullable RepliesArchived proposal() {
        return proposal;
    }

    /** Returns a record with all replies, oldest first, and with the state of the archive added to {@code entries}. */
    DeliveryRecord toFullRecord(List<DeliveryEntry> entries) {
        List<StoredReply> replies = new ArrayList<>(size());
        replies.addAll(archived.values());
        replies.addAll(unarchived.values());
        if (head != null || lostBeforeMillis != evictedBeforeMillis || !marks.isEmpty()) {
            entries.add(RepliesArchived.of(lostBeforeMillis, head, archived.isEmpty() ? null : lastArchived)
                    .withMarks(marks));
        }
        return new DeliveryRecord(evictedBeforeMillis, replies, entries);
    }

    /** See {@link DeliveryState#keysAfterErasure}. */
    DeliveryRecord toErasedRecord() {
        if (marksExpireAtMillis() == 0) {
            return DeliveryRecord.EMPTY;
        }
        // An index in the first format cannot be searched without the secret of the replies, so it goes with them.
        boolean losesIndex = head != null && head.hasFirstFormat();
        RepliesArchived archive = RepliesArchived.of(
                losesIndex ? Math.max(lostBeforeMillis, evictedBeforeMillis) : lostBeforeMillis,
                head == null || losesIndex ? null : head.withSegments(null),
                null);
        return new DeliveryRecord(
                evictedBeforeMillis,
                List.of(),
                List.of(archive.withMarks(marks.plus(repliesToMark().toList()))));
    }

    /** See {@link DeliveryState#keysExpireAtMillis}. */
    long marksExpireAtMillis() {
        long latestMillis = repliesToMark()
                .mapToLong(StoredReply::repliedAtMillis)
                .reduce(Math.max(evictedBeforeMillis, marks.latestUsedAtMillis()), Math::max);
        latestMillis = Math.max(latestMillis, head == null ? 0 : head.latestUsedAtMillis());
        return latestMillis == 0 ? 0 : latestMillis + retention.markAge().toMillis() + 1;
    }

    private Stream<StoredReply> repliesToMark() {
        return Stream.of(archived.values(), unarchived.values())
                .flatMap(Collection::stream)
                .filter(StoredReplies::needsMark);
    }

    int size() {
        return archived.size() + unarchived.size();
    }
}
