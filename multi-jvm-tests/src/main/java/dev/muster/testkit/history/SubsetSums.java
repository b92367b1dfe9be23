package dev.muster.testkit.history;

import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.TreeSet;

/**
 * Decides whether some subset of a list of deltas has a given sum. The result is immediate and exact if all deltas are
 * equal. Otherwise it is exact up to a limit on the number of distinct sums, beyond which only the range is checked.
 */
final class SubsetSums {
    private static final int MAX_SUMS = 20_000;

    enum Reachability {
        REACHABLE,
        UNREACHABLE,
        /** The target is within the range, but there are too many sums for an exact result. */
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
        // The target is in range and all deltas are equal, so any multiple of the delta is reachable.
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
