package dev.muster.benchmarks.crdt;

import java.util.List;
import java.util.function.Predicate;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * The elements that the set of the join scenario must contain: the prefilled ones with an even index, and those that
 * the steady writers have left.
 *
 * @param added the number of prefilled elements, including the removed ones
 * @param writerSteps the number of steps that each {@link SteadyWriter} has completed
 */
record ExpectedSet(int added, List<Integer> writerSteps) {
    /** How a replica differs from the expected set. */
    record Difference(int missing, int unexpected) {
        boolean isEmpty() {
            return missing == 0 && unexpected == 0;
        }
    }

    /** Returns the set as it is before the steady writers start. */
    static ExpectedSet prefilled(int added) {
        return new ExpectedSet(added, List.of());
    }

    int size() {
        return (added + 1) / 2 + (int) writtenElements().count();
    }

    Stream<String> elements() {
        Stream<String> prefilled =
                IntStream.iterate(0, index -> index < added, index -> index + 2).mapToObj(CrdtTestData::element);
        return Stream.concat(prefilled, writtenElements());
    }

    /** Compares a replica with this set, element by element. */
    Difference compareWith(Predicate<String> replicaContains, int replicaSize) {
        int found = (int) elements().filter(replicaContains).count();
        return new Difference(size() - found, replicaSize - found);
    }

    private Stream<String> writtenElements() {
        return IntStream.range(0, writerSteps.size())
                .boxed()
                .flatMap(writer -> SteadyWriter.liveElements(writer, writerSteps.get(writer)).stream());
    }
}
