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
 * What became of numbered messages, for all senders and entities together.
 *
 * @param sent how many there were
 * @param lost how many never arrived
 * @param duplicated how many arrivals were of a message that had arrived before
 * @param reordered how many arrived for the first time after one with a higher number, of the same sender to the same entity
 * @param stallP99Millis of each sender and entity the longest time a message took; of these the 99th percentile
 * @param stallMaxMillis and the longest
 */
record DeliveryAudit(
        long sent, long lost, long duplicated, long reordered, double stallP99Millis, double stallMaxMillis) {
    private record SenderEntityPair(int sender, int entity) {}

    /** What one entity has got from one sender. */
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
     * Judges a run.
     *
     * @param sent how many messages each sender has sent to each entity, by sender, then entity
     * @param arrivals what reached entities on all nodes, in any order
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

    /** The counts by name, for a table. */
    Map<String, Double> counts() {
        Map<String, Double> counts = new LinkedHashMap<>();
        counts.put("sent", (double) sent);
        counts.put("lost", (double) lost);
        counts.put("duplicated", (double) duplicated);
        counts.put("reordered", (double) reordered);
        return counts;
    }
}
