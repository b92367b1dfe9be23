package dev.muster.benchmarks.manynodes;

import dev.muster.benchmarks.process.NamedValues;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Numbers of messages between nodes.
 *
 * @param byName the count for each {@linkplain #nameOf kind and type}
 */
record MessageCounts(Map<String, Long> byName) {
    private static final int MOST_FREQUENT = 16;

    static String nameOf(MessageKind kind, String type) {
        return kind.label() + "/" + type;
    }

    static MessageCounts fromValues(NamedValues values) {
        Map<String, Long> counts = new TreeMap<>();
        values.names().forEach(name -> counts.put(name, Long.valueOf(values.getString(name))));
        return new MessageCounts(counts);
    }

    NamedValues toValues() {
        NamedValues values = NamedValues.empty();
        for (Map.Entry<String, Long> count : byName.entrySet()) {
            values = values.with(count.getKey(), count.getValue());
        }
        return values;
    }

    MessageCounts plus(MessageCounts other) {
        return add(other, 1);
    }

    MessageCounts minus(MessageCounts earlier) {
        return add(earlier, -1);
    }

    long total() {
        return byName.values().stream().mapToLong(Long::longValue).sum();
    }

    long of(MessageKind kind) {
        return byName.entrySet().stream()
                .filter(count -> count.getKey().startsWith(nameOf(kind, "")))
                .mapToLong(Map.Entry::getValue)
                .sum();
    }

    String describeKinds() {
        return Stream.of(MessageKind.values())
                .map(kind -> kind.label() + " " + of(kind))
                .collect(Collectors.joining(", "));
    }

    /** Lists the most frequent types. */
    @Override
    public String toString() {
        return byName.entrySet().stream()
                .filter(count -> count.getValue() > 0)
                .sorted(Map.Entry.<String, Long>comparingByValue().reversed())
                .limit(MOST_FREQUENT)
                .map(count -> count.getKey() + " " + count.getValue())
                .collect(Collectors.joining(", "));
    }

    private MessageCounts add(MessageCounts other, int sign) {
        Map<String, Long> sums = new TreeMap<>(byName);
        other.byName.forEach((name, count) -> sums.merge(name, sign * count, Long::sum));
        return new MessageCounts(sums);
    }
}
