package dev.muster.benchmarks.crdt;

import java.util.List;
import java.util.function.Consumer;
import java.util.function.Predicate;

/** The replicated data of one node, as both subjects offer it. Sets hold text. */
interface BenchReplica {
    /** Adds one to a counter each time it is run. Returns when the write is taken or under way; see {@link #awaitLocalWrites}. */
    Runnable counterIncrementer(String counterName);

    /** Adds to a set, in the same way. */
    Consumer<String> setAdder(String setName);

    /** Returns when all writes so far are in this node's own data. */
    void awaitLocalWrites();

    /** Adds many elements to a set in the way that is fastest for this subject. */
    void addAll(String setName, List<String> elements);

    /** The set as this node sees it now. */
    Predicate<String> membershipTest(String setName);

    /** The size of the set as this node sees it now. */
    int setSize(String setName);

    /** The value of a counter as this node sees it now. */
    long counterValue(String counterName);

    /** Whether this node sees a value in each of so many counters, named by {@link CrdtTestData#counterName}. */
    boolean hasCounters(int count);

    /** What an element takes in memory in the form in which this subject keeps it. */
    int heapBytesPerElement();
}
