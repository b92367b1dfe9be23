package dev.muster.benchmarks.membership;

import dev.muster.benchmarks.process.NamedValues;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/** What a member costs a second: the mean of all members between two looks at what they had spent. */
final class IdleCostRates {
    private static final double NANOS_IN_SECOND = 1e9;
    private static final double NANOS_IN_MILLI = 1e6;

    private IdleCostRates() {}

    /**
     * Each figure with its name for the table.
     *
     * @param before what each member had spent at first
     * @param after what the same members had spent later, in the same order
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
        rates.put("CPU ms", meanRate(before, after, "cpu") / NANOS_IN_MILLI);
        return rates;
    }

    private static double meanRate(List<NamedValues> before, List<NamedValues> after, String name) {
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
