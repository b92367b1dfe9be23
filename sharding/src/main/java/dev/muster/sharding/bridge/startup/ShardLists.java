package dev.muster.sharding.bridge.startup;

import dev.muster.entities.delivery.WakeupEntries;
import dev.muster.entities.delivery.WakeupScheduleActor;
import dev.muster.entities.entity.RememberedEntities;
import dev.muster.entities.entity.RememberedEntitiesActor;
import dev.muster.entities.journal.SystemStore;
import dev.muster.entityapi.protocol.Envelope;
import dev.muster.membership.wire.Extensions;
import dev.muster.sharding.cluster.placement.ShardId;
import dev.muster.sharding.cluster.placement.TypePlacement;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.stream.IntStream;

/**
 * The wake-up schedules, or the lists of remembered entities, of all shards of one type, as they were read from the
 * store. An entry is an entity id with its wake-up time, which is 0 or {@link #MARKED} for a remembered entity.
 *
 * <p>{@link #redistribute} first adds every entry to the list of its new shard, and only then removes entries from the
 * other lists. The union of all lists is thus the same after every write, and it is the only input. A run can therefore
 * start from whatever an interrupted run has left, even one that had another number of shards as its target.
 */
final class ShardLists {
    /** The stored formats cannot be read back with more entries in one list. */
    private static final int MAX_ENTRIES = 10_000_000;

    /** The entry of a remembered entity that may be erased. It is less than 0, so that it wins a merge. */
    private static final long MARKED = -1;

    private final StoreScanner scanner;
    private final Kind kind;
    private final String type;
    private final int shardLimit;

    /** The lists that were ever written, by shard. */
    private final SortedMap<Integer, StoredList> stored = new ConcurrentSkipListMap<>();

    enum Kind {
        WAKEUP_SCHEDULES,
        REMEMBERED_ENTITIES
    }

    private record StoredList(long highestSequenceNr, Map<String, Long> entries) {}

    private ShardLists(StoreScanner scanner, Kind kind, String type, int shardLimit) {
        this.scanner = scanner;
        this.kind = kind;
        this.type = type;
        this.shardLimit = shardLimit;
    }

    /** Reads the lists of the shards below {@code shardLimit}, without taking their fences. */
    static ShardLists read(StoreScanner scanner, Kind kind, String type, int shardLimit) {
        ShardLists lists = new ShardLists(scanner, kind, type, shardLimit);
        scanner.forEachInParallel(IntStream.range(0, shardLimit).boxed().toList(), lists::readList);
        return lists;
    }

    private void readList(int shard) {
        long highestSequenceNr = scanner.readHighestSequenceNr(persistenceId(shard));
        if (highestSequenceNr == 0) {
            return;
        }
        Map<String, Long> entries = new TreeMap<>();
        if (kind == Kind.WAKEUP_SCHEDULES) {
            entries.putAll(scanner.readWakeupSchedule(type, shard));
        } else {
            StoreScanner.RememberedList list = scanner.readRememberedEntities(type, shard);
            list.ids().forEach(id -> entries.put(id, list.markedIds().contains(id) ? MARKED : 0));
        }
        stored.put(shard, new StoredList(highestSequenceNr, entries));
    }

    int countEntities() {
        Set<String> ids = new HashSet<>();
        stored.values().forEach(list -> ids.addAll(list.entries().keySet()));
        return ids.size();
    }

    /**
     * Moves every entry to the list of its shard, and reads the result back.
     *
     * @param shards the new number of shards, at most the limit with which the lists were read
     * @param separator ends the placement key in an id; empty if there is none
     * @param beforeWrites called once all fences are held; it throws to prevent the writes
     * @return the shards that have entries
     * @throws IllegalStateException if the store fails, or if another process writes the lists
     */
    SortedSet<Integer> redistribute(SystemStore store, int shards, String separator, Runnable beforeWrites) {
        SortedMap<Integer, Map<String, Long>> target = groupByShard(shards, separator);
        SortedSet<Integer> affected = new TreeSet<>(stored.keySet());
        affected.addAll(target.keySet());
        Map<Integer, ShardListWriter> writers = new HashMap<>();
        try {
            affected.forEach(shard -> writers.put(shard, new ShardListWriter(store, persistenceId(shard))));
            List<Map.Entry<Integer, ShardListWriter>> all = new ArrayList<>(writers.entrySet());
            scanner.forEachInParallel(all, list -> {
                if (list.getValue().acquireFence() != storedList(list.getKey()).highestSequenceNr()) {
                    throw newConcurrentWriteFailure();
                }
            });
            beforeWrites.run();

            scanner.forEachInParallel(all, list -> {
                Map<String, Long> wanted = target.get(list.getKey());
                if (wanted != null) {
                    write(list.getValue(), withStoredEntries(list.getKey(), wanted));
                }
            });
            scanner.forEachInParallel(all, list -> {
                Map<String, Long> wanted = target.getOrDefault(list.getKey(), Map.of());
                if (wanted.isEmpty() || !wanted.equals(withStoredEntries(list.getKey(), wanted))) {
                    write(list.getValue(), wanted);
                }
            });
        } finally {
            writers.values().forEach(ShardListWriter::close);
        }
        requireStored(target);
        return new TreeSet<>(target.keySet());
    }

    /** An entity that is in several schedules gets the earliest time, because an early activation is harmless. */
    private SortedMap<Integer, Map<String, Long>> groupByShard(int shards, String separator) {
        SortedMap<Integer, Map<String, Long>> lists = new TreeMap<>();
        for (StoredList list : stored.values()) {
            list.entries()
                    .forEach((id, millis) -> lists.computeIfAbsent(
                                    ShardId.of(TypePlacement.keyOf(id, separator), shards)
                                            .number(),
                                    shard -> new TreeMap<>())
                            .merge(id, millis, Math::min));
        }
        return lists;
    }

    private Map<String, Long> withStoredEntries(int shard, Map<String, Long> entries) {
        Map<String, Long> union = new TreeMap<>(storedList(shard).entries());
        union.putAll(entries);
        return union;
    }

    private void write(ShardListWriter writer, Map<String, Long> entries) {
        if (entries.size() > MAX_ENTRIES) {
            throw new IllegalStateException(
                    "a shard of " + type + " would list more than " + MAX_ENTRIES + " entities; choose more shards");
        }
        writer.replace(toPayload(Map.of()), toPayload(entries));
    }

    private void requireStored(Map<Integer, Map<String, Long>> target) {
        Map<Integer, Map<String, Long>> found = new HashMap<>();
        read(scanner, kind, type, shardLimit).stored.forEach((shard, list) -> found.put(shard, list.entries()));
        found.values().removeIf(Map::isEmpty);
        if (!found.equals(target)) {
            throw newConcurrentWriteFailure();
        }
    }

    private IllegalStateException newConcurrentWriteFailure() {
        return new IllegalStateException("another process is writing the shards of " + type + "; stop it first");
    }

    private StoredList storedList(int shard) {
        return stored.getOrDefault(shard, new StoredList(0, Map.of()));
    }

    private String persistenceId(int shard) {
        return kind == Kind.WAKEUP_SCHEDULES
                ? WakeupScheduleActor.persistenceId(type, shard)
                : RememberedEntitiesActor.persistenceId(type, shard);
    }

    private Envelope toPayload(Map<String, Long> entries) {
        if (kind == Kind.REMEMBERED_ENTITIES) {
            Set<String> marked = new TreeSet<>(entries.keySet());
            marked.removeIf(id -> !Long.valueOf(MARKED).equals(entries.get(id)));
            return RememberedEntities.adding(type, entries.keySet(), marked, Extensions.NONE);
        }
        return new WakeupEntries(
                type,
                entries.entrySet().stream()
                        .map(entry -> new WakeupEntries.Entry(entry.getKey(), entry.getValue()))
                        .toList());
    }
}
