package dev.muster.faults;

import java.util.HashMap;
import java.util.Map;

/**
 * Statistics about the frames that a {@link Meter} has received.
 *
 * @param received the number of frames with a valid checksum, including duplicates
 * @param distinct the number of distinct sequence numbers among them
 * @param duplicates the number of frames whose sequence number had already arrived
 * @param reordered the number of first copies that arrived after a higher sequence number
 * @param corrupt the number of frames with an invalid checksum, which are otherwise counted only in {@code bytes}
 * @param bytes the total size of all frames
 * @param leastMicros the minimum one-way latency of first copies
 * @param medianMicros the median one-way latency
 * @param mostMicros the maximum one-way latency
 * @param spanMicros the time from the first arrival to the last
 */
public record MeterFigures(
        int received,
        int distinct,
        int duplicates,
        int reordered,
        int corrupt,
        long bytes,
        long leastMicros,
        long medianMicros,
        long mostMicros,
        long spanMicros) {
    /** Returns the throughput between the first arrival and the last. */
    public double bytesPerSecond() {
        return bytes * 1e6 / Math.max(1, spanMicros);
    }

    static MeterFigures parse(String line) {
        Map<String, Long> values = values(line);
        return new MeterFigures(
                values.get("received").intValue(),
                values.get("distinct").intValue(),
                values.get("duplicates").intValue(),
                values.get("reordered").intValue(),
                values.get("corrupt").intValue(),
                values.get("bytes"),
                values.get("leastMicros"),
                values.get("medianMicros"),
                values.get("mostMicros"),
                values.get("spanMicros"));
    }

    /** Parses the {@code name=number} pairs of a line and ignores all other words. */
    static Map<String, Long> values(String line) {
        Map<String, Long> values = new HashMap<>();
        for (String word : line.split(" ", -1)) {
            String[] parts = word.split("=", 2);
            if (parts.length == 2 && parts[1].matches("-?\\d+")) {
                values.put(parts[0], Long.valueOf(parts[1]));
            }
        }
        return values;
    }

    @Override
    public String toString() {
        return "received=" + received + " distinct=" + distinct + " duplicates=" + duplicates + " reordered="
                + reordered + " corrupt=" + corrupt + " bytes=" + bytes + " leastMicros=" + leastMicros
                + " medianMicros=" + medianMicros + " mostMicros=" + mostMicros + " spanMicros=" + spanMicros;
    }
}
