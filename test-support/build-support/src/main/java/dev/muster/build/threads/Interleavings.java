package dev.muster.build.threads;

import org.jetbrains.lincheck.datastructures.ModelCheckingOptions;

/** Runs Lincheck on random scenarios of six operations on three threads, each in many interleavings. */
public final class Interleavings {
    private static final int FEW = 3;
    private static final int MANY = 20;
    private static final int INVOCATIONS = 1_000;

    private Interleavings() {}

    /**
     * Model-checks the operations of a class on a few scenarios.
     *
     * @throws org.jetbrains.lincheck.LincheckAssertionError if an interleaving gives an incorrect result
     */
    public static void check(Class<?> operations) {
        check(operations, FEW);
    }

    /** Model-checks the operations of a class on many more scenarios. */
    public static void checkMany(Class<?> operations) {
        check(operations, MANY);
    }

    private static void check(Class<?> operations, int choices) {
        new ModelCheckingOptions()
                .iterations(choices)
                .invocationsPerIteration(INVOCATIONS)
                .threads(3)
                .actorsPerThread(2)
                .actorsBefore(0)
                .actorsAfter(0)
                .check(operations);
    }
}
