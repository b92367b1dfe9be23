package dev.muster.benchmarks.crdt;

import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.UUID;
import java.util.stream.IntStream;

/** Derives set elements and counter names from an index, so that all nodes generate the same ones. */
final class CrdtTestData {
    /** The length of an element, both in characters and in bytes. */
    static final int ELEMENT_BYTES = 36;

    private CrdtTestData() {}

    /** Returns the element with this index. Elements are UUIDs, as is typical for applications. */
    static String element(int index) {
        return UUID.nameUUIDFromBytes(Integer.toString(index).getBytes(StandardCharsets.UTF_8))
                .toString();
    }

    /** Returns {@code count} consecutive elements, starting at index {@code from}. */
    static List<String> elements(int from, int count) {
        return IntStream.range(from, from + count)
                .mapToObj(CrdtTestData::element)
                .toList();
    }

    static String counterName(int index) {
        return "counter-" + index;
    }
}
