package dev.muster.entities.archive;

import static org.assertj.core.api.Assertions.assertThat;

import dev.muster.entities.delivery.ArchiveLookup;
import dev.muster.entities.delivery.DeliveryEntry;
import dev.muster.entities.delivery.DeliveryRecord;
import dev.muster.entities.delivery.DeliveryState;
import dev.muster.entities.delivery.ReplyRetention;
import dev.muster.entities.delivery.StoredReply;
import dev.muster.entities.foundation.request.EncodedReply;
import dev.muster.entities.foundation.request.EntityName;
import dev.muster.entities.foundation.request.IdempotencyKey;
import dev.muster.entities.foundation.request.ReplyStatus;
import dev.muster.entities.foundation.threads.Platform;
import dev.muster.entities.journal.StoreLimits;
import dev.muster.entities.journal.SystemStore;
import dev.muster.entityapi.codec.Cbor;
import dev.muster.membership.store.Journal;
import dev.muster.membership.store.Snapshot;
import dev.muster.membership.store.SnapshotRange;
import dev.muster.simulation.store.StubStore;
import java.io.IOException;
import java.lang.reflect.Proxy;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.Queue;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Drives the archive of a durable entity without the entity, so that it can hold an hour of keys. */
class ReplyArchiveTest {
    private static final ReplyRetention RETENTION = ReplyRetention.DEFAULT.forDurableEntity();
    private static final int KEYS_PER_WRITE = 100;

    private final Blobs blobs = new Blobs();
    private final Queue<Runnable> steps = new ArrayDeque<>();
    private long nowMillis = 1_800_000_000_000L;
    private final SystemStore store = new SystemStore(blobs, StoreLimits.NONE, clock(), Runnable::run);
    private DeliveryState state = new DeliveryState(RETENTION, 1);
    private ReplyArchive archive;
    private int keyCount;

    private static final class Blobs extends StubStore {
        final NavigableMap<Long, Snapshot> byNumber = new TreeMap<>();
        long writtenBytes;
        int reads;
        boolean isDown;

        @Override
        public Journal openJournal(String persistenceId) {
            throw new AssertionError("unexpected journal");
        }

        @Override
        public CompletableFuture<Optional<Snapshot>> loadSnapshot(String id, SnapshotRange range) {
            reads++;
            return CompletableFuture.completedFuture(Optional.ofNullable(byNumber.get(range.maxSequenceNr())));
        }

        @Override
        public CompletableFuture<?> saveSnapshot(Snapshot snapshot) {
            if (isDown) {
                return CompletableFuture.failedFuture(new IOException("the store is down"));
            }
            writtenBytes += ((byte[]) snapshot.state()).length;
            assertThat(byNumber.put(snapshot.sequenceNr(), snapshot)).isNull();
            return CompletableFuture.completedFuture(true);
        }

        @Override
        public CompletableFuture<?> deleteSnapshots(String id, SnapshotRange range) {
            byNumber.subMap(range.minSequenceNr(), true, range.maxSequenceNr(), true)
                    .clear();
            return CompletableFuture.completedFuture(true);
        }
    }

    @Test
    @Tag("extended")
    void an_hour_of_keys_is_kept_at_a_constant_cost_per_write() {
        addKeys(36_000, Duration.ofSeconds(1));
        long firstTenth = blobs.writtenBytes;
        addKeys(288_000, Duration.ofSeconds(1));
        long before = blobs.writtenBytes;
        addKeys(36_000, Duration.ofSeconds(1));
        restart();

        assertThat(blobs.writtenBytes - before).isLessThan(firstTenth * 11 / 10);
        assertThat(state.entryCount()).isLessThanOrEqualTo(RETENTION.maxReplies() + 2 * KEYS_PER_WRITE);
        assertThat(IntStream.range(0, 360_000)).allMatch(number -> isKnown(key(number)));
    }

    @Test
    void a_new_key_costs_no_read_once_the_index_is_in_memory() {
        addKeys(20_000, Duration.ZERO);
        restart();
        find(key(-1));
        int readsOfIndex = blobs.reads;

        assertThat(IntStream.range(20_000, 21_000)).noneMatch(number -> isKnown(key(number)));
        assertThat(blobs.reads).isEqualTo(readsOfIndex).isEqualTo(3);
    }

    @Test
    @Tag("extended")
    void a_full_archive_refuses_new_keys_until_some_have_expired() {
        addKeys(ReplyRetention.MAX_ARCHIVED_KEYS + 500, Duration.ofMillis(100));

        assertThat(find(key(-1))).isEqualTo(ArchiveLookup.FULL);
        assertThat(find(new IdempotencyKey("muster-once:" + nowMillis + ":x", 0)))
                .isEqualTo(ArchiveLookup.NEW_KEY);
        assertThat(isKnown(key(0))).isTrue();

        nowMillis += Duration.ofMinutes(45).toMillis();

        assertThat(find(key(-1))).isEqualTo(ArchiveLookup.NEW_KEY);
    }

    @Test
    void requests_fail_instead_of_evicting_replies_that_cannot_be_archived() {
        blobs.isDown = true;
        addKeys(700, Duration.ZERO);
        List<Throwable> failures = new ArrayList<>();

        archive.prepare(key(-1), () -> failures.add(new AssertionError("ready")), failures::add);
        runSteps();

        assertThat(failures).singleElement().isInstanceOf(IOException.class);
        assertThat(state.entryCount()).isEqualTo(700);
        blobs.isDown = false;
        assertThat(find(key(-1))).isEqualTo(ArchiveLookup.NEW_KEY);
    }

    @Test
    void replies_that_cannot_be_archived_stop_blocking_when_they_expire() {
        blobs.isDown = true;
        addKeys(700, Duration.ZERO);

        nowMillis += Duration.ofMinutes(61).toMillis();

        assertThat(find(key(-1))).isEqualTo(ArchiveLookup.NEW_KEY);
    }

    @Test
    void a_huge_reply_is_dropped_but_its_key_is_kept() {
        commit(List.of(new StoredReply(key(-1), "Add", nowMillis, EncodedReply.success(new Cbor(new byte[2 << 20])))));
        addKeys(500, Duration.ZERO);

        assertThat(find(key(-1)).reply().answer().status()).isEqualTo(ReplyStatus.FORGOTTEN);
    }

    @Test
    void a_lost_segment_refuses_only_its_own_keys() {
        addKeys(1000, Duration.ZERO);
        blobs.byNumber.pollFirstEntry();

        assertThat(find(key(0))).isEqualTo(ArchiveLookup.FORGOTTEN);
        assertThat(isKnown(key(500))).isTrue();
        assertThat(find(key(-1))).isEqualTo(ArchiveLookup.NEW_KEY);
    }

    @Test
    void a_dated_retry_is_refused_after_the_previous_release_has_dropped_the_archive() {
        IdempotencyKey first = key(0);
        addKeys(1000, Duration.ofSeconds(1));
        DeliveryRecord stored = state.toFullRecord();
        assertThat(stored.entries()).singleElement().isInstanceOf(DeliveryEntry.RepliesArchived.class);
        assertThat(state.mayHaveForgotten(first)).isFalse();

        DeliveryState rewritten = new DeliveryState(RETENTION, 1);
        rewritten.apply(new DeliveryRecord(stored.evictedBeforeMillis(), stored.replies(), List.of()));

        assertThat(rewritten.mayHaveForgotten(first)).isTrue();
        assertThat(stored.replies()).hasSizeGreaterThanOrEqualTo(RETENTION.maxReplies());
    }

    private IdempotencyKey key(int number) {
        return new IdempotencyKey("key-" + number, nowMillis);
    }

    private void addKeys(int count, Duration perWrite) {
        for (int left = count; left > 0; left -= KEYS_PER_WRITE) {
            nowMillis += perWrite.toMillis();
            commit(IntStream.range(0, KEYS_PER_WRITE)
                    .mapToObj(index ->
                            new StoredReply(key(keyCount++), "Add", nowMillis, EncodedReply.success(Cbor.EMPTY)))
                    .toList());
        }
    }

    private void commit(List<StoredReply> replies) {
        state.onWriteStored(state.prepareWrite(List.of(), replies, 0));
        archive = archive == null ? open() : archive;
        archive.afterCommit();
        runSteps();
    }

    private void restart() {
        DeliveryRecord stored = state.toFullRecord();
        state = new DeliveryState(RETENTION, 1);
        state.apply(stored);
        archive = open();
    }

    private ReplyArchive open() {
        return new ReplyArchive(state.replies(), new EntityName("Account", "a"), store, steps::add);
    }

    private boolean isKnown(IdempotencyKey key) {
        return state.findStoredReply(key) != null || find(key).reply() != null;
    }

    private ArchiveLookup find(IdempotencyKey key) {
        if (!archive.isReady(key)) {
            archive.prepare(key, () -> {}, failure -> {
                throw new AssertionError(failure);
            });
            runSteps();
        }
        return archive.find(key);
    }

    private void runSteps() {
        while (!steps.isEmpty()) {
            steps.remove().run();
        }
    }

    private Platform clock() {
        return (Platform) Proxy.newProxyInstance(
                Platform.class.getClassLoader(),
                new Class<?>[] {Platform.class},
                (proxy, method, arguments) -> method.getName().endsWith("Millis")
                        ? (Object) nowMillis
                        : method.invoke(Platform.Real.INSTANCE, arguments));
    }
}
