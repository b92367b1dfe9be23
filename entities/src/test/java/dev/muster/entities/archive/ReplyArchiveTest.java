package dev.muster.entities.archive;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;

import dev.muster.entities.delivery.ArchiveHead;
import dev.muster.entities.delivery.ArchiveLookup;
import dev.muster.entities.delivery.DeliveryEntry;
import dev.muster.entities.delivery.DeliveryRecord;
import dev.muster.entities.delivery.DeliveryRecordCodec;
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
import dev.muster.membership.threads.ClockRange;
import dev.muster.membership.wire.FrameWriter;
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
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Drives the archive of a durable entity without the entity, so that it can hold an hour of keys. */
class ReplyArchiveTest {
    private static final ReplyRetention RETENTION = ReplyRetention.DEFAULT.forDurableEntity();
    private static final int KEYS_PER_WRITE = 100;

    private final Blobs blobs = new Blobs();
    private final Queue<Runnable> steps = new ArrayDeque<>();
    private long nowMillis = 1_800_000_000_000L;
    private final SystemStore store = new SystemStore(blobs, StoreLimits.NONE, clock(), Runnable::run);
    private DeliveryState state = newState();
    private ReplyArchive archive;
    private int keyCount;
    private List<DeliveryRecord> journal;

    private static final class Blobs extends StubStore {
        final NavigableMap<Long, Snapshot> segments = new TreeMap<>();
        final NavigableMap<Long, Snapshot> blocks = new TreeMap<>();
        long writtenBytes;
        int reads;
        boolean isDown;

        NavigableMap<Long, Snapshot> of(String id) {
            return id.contains("#marks|") ? blocks : segments;
        }

        @Override
        public Journal openJournal(String persistenceId) {
            throw new AssertionError("unexpected journal");
        }

        @Override
        public CompletableFuture<Optional<Snapshot>> loadSnapshot(String id, SnapshotRange range) {
            reads++;
            return CompletableFuture.completedFuture(Optional.ofNullable(of(id).get(range.maxSequenceNr())));
        }

        @Override
        public CompletableFuture<?> saveSnapshot(Snapshot snapshot) {
            if (isDown) {
                return CompletableFuture.failedFuture(new IOException("the store is down"));
            }
            writtenBytes += ((byte[]) snapshot.state()).length;
            assertThat(of(snapshot.id()).put(snapshot.sequenceNr(), snapshot)).isNull();
            return CompletableFuture.completedFuture(true);
        }

        @Override
        public CompletableFuture<?> deleteSnapshots(String id, SnapshotRange range) {
            of(id).subMap(range.minSequenceNr(), true, range.maxSequenceNr(), true)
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
        blobs.segments.pollFirstEntry();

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

    @ParameterizedTest
    @ValueSource(ints = {2, 20, 150, 1000})
    void a_key_is_refused_for_a_day_and_then_free_at_any_rate(int keysPerHour) {
        addKeysOneByOne(30 * keysPerHour, Duration.ofHours(1).dividedBy(keysPerHour));
        restart();

        assertThat(IntStream.range(0, 5 * keysPerHour - 1)).noneMatch(number -> isRefused(key(number)));
        assertThat(IntStream.range(6 * keysPerHour, 29 * keysPerHour - 1)).allMatch(number -> isRefused(key(number)));
        assertThat(IntStream.range(29 * keysPerHour, keyCount)).allMatch(number -> isKnown(key(number)));
        assertThat(IntStream.range(keyCount, keyCount + 1000)).noneMatch(number -> isRefused(key(number)));
    }

    @ParameterizedTest
    @ValueSource(ints = {20, 150, 1000})
    void a_replay_of_the_changes_refuses_the_same_keys_and_keeps_few_marks(int keysPerHour) {
        journal = new ArrayList<>();
        addKeysOneByOne(10 * keysPerHour, Duration.ofHours(1).dividedBy(keysPerHour));

        state = newState();
        journal.forEach(state::apply);
        archive = open();

        assertThat(IntStream.range(0, 9 * keysPerHour - 1)).allMatch(number -> isRefused(key(number)));
        assertThat(state.replies().marks().groups().stream().flatMapToLong(group -> LongStream.of(group.hashes())))
                .hasSizeLessThanOrEqualTo(102);
    }

    @Test
    void an_erasure_drops_an_index_that_shares_the_secret_of_the_replies() {
        ArchiveHead former = ArchiveHead.inFirstFormat(new UUID(1, 2), BlobNumbers.firstAt(nowMillis), nowMillis);
        state.apply(new DeliveryRecord(
                nowMillis + 1, List.of(), List.of(DeliveryEntry.RepliesArchived.of(0, former, null))));
        IdempotencyKey archived = key(0);
        archive = open();
        nowMillis += 1000;

        erase();

        assertThat(state.replies().head()).isNull();
        assertThat(isRefused(archived)).as("a retry that states its time").isTrue();
        assertThat(isRefused(key(1))).isFalse();
    }

    @Test
    void marks_add_at_most_a_kilobyte_to_the_data_of_a_durable_entity() {
        addKeysOneByOne(100, Duration.ofSeconds(36));
        int withoutMarks = storedBytes().length;

        for (int number = 0; number < 3000; number++) {
            addKeysOneByOne(1, Duration.ofSeconds(36));
            assertThat(storedBytes().length).isLessThan(withoutMarks + 1200);
        }
    }

    @Test
    void an_entity_with_few_keys_needs_no_archive_for_their_marks() {
        addKeysOneByOne(200, Duration.ofMinutes(20));

        assertThat(blobs.writtenBytes).isZero();
    }

    @Test
    void the_stored_blobs_stop_growing_after_a_day() {
        addKeys(30_000, Duration.ofMinutes(6));
        int blocks = blobs.blocks.size();

        addKeys(60_000, Duration.ofMinutes(6));

        assertThat(blobs.blocks).hasSizeLessThanOrEqualTo(blocks + 1);
        assertThat(BlobNumbers.millisOf(blobs.segments.firstKey()))
                .isGreaterThan(nowMillis - Duration.ofMinutes(90).toMillis());
    }

    @Test
    @Tag("extended")
    void the_oldest_marks_make_room_for_the_keys_of_a_hot_entity() {
        IdempotencyKey first = key(0);

        addKeys(1_200_000, Duration.ofMillis(400));

        assertThat(find(key(-1))).isEqualTo(ArchiveLookup.NEW_KEY);
        assertThat(blobs.blocks).hasSizeLessThan(ReplyRetention.MAX_ARCHIVED_KEYS / 7800);
        assertThat(isRefused(key(250_000))).isTrue();
        assertThat(isRefused(key(0))).isFalse();
        assertThat(isRefused(first)).as("a retry that states its time").isTrue();
    }

    @Test
    void an_erasure_keeps_the_marks_of_stored_and_archived_keys_without_a_read() {
        addKeys(1000, Duration.ZERO);
        restart();

        state.keysAfterErasure();
        assertThat(blobs.reads).isZero();
        erase();

        assertThat(IntStream.range(0, 1000)).allMatch(number -> isRefused(key(number)));
        assertThat(isRefused(key(-1))).isFalse();
        assertThat(blobs.segments).isEmpty();
    }

    @Test
    void an_erasure_keeps_neither_a_key_nor_the_secret_of_the_replies() {
        addKeys(1000, Duration.ZERO);
        UUID secret = state.replies().head().segments().secret();
        String storedSecret = new String(
                new FrameWriter(1).writeFixed64(secret.getMostSignificantBits()).toBytes(), 1, 8, ISO_8859_1);
        assertThat(new String(storedBytes(), ISO_8859_1)).contains("key-", storedSecret);

        erase();

        assertThat(new String(storedBytes(), ISO_8859_1)).doesNotContain("key-", "Add", storedSecret);
    }

    @Test
    void the_keys_of_each_life_stay_apart_across_erasures() {
        addKeys(1000, Duration.ZERO);
        erase();
        addKeys(1000, Duration.ZERO);
        erase();
        addKeys(1000, Duration.ZERO);
        restart();

        assertThat(IntStream.range(0, 2000)).allMatch(number -> isRefused(key(number)));
        assertThat(IntStream.range(2000, 3000)).allMatch(number -> isKnown(key(number)));
    }

    @Test
    void the_marks_of_an_erasure_end_at_the_announced_time() {
        addKeys(1000, Duration.ZERO);
        long expiryMillis = state.keysExpireAtMillis();
        assertThat(expiryMillis - nowMillis).isBetween(86_400_000L, 86_401_000L);
        erase();

        nowMillis = expiryMillis - 1000;
        assertThat(IntStream.range(0, 1000)).allMatch(number -> isRefused(key(number)));
        nowMillis = expiryMillis;
        assertThat(IntStream.range(0, 1000)).noneMatch(number -> isRefused(key(number)));
    }

    @Test
    void an_erasure_refuses_only_the_timed_keys_that_were_used() {
        IdempotencyKey used = new IdempotencyKey("muster-once:" + nowMillis + ":a", 0);
        commit(List.of(new StoredReply(used, "Add", nowMillis, EncodedReply.success(Cbor.EMPTY))));

        erase();

        assertThat(isRefused(used)).isTrue();
        assertThat(isRefused(new IdempotencyKey("muster-once:" + nowMillis + ":b", 0)))
                .isFalse();
    }

    @Test
    void an_erased_timed_key_stays_refused_when_its_mark_is_archived() {
        IdempotencyKey used = new IdempotencyKey("muster-once:" + nowMillis + ":a", 0);
        addKeys(100, Duration.ZERO);
        commit(List.of(new StoredReply(used, "Add", nowMillis, EncodedReply.success(Cbor.EMPTY))));

        erase();
        commit(List.of());

        assertThat(state.replies().marks().isEmpty()).isTrue();
        assertThat(isRefused(used)).isTrue();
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
        state.expireReplies(nowMillis);
        DeliveryRecord changes = state.prepareWrite(List.of(), replies, 0);
        state.onWriteStored(changes);
        if (journal != null) {
            journal.add(changes);
        }
        archive = archive == null ? open() : archive;
        archive.afterCommit();
        runSteps();
    }

    private void restart() {
        DeliveryRecord stored = state.toFullRecord();
        state = newState();
        state.apply(stored);
        archive = open();
    }

    private void erase() {
        DeliveryRecord remains = state.keysAfterErasure();
        archive.discard(false);
        state = newState();
        state.apply(remains);
        archive = open();
        archive.afterCommit();
        runSteps();
    }

    private DeliveryState newState() {
        return new DeliveryState(RETENTION, 1, ClockRange.exactly(() -> nowMillis));
    }

    private void addKeysOneByOne(int count, Duration interval) {
        for (int added = 0; added < count; added++) {
            nowMillis += interval.toMillis();
            commit(List.of(new StoredReply(key(keyCount++), "Add", nowMillis, EncodedReply.success(Cbor.EMPTY))));
        }
    }

    private boolean isRefused(IdempotencyKey key) {
        ArchiveLookup archived = find(key);
        return state.findStoredReply(key) == null
                && archived.reply() == null
                && (archived.mayHaveRun() || state.mayHaveForgotten(key));
    }

    private byte[] storedBytes() {
        FrameWriter out = new FrameWriter(DeliveryRecordCodec.VERSION);
        DeliveryRecordCodec.write(state.toFullRecord(), out);
        return out.toBytes();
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
