package dev.muster.benchmarks.handoff;

import dev.muster.benchmarks.measure.Percentile;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * The result of comparing the numbered messages that were sent with those that arrived, over all senders and entities.
 *
 * @param sent the number of messages sent
 * @param lost the number of messages that never arrived
 * @param duplicated the number of repeated arrivals
 * @param reordered the number of messages that first arrived after a later message from the same sender to the same
 *     entity
 * @param stallP99Millis the 99th percentile of the longest delivery time of each sender-entity pair
 * @param stallMaxMillis the longest delivery time of any message
 */
record DeliveryAudit(
        long sent, long lost, long duplicated, long reordered, double stallP99Millis, double stallMaxMillis) {
    private record SenderEntityPair(int sender, int entity) {}

    /** Tracks the messages that one entity received from one sender. */
    private static final class PairStats {
        private final Set<Long> seen = new HashSet<>();
        private long highestSequence;
        private long longestNanos;
        private long duplicated;
        private long reordered;

        void recordArrival(Arrival arrival) {
            longestNanos = Math.max(longestNanos, arrival.arrivedNanos() - arrival.sentNanos());
            if (!seen.add(arrival.sequence())) {
                duplicated++;
            } else if (arrival.sequence() < highestSequence) {
                reordered++;
            }
            highestSequence = Math.max(highestSequence, arrival.sequence());
        }
    }

    /**
     * Compares the arrivals with the send counts.
     *
     * @param sent the number of messages sent, indexed by sender and then by entity
     * @param arrivals the arrivals on all nodes, in any order
     */
    static DeliveryAudit of(long[][] sent, List<Arrival> arrivals) {
        Map<SenderEntityPair, PairStats> statsByPair = new HashMap<>();
        List<Arrival> byArrivalTime = new ArrayList<>(arrivals);
        byArrivalTime.sort(Comparator.comparingLong(Arrival::arrivedNanos));
        for (Arrival arrival : byArrivalTime) {
            statsByPair
                    .computeIfAbsent(new SenderEntityPair(arrival.sender(), arrival.entity()), any -> new PairStats())
                    .recordArrival(arrival);
        }
        long total = Arrays.stream(sent).flatMapToLong(Arrays::stream).sum();
        long distinct = statsByPair.values().stream()
                .mapToLong(stats -> stats.seen.size())
                .sum();
        double[] longest = statsByPair.values().stream()
                .mapToDouble(stats -> stats.longestNanos)
                .toArray();
        return new DeliveryAudit(
                total,
                total - distinct,
                statsByPair.values().stream()
                        .mapToLong(stats -> stats.duplicated)
                        .sum(),
                statsByPair.values().stream()
                        .mapToLong(stats -> stats.reordered)
                        .sum(),
                Percentile.of(longest, 0.99) / 1e6,
                Percentile.of(longest, 1) / 1e6);
    }

    /** Returns the counts, keyed by their labels in the results table. */
    Map<String, Double> counts() {
        Map<String, Double> counts = new LinkedHashMap<>();
        counts.put("sent", (double) sent);
        counts.put("lost", (double) lost);
        counts.put("duplicated", (double) duplicated);
        counts.put("reordered", (double) reordered);
        return counts;
    }
}
