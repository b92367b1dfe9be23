package dev.muster.sharding.bridge.startup;

import dev.muster.entities.delivery.DeliveryEntry.Reminder;
import dev.muster.entities.delivery.DeliveryRecord;
import dev.muster.entities.delivery.WakeupEntries;
import dev.muster.entities.delivery.WakeupScheduleActor;
import dev.muster.entities.storage.StoredState;
import dev.muster.entityapi.codec.EncodedValue;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import org.apache.pekko.persistence.PersistentRepr;
import org.apache.pekko.persistence.SelectedSnapshot;
import org.apache.pekko.persistence.SnapshotMetadata;

/** A store in memory, which a test fills directly. */
final class MemoryStoreView implements StoreView {
    final Map<String, Object> states = new ConcurrentHashMap<>();
    final Map<String, SelectedSnapshot> snapshots = new ConcurrentHashMap<>();

    /** The number of upcoming snapshot reads that fail. */
    final AtomicInteger failingReads = new AtomicInteger();

    private final Map<String, NavigableMap<Long, Object>> journals = new ConcurrentHashMap<>();

    void append(String persistenceId, long sequenceNr, Object payload) {
        journals.computeIfAbsent(persistenceId, id -> new TreeMap<>()).put(sequenceNr, payload);
    }

    /** Stores a durable entity with a reminder, as the only entry in the wake-up schedule of shard 0. */
    void putReminder(String type, String id, EncodedValue state, Reminder reminder) {
        states.put(type + "|" + id, new StoredState(state, new DeliveryRecord(0, List.of(), List.of(reminder))));
        snapshots.put(
                WakeupScheduleActor.persistenceId(type, 0),
                new SelectedSnapshot(
                        new SnapshotMetadata("schedule", 0, 0),
                        new WakeupEntries(type, List.of(new WakeupEntries.Entry(id, reminder.dueMillis())))));
    }

    @Override
    public Optional<Object> readState(String persistenceId) {
        return Optional.ofNullable(states.get(persistenceId));
    }

    @Override
    public StateIdPage readStateIds(String entityType, Optional<String> after) {
        return pageOf(states.keySet(), entityType);
    }

    @Override
    public StateIdPage readJournalIds(String entityType, Optional<String> after) {
        return pageOf(journals.keySet(), entityType);
    }

    private static StateIdPage pageOf(Set<String> ids, String entityType) {
        return new StateIdPage(
                ids.stream()
                        .filter(id -> id.startsWith(entityType + "|"))
                        .sorted()
                        .toList(),
                Optional.empty());
    }

    @Override
    public Optional<SelectedSnapshot> readLatestSnapshot(String persistenceId) {
        if (failingReads.getAndDecrement() > 0) {
            throw new IllegalStateException("read timed out");
        }
        return Optional.ofNullable(snapshots.get(persistenceId));
    }

    @Override
    public long readHighestSequenceNr(String persistenceId) {
        return journals.containsKey(persistenceId) ? journals.get(persistenceId).lastKey() : 0;
    }

    @Override
    public void replay(String persistenceId, long fromSequenceNr, long toSequenceNr, Consumer<PersistentRepr> into) {
        journals.get(persistenceId)
                .subMap(fromSequenceNr, true, toSequenceNr, true)
                .forEach((number, payload) ->
                        into.accept(PersistentRepr.apply(payload, number, persistenceId, "", false, null, "")));
    }

    @Override
    public void close() {}
}
