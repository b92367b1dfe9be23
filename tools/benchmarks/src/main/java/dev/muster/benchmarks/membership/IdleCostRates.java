package dev.muster.benchmarks.membership;

import dev.muster.benchmarks.process.NamedValues;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/** Computes the traffic and CPU time per second from two usage samples of each member, averaged over the members. */
final class IdleCostRates {
    private static final double NANOS_IN_SECOND = 1e9;
    private static final double NANOS_IN_MILLI = 1e6;

    private IdleCostRates() {}

    /**
     * Returns each rate, keyed by its label in the results table.
     *
     * @param before the first sample of each member
     * @param after the second sample of each member, in the same order
     */
    static Map<String, Double> between(List<NamedValues> before, List<NamedValues> after) {
        Map<String, Double> rates = new LinkedHashMap<>();
        double bytes = 0;
        for (TrafficCategory category : TrafficCategory.values()) {
            bytes += meanRate(before, after, category.name());
        }
        rates.put("bytes", bytes);
        for (TrafficCategory category : TrafficCategory.values()) {
            rates.put("bytes of " + category.title(), meanRate(before, after, category.name()));
        }
        rates.put("messages", meanRate(before, after, "messages"));
        rates.put("CPU ms", cpuMillis(before, after));
        return rates;
    }

    /** Returns the mean CPU time per member and second. */
    static double cpuMillis(List<NamedValues> before, List<NamedValues> after) {
        return meanRate(before, after, "cpu") / NANOS_IN_MILLI;
    }

    static double meanRate(List<NamedValues> before, List<NamedValues> after, String name) {
        double sum = 0;
        for (int member = 0; member < before.size(); member++) {
            NamedValues first = before.get(member);
            NamedValues last = after.get(member);
            double seconds = (last.getDouble("now") - first.getDouble("now")) / NANOS_IN_SECOND;
            sum += (last.getDouble(name) - first.getDouble(name)) / seconds;
        }
        return sum / before.size();
    }
}
