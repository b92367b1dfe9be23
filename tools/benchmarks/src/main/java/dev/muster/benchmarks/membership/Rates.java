package dev.muster.benchmarks.membership;

import dev.muster.benchmarks.process.Words;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/** What a member costs a second: the mean of all members between two looks at what they had spent. */
final class Rates {
    private static final double NANOS_IN_SECOND = 1e9;
    private static final double NANOS_IN_MILLI = 1e6;

    private Rates() {}

    /**
     * Each figure with its name for the table.
     *
     * @param before what each member had spent at first
     * @param after what the same members had spent later, in the same order
     */
    static Map<String, Double> between(List<Words> before, List<Words> after) {
        Map<String, Double> rates = new LinkedHashMap<>();
        double bytes = 0;
        for (Part part : Part.values()) {
            bytes += rate(before, after, part.name());
        }
        rates.put("bytes", bytes);
        for (Part part : Part.values()) {
            rates.put("bytes of " + part.title(), rate(before, after, part.name()));
        }
        rates.put("messages", rate(before, after, "messages"));
        rates.put("CPU ms", rate(before, after, "cpu") / NANOS_IN_MILLI);
        return rates;
    }

    private static double rate(List<Words> before, List<Words> after, String name) {
        double sum = 0;
        for (int member = 0; member < before.size(); member++) {
            Words first = before.get(member);
            Words last = after.get(member);
            double seconds = (last.value("now") - first.value("now")) / NANOS_IN_SECOND;
            sum += (last.value(name) - first.value(name)) / seconds;
        }
        return sum / before.size();
    }
}
