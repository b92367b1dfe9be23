package dev.muster.entities.storage;

import static java.util.concurrent.CompletableFuture.completedFuture;

import dev.muster.entities.delivery.DeliveryRecord;
import dev.muster.entities.storage.EntityStorage.EncodedWrite;
import dev.muster.entityapi.protocol.Envelope;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Erases an event-sourced entity that leaves a tombstone, or whose events a consumer still needs. A store can only empty a
 * journal completely, so the tombstone has to be elsewhere by then. ADR 64 has the reasons.
 *
 * <pre>
 * erase    APPEND THE TOMBSTONE to the entity's journal
 * finish   copy it to the {@link TombstoneJournal}, and have the store erase the entity's journal
 * revive   APPEND THE NEW ENTITY'S FIRST WRITE with its whole delivery state, and clear the tombstone journal
 * </pre>
 *
 * <p>The steps in capitals commit, and a recovery repeats the others. Finishing acquires the fence of the tombstone
 * journal, and then appends to the entity's journal. That write proves that no later owner has acquired either fence
 * yet, so a former owner cannot replace the copy.
 *
 * <p>Finishing usually follows at once. While it waits for a consumer, a new entity with the same id writes to the old
 * journal. Its events are <em>withheld</em> in delivery records, because consumers must see the erasure first, and are
 * appended as events when the erasure finishes.
 *
 * <p>Not thread safe; see {@link EventStorage}.
 */
final class JournalErasure {
    /** One write appends all withheld events, so further ones are refused beyond these limits. */
    private static final int MAX_WITHHELD_EVENTS = 1000;

    private static final int MAX_WITHHELD_BYTES = 1 << 20;

    private final EventStorage storage;
    private final List<StoredEvent> withheld = new ArrayList<>();

    /** Whether the entity's journal still has the erased events. */
    private boolean isUnfinished;

    /** Whether a new entity has stored anything. */
    private boolean isRevived;

    /** Null until its fence is needed. */
    private @Nullable TombstoneJournal tombstones;

    JournalErasure(EventStorage storage) {
        this.storage = storage;
    }

    boolean isUnfinished() {
        return isUnfinished;
    }

    boolean isRevived() {
        return isRevived;
    }

    /** Returns whether the entity's journal works like any other again. */
    boolean isOver() {
        return isRevived && !isUnfinished;
    }

    boolean hasTombstone() {
        return !isRevived && tombstones != null && !tombstones.isEmpty();
    }

    /** Follows an entry that is an erasure or comes after an unfinished one, whether it was replayed or written. */
    void onEntry(Envelope entry) {
        isUnfinished = true;
        isRevived = !ErasureEntries.isErasure(entry);
        if (isRevived) {
            withheld.addAll(ErasureEntries.eventsIn(entry));
        } else {
            withheld.clear();
        }
    }

    /** Acquires the fence of the tombstone journal, and returns its entry, or null if it has none. */
    CompletableFuture<@Nullable StoredDeliveryState> acquireTombstone() {
        close();
        tombstones = new TombstoneJournal(storage.store(), storage.persistenceId());
        return tombstones.acquire();
    }

    CompletableFuture<?> clearTombstone() {
        return tombstones == null ? completedFuture(true) : tombstones.clear();
    }

    /** Commits an erasure, and leaves the events until {@link #finish}. */
    CompletableFuture<?> begin(DeliveryRecord tombstone) {
        return appendToErased(ErasureEntries.erasure(tombstone));
    }

    /** Commits an erasure, and finishes it. */
    CompletableFuture<?> eraseAtOnce(DeliveryRecord tombstone) {
        return deleteEvents(ErasureEntries.erasure(tombstone), tombstone);
    }

    /** Returns the write that finishes the erasure, given the tombstone or the new entity's whole delivery state. */
    EncodedWrite finish(DeliveryRecord remains) {
        if (!isRevived) {
            return storage.toWrite(0, List.of(), () -> eraseAtOnce(remains));
        }
        StoredDeliveryState revival = ErasureEntries.revival(remains);
        List<Envelope> entries = concat(withheld, revival);
        DeliveryRecord copy = ErasureEntries.withhold(revival.part(), withheld);
        return storage.toWrite(
                withheldBytes(),
                entries,
                () -> then(deleteEvents(new StoredDeliveryState(DeliveryRecord.EMPTY), copy), () -> revive(entries)));
    }

    /** Continues a {@link #finish} that has emptied the entity's journal, and has left a new entity in its copy. */
    CompletableFuture<?> resumeRevival(StoredDeliveryState copy) {
        DeliveryRecord remains = copy.part().withExtensions(copy.part().skipped());
        return revive(concat(ErasureEntries.eventsIn(copy), ErasureEntries.revival(remains)));
    }

    /** Returns the write that replaces the tombstone, or removes it if it is empty. */
    EncodedWrite updateTombstone(DeliveryRecord tombstone) {
        return storage.toWrite(
                0, List.of(), () -> isUnfinished ? begin(tombstone) : copy(tombstone, storage.erasedAtNr()));
    }

    /**
     * Returns the write of a new entity.
     *
     * @param deliveryState returns its whole delivery state, including the changes
     */
    EncodedWrite persist(
            int bytes, List<StoredEvent> events, DeliveryRecord changes, Supplier<DeliveryRecord> deliveryState) {
        if (!isUnfinished) {
            List<Envelope> entries = concat(events, ErasureEntries.revival(deliveryState.get()));
            return storage.toWrite(bytes, entries, () -> revive(entries));
        }
        if (!events.isEmpty() && (withheld.size() >= MAX_WITHHELD_EVENTS || withheldBytes() >= MAX_WITHHELD_BYTES)) {
            return storage.toWrite(
                    bytes,
                    List.of(),
                    () -> CompletableFuture.failedFuture(
                            new IllegalStateException(
                                    "it has stored too many events since an erasure that waits for a consumer; see muster ctl erasures")));
        }
        StoredDeliveryState entry = new StoredDeliveryState(ErasureEntries.withhold(changes, events));
        return storage.toWrite(bytes, List.of(), () -> appendToErased(entry));
    }

    void close() {
        if (tombstones != null) {
            tombstones.close();
            tombstones = null;
        }
    }

    private CompletableFuture<?> appendToErased(StoredDeliveryState entry) {
        return storage.append(List.of(entry)).thenRunAsync(() -> onEntry(entry), storage::runLater);
    }

    private CompletableFuture<?> deleteEvents(StoredDeliveryState lastEntry, DeliveryRecord remains) {
        CompletableFuture<?> appended = then(acquireTombstone(), () -> appendToErased(lastEntry));
        CompletableFuture<?> copied = then(appended, () -> copy(remains, storage.erasedAtNr()));
        return then(copied, storage::deleteGeneration)
                .thenRunAsync(
                        () -> {
                            storage.startGeneration();
                            isUnfinished = false;
                            withheld.clear();
                        },
                        storage::runLater);
    }

    private CompletableFuture<?> copy(DeliveryRecord remains, long erasedAtNr) {
        return remains.isEmpty()
                ? clearTombstone()
                : Objects.requireNonNull(tombstones).replace(remains, erasedAtNr);
    }

    private CompletableFuture<?> revive(List<Envelope> entries) {
        return then(storage.append(entries), this::clearTombstone)
                .thenRunAsync(
                        () -> {
                            isRevived = true;
                            close();
                        },
                        storage::runLater);
    }

    private int withheldBytes() {
        return withheld.stream()
                .mapToInt(stored -> stored.event().cbor().size())
                .sum();
    }

    private static List<Envelope> concat(List<StoredEvent> events, StoredDeliveryState last) {
        List<Envelope> entries = new ArrayList<>(events);
        entries.add(last);
        return entries;
    }

    private CompletableFuture<?> then(CompletableFuture<?> first, Supplier<CompletableFuture<?>> next) {
        return first.thenComposeAsync(done -> next.get(), storage::runLater);
    }
}
