package dev.muster.testkit.history;

import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.TreeSet;

/**
 * Which sums the subsets of some deltas have. Exact at once when all deltas are equal; else exact up to a bound on the
 * sums that are kept, beyond which only the range from all negative to all positive deltas is known.
 */
final class SubsetSums {
    private static final int MAX_SUMS = 20_000;

    enum Reachability {
        REACHABLE,
        UNREACHABLE,
        /** Within the range, and there are too many sums to tell. */
        IN_RANGE
    }

    private SubsetSums() {}

    static Reachability reachability(List<Long> deltas, long target) {
        long min = deltas.stream()
                .filter(delta -> delta < 0)
                .mapToLong(Long::longValue)
                .sum();
        long max = deltas.stream()
                .filter(delta -> delta > 0)
                .mapToLong(Long::longValue)
                .sum();
        if (target < min || target > max) {
            return Reachability.UNREACHABLE;
        }
        Map<Long, Integer> counts = new TreeMap<>();
        deltas.stream().filter(delta -> delta != 0).forEach(delta -> counts.merge(delta, 1, Integer::sum));
        if (counts.isEmpty()) {
            return Reachability.REACHABLE;
        }
        // In range and of one sign, so a multiple is one of at most as many as there are.
        if (counts.size() == 1) {
            return target % counts.keySet().iterator().next() == 0 ? Reachability.REACHABLE : Reachability.UNREACHABLE;
        }
        return search(counts, target);
    }

    private static Reachability search(Map<Long, Integer> counts, long target) {
        TreeSet<Long> sums = new TreeSet<>();
        sums.add(0L);
        for (Map.Entry<Long, Integer> group : counts.entrySet()) {
            TreeSet<Long> nextSums = new TreeSet<>();
            for (long sum : sums) {
                for (int times = 0; times <= group.getValue(); times++) {
                    nextSums.add(sum + times * group.getKey());
                }
                if (nextSums.size() > MAX_SUMS) {
                    return Reachability.IN_RANGE;
                }
            }
            sums = nextSums;
        }
        return sums.contains(target) ? Reachability.REACHABLE : Reachability.UNREACHABLE;
    }
}
