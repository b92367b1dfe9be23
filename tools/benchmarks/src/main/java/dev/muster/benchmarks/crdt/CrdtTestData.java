package dev.muster.benchmarks.crdt;

import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.UUID;
import java.util.stream.IntStream;

/** The elements and names that all nodes know by their number. */
final class CrdtTestData {
    /** Length of an element, in characters and in bytes. */
    static final int ELEMENT_BYTES = 36;

    private CrdtTestData() {}

    /** An element: a UUID, as applications have them. */
    static String element(int index) {
        return UUID.nameUUIDFromBytes(Integer.toString(index).getBytes(StandardCharsets.UTF_8))
                .toString();
    }

    /** The elements from {@code from} on. */
    static List<String> elements(int from, int count) {
        return IntStream.range(from, from + count)
                .mapToObj(CrdtTestData::element)
                .toList();
    }

    static String counterName(int index) {
        return "counter-" + index;
    }
}
