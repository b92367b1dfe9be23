package dev.muster.benchmarks.manynodes;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.stream.LongStream;

/**
 * Checks that every acknowledged increment was applied exactly once. Not thread safe.
 *
 * <p>An increment returns the entity's new total, so an entity with the total n must have returned each number from 1
 * to n once. A lost write or a second active instance repeats a number, and a write that was applied twice skips one.
 */
final class Ledger {
    private final Map<Integer, List<Long>> repliesByEntity = new HashMap<>();

    void recordReply(int entity, long total) {
        repliesByEntity.computeIfAbsent(entity, any -> new ArrayList<>()).add(total);
    }

    /**
     * Returns the entities whose replies do not match their totals.
     *
     * @param totals the total of each entity, read after every increment was acknowledged; absent means zero
     */
    List<Integer> findWrongEntities(Map<Integer, Long> totals) {
        SortedSet<Integer> entities = new TreeSet<>(totals.keySet());
        entities.addAll(repliesByEntity.keySet());
        return entities.stream()
                .filter(entity -> !isExact(entity, totals.getOrDefault(entity, 0L)))
                .toList();
    }

    private boolean isExact(int entity, long total) {
        List<Long> replies = repliesByEntity.getOrDefault(entity, List.of()).stream()
                .sorted()
                .toList();
        return replies.equals(LongStream.rangeClosed(1, total).boxed().toList());
    }
}
