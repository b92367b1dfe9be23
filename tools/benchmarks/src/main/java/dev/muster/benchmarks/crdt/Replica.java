package dev.muster.benchmarks.crdt;

import java.util.List;
import java.util.function.Consumer;
import java.util.function.Predicate;

/** The replicated data of one node, as both subjects offer it. Sets hold text. */
interface Replica {
    /** Adds one to a counter each time it is run. Returns when the write is taken or under way; see {@link #settle}. */
    Runnable incrementing(String counter);

    /** Adds to a set, in the same way. */
    Consumer<String> adding(String set);

    /** Returns when all writes so far are in this node's own data. */
    void settle();

    /** Adds many elements to a set in the way that is fastest for this subject. */
    void fill(String set, List<String> elements);

    /** The set as this node sees it now. */
    Predicate<String> elements(String set);

    /** The size of the set as this node sees it now. */
    int size(String set);

    /** The value of a counter as this node sees it now. */
    long value(String counter);

    /** Whether this node sees a value in each of so many counters, named by {@link Texts#counter}. */
    boolean hasCounters(int count);

    /** What an element takes in memory in the form in which this subject keeps it. */
    int elementBytes();
}
