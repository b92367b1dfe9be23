package dev.muster.testkit.history;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * The history of one element of one set: the adds and removes that may have affected it, and the reads that did and did
 * not return it.
 */
record SetElementHistory(
        String key,
        String name,
        List<RecordedCall> adds,
        List<RecordedCall> removes,
        List<RecordedCall> readsContaining,
        List<RecordedCall> readsMissing) {

    /** Returns the histories of all elements of all sets, ignoring failed updates and reads without a result. */
    static List<SetElementHistory> allFrom(Transcript transcript) {
        List<SetElementHistory> elements = new ArrayList<>();
        transcript.callsBySet().forEach((key, calls) -> elements.addAll(elementsOfSet(key, calls)));
        return elements;
    }

    /**
     * Returns the calls that prove that some replica held the element, ordered by end time. These are the acknowledged
     * adds and the reads that returned it.
     */
    List<RecordedCall> witnessesByEnd() {
        List<RecordedCall> witnesses = new ArrayList<>(readsContaining);
        adds.stream().filter(RecordedCall::isOk).forEach(witnesses::add);
        witnesses.sort(Comparator.comparingLong(RecordedCall::endedNanos));
        return witnesses;
    }

    boolean isReturnedBy(RecordedCall read) {
        return read.result() instanceof Result.Elements returned
                && returned.elements().contains(name);
    }

    /** Returns all reads, ordered by end time. */
    List<RecordedCall> readsByEnd() {
        List<RecordedCall> reads = new ArrayList<>(readsContaining);
        reads.addAll(readsMissing);
        reads.sort(Comparator.comparingLong(RecordedCall::endedNanos));
        return reads;
    }

    private static List<SetElementHistory> elementsOfSet(String key, List<RecordedCall> calls) {
        Map<String, SetElementHistory> elements = new LinkedHashMap<>();
        List<RecordedCall> reads = new ArrayList<>();
        for (RecordedCall call : calls) {
            if (call.operation() instanceof Operation.SetAdd add && call.mayHaveHappened()) {
                getOrCreate(elements, key, add.element()).adds.add(call);
            } else if (call.operation() instanceof Operation.SetRemove remove && call.mayHaveHappened()) {
                getOrCreate(elements, key, remove.element()).removes.add(call);
            } else if (call.isOk() && call.result() instanceof Result.Elements read) {
                reads.add(call);
                read.elements().forEach(element -> getOrCreate(elements, key, element));
            }
        }
        for (RecordedCall read : reads) {
            if (read.result() instanceof Result.Elements returned) {
                returned.elements()
                        .forEach(element -> getOrCreate(elements, key, element)
                                .readsContaining
                                .add(read));
            }
        }
        elements.values().forEach(element -> element.collectMissingReads(reads));
        return List.copyOf(elements.values());
    }

    /**
     * Collects the reads that did not return the element. Both lists have the same order, so one pass suffices and no
     * set lookups are needed.
     */
    private void collectMissingReads(List<RecordedCall> reads) {
        int nextIndex = 0;
        for (RecordedCall read : reads) {
            if (nextIndex < readsContaining.size()
                    && readsContaining.get(nextIndex).number() == read.number()) {
                nextIndex++;
            } else {
                readsMissing.add(read);
            }
        }
    }

    private static SetElementHistory getOrCreate(Map<String, SetElementHistory> elements, String key, String name) {
        return elements.computeIfAbsent(
                name,
                unused -> new SetElementHistory(
                        key, name, new ArrayList<>(), new ArrayList<>(), new ArrayList<>(), new ArrayList<>()));
    }

    @Override
    public String toString() {
        return "element " + name + " of set " + key;
    }
}
