package dev.muster.persistence.cassandra;

import static java.util.concurrent.CompletableFuture.completedFuture;

import dev.muster.persistence.cassandra.CassandraStates.StateRow;
import dev.muster.persistence.cassandra.index.EventIndex.SecondsPage;
import dev.muster.persistence.cassandra.index.IndexEntry;
import dev.muster.persistence.view.ChangeLog;
import dev.muster.persistence.view.ChangeLog.Batch;
import dev.muster.persistence.view.ChangeLog.Change;
import dev.muster.persistence.view.ChangeLog.InvalidOffsetException;
import dev.muster.persistence.view.SteppingFeed;
import java.time.Instant;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Reads the {@link StateIndex} of one type, a second at a time, and reports the current revision of each state that it
 * names. Like the {@link IndexedEventReader}, it moves past an announcement only when the write has succeeded or its
 * writer has lost the fence, and it revokes the fence of a writer that has probably died.
 */
final class StateFeed extends SteppingFeed {
    private static final int MAX_PARALLEL_READS = 32;

    /** The first second that has not been read completely, and the type's registration: {@code 1767225600@90210}. */
    record Offset(long second, long registration) {
        private static final Pattern FORMAT = Pattern.compile("([0-9]{1,12})@([1-9][0-9]{0,17})");

        /** Returns an offset of no registration if the text is malformed. */
        static Offset parse(String text) {
            Matcher parts = FORMAT.matcher(text);
            return parts.matches()
                    ? new Offset(Long.parseLong(parts.group(1)), Long.parseLong(parts.group(2)))
                    : new Offset(0, -1);
        }

        String text() {
            return second + "@" + registration;
        }
    }

    private final String entityType;
    private final StateIndex index;
    private final CassandraStates states;
    private final StoreClock clock;
    private final RequestLimiter limiter;
    private final long registration;

    /** The closed seconds before {@link #nextUnlistedSecond} that have entries and are not read completely. */
    private final Deque<Long> seconds = new ArrayDeque<>();

    /** The unread entries of the first of those seconds, grouped by entity. */
    private final Deque<List<IndexEntry>> entities = new ArrayDeque<>();

    private volatile long nextUnlistedSecond;

    StateFeed(
            String entityType,
            String offset,
            StateIndex index,
            CassandraStates states,
            StoreClock clock,
            Executor executor) {
        super(executor);
        Offset start = Offset.parse(offset);
        this.entityType = entityType;
        this.index = index;
        this.states = states;
        this.clock = clock;
        this.limiter = new RequestLimiter(MAX_PARALLEL_READS, executor);
        this.registration = start.registration();
        this.nextUnlistedSecond = start.second();
    }

    @Override
    protected CompletableFuture<Optional<Batch>> step() {
        return clock.whenMeasured()
                .thenCompose(measured -> index.registrations().find(entityType))
                .thenCompose(current -> {
                    if (current != registration
                            || clock.millis() / 1000 - offset().second() > StateIndex.RETENTION.toSeconds()) {
                        throw new InvalidOffsetException("The changes of [" + entityType + "] after this offset are"
                                + " not recorded in Cassandra. The keyspace was replaced, the changes are more than a"
                                + " day old, or the type had no view for a while.");
                    }
                    if (seconds.isEmpty()) {
                        return index.followerOf(entityType)
                                .nextReadableSeconds(nextUnlistedSecond)
                                .thenApply(this::onSecondsListed);
                    }
                    return entities.isEmpty()
                            ? index.readEntries(entityType, seconds.element()).thenCompose(this::onEntriesRead)
                            : readBatch();
                });
    }

    private Offset offset() {
        return new Offset(seconds.isEmpty() ? nextUnlistedSecond : seconds.element(), registration);
    }

    /** An empty batch keeps the offset of an idle type from expiring. */
    private Optional<Batch> onSecondsListed(SecondsPage page) {
        boolean hasAdvanced = page.next() > nextUnlistedSecond;
        seconds.addAll(page.nonEmpty());
        nextUnlistedSecond = page.next();
        return hasAdvanced && seconds.isEmpty() ? Optional.of(new Batch(List.of(), offset().text())) : Optional.empty();
    }

    private CompletableFuture<Optional<Batch>> onEntriesRead(List<IndexEntry> entries) {
        Map<String, List<IndexEntry>> byEntity = new LinkedHashMap<>();
        entries.forEach(entry -> byEntity.computeIfAbsent(entry.persistenceId(), id -> new ArrayList<>())
                .add(entry));
        entities.addAll(byEntity.values());
        return readBatch();
    }

    private CompletableFuture<Optional<Batch>> readBatch() {
        List<CompletableFuture<Optional<Change>>> outcomes = new ArrayList<>();
        while (!entities.isEmpty() && outcomes.size() < ChangeLog.MAX_BATCH_SIZE) {
            outcomes.add(awaitOutcome(entities.remove(), new WriterWait(clock, seconds.element())));
        }
        if (entities.isEmpty()) {
            seconds.remove();
        }
        String next = offset().text();
        return CompletableFuture.allOf(outcomes.toArray(CompletableFuture<?>[]::new))
                .thenApply(all -> Optional.of(new Batch(
                        outcomes.stream()
                                .flatMap(outcome -> outcome.join().stream())
                                .toList(),
                        next)));
    }

    /** Waits until none of an entity's entries, which are sorted by revision, can still be written. */
    private CompletableFuture<Optional<Change>> awaitOutcome(List<IndexEntry> entries, WriterWait wait) {
        String persistenceId = StateIndex.persistenceIdOf(entries.get(0));
        return limiter.run(() -> states.read(persistenceId)).thenCompose(row -> {
            CassandraStates.Version stored = row.version();
            List<IndexEntry> unwritten = entries.stream()
                    .filter(entry -> entry.firstSequenceNr() > stored.revision())
                    .toList();
            if (unwritten.isEmpty()) {
                return completedFuture(toChange(entries.get(0), row));
            }
            if (unwritten.stream().noneMatch(entry -> entry.isAnnouncedUnderEpoch(stored.epoch()))) {
                // The commit may have reached only one replica so far. A serial read completes it.
                return limiter.run(() -> states.readSerially(persistenceId))
                        .thenApply(decided -> toChange(entries.get(0), decided));
            }
            CompletableFuture<?> revoked = wait.isOverdue()
                    ? limiter.run(() -> states.revokeFence(persistenceId, stored))
                    : completedFuture(true);
            return revoked.thenCompose(attempted -> wait.pause()).thenCompose(waited -> awaitOutcome(entries, wait));
        });
    }

    private Optional<Change> toChange(IndexEntry first, StateRow row) {
        return row.version().revision() < first.firstSequenceNr()
                ? Optional.empty()
                : Optional.of(new Change(
                        StateIndex.persistenceIdOf(first).substring(entityType.length() + 1),
                        row.version().revision(),
                        row.state().bytes() == null,
                        Instant.ofEpochMilli(row.storedMillis())));
    }
}
