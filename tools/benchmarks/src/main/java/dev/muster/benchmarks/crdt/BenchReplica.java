package dev.muster.benchmarks.crdt;

import java.util.List;
import java.util.function.Consumer;
import java.util.function.Predicate;

/** The replicated data of one node, behind an interface that both Muster and Pekko implement. Sets contain strings. */
interface BenchReplica {
    /**
     * Returns a task that increments the counter by one. The write may still be in flight when the task returns; see
     * {@link #awaitLocalWrites}.
     */
    Runnable counterIncrementer(String counterName);

    /** Returns a function that adds an element to the set. The write may still be in flight when it returns. */
    Consumer<String> setAdder(String setName);

    /** Blocks until all previous writes have been applied to the local replica. */
    void awaitLocalWrites();

    /** Adds the elements to the set in the fastest way that this subject offers. */
    void addAll(String setName, List<String> elements);

    /** Returns a predicate that tests whether an element is in the local replica of the set. */
    Predicate<String> membershipTest(String setName);

    /** Returns the size of the set in the local replica. */
    int setSize(String setName);

    /** Returns the value of the counter in the local replica. */
    long counterValue(String counterName);

    /**
     * Returns whether the local replica has the first {@code count} counters named by {@link CrdtTestData#counterName}.
     */
    boolean hasCounters(int count);

    /** Returns the heap size of one element in this subject's representation. */
    int heapBytesPerElement();
}
