package dev.muster.runtime.generator.ownership;

import java.util.List;
import java.util.stream.Stream;

/** A list that only grows, so that a value shows exactly which writes it includes. */
public record Numbers(List<Integer> values) {
    static final Numbers NONE = new Numbers(List.of());

    Numbers with(int number) {
        return new Numbers(Stream.concat(values.stream(), Stream.of(number)).toList());
    }

    boolean startsWith(Numbers prefix) {
        return values.size() >= prefix.values.size()
                && values.subList(0, prefix.values.size()).equals(prefix.values);
    }
}
