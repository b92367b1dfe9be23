package dev.muster.faults.plan;

import dev.muster.faults.Fault;
import dev.muster.faults.FaultPlan;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;

/**
 * Minimizes a failing {@link FaultPlan}, so that the cause of the failure is easier to see.
 *
 * <p>It removes faults by delta debugging (Zeller and Hildebrandt: Simplifying and Isolating Failure-Inducing Input,
 * 2002), then shortens the remaining faults, and repeats until neither makes progress. Each distinct candidate plan
 * costs one run.
 *
 * <pre>{@code
 * FaultPlan minimal = Shrinking.of(plan, candidate -> !runTest(candidate), 200).plan();
 * }</pre>
 */
public final class Shrinking {
    private final Predicate<FaultPlan> fails;
    private final int maxTries;
    private final Map<FaultPlan, Boolean> failedByPlan = new HashMap<>();
    private FaultPlan smallest;

    /**
     * The result of shrinking.
     *
     * @param plan the smallest failing plan that was found
     * @param tries the number of runs
     * @param isMinimal true if every remaining fault is needed and every finite duration is within one eighth of its
     *     minimum; false if the limit on runs was reached
     */
    public record Result(FaultPlan plan, int tries, boolean isMinimal) {}

    private Shrinking(FaultPlan failing, Predicate<FaultPlan> fails, int maxTries) {
        this.smallest = failing;
        this.fails = fails;
        this.maxTries = maxTries;
    }

    /**
     * Shrinks a failing plan. The predicate is called on the calling thread.
     *
     * @param failing the plan to shrink
     * @param fails runs a plan deterministically and returns whether it fails in the same way as {@code failing}
     * @param maxTries the maximum number of runs, at least 1
     * @throws IllegalArgumentException if {@code failing} does not fail
     */
    public static Result of(FaultPlan failing, Predicate<FaultPlan> fails, int maxTries) {
        Shrinking shrinking = new Shrinking(failing, fails, maxTries);
        if (!shrinking.runAndCheckFails(failing)) {
            throw new IllegalArgumentException("the plan to shrink must fail:\n" + failing.print());
        }
        shrinking.shrink();
        return new Result(shrinking.smallest, shrinking.failedByPlan.size(), !shrinking.isExhausted());
    }

    private void shrink() {
        FaultPlan before;
        do {
            before = smallest;
            dropFaults();
            shortenFaults();
        } while (!smallest.equals(before) && !isExhausted());
    }

    /**
     * Implements ddmin: splits the plan into ever smaller parts, and tries each part alone and then the plan without
     * it.
     */
    private void dropFaults() {
        if (tryShrinkTo(List.of())) {
            return;
        }
        int parts = 2;
        while (smallest.faults().size() > 1 && !isExhausted()) {
            int partCount = Math.min(parts, smallest.faults().size());
            if (tryEachSubset(partCount)) {
                parts = 2;
            } else if (tryEachComplement(partCount)) {
                parts = Math.max(partCount - 1, 2);
            } else if (partCount < smallest.faults().size()) {
                parts = 2 * partCount;
            } else {
                return;
            }
        }
    }

    private boolean tryEachSubset(int partCount) {
        List<Fault> all = smallest.faults();
        for (int part = 0; part < partCount; part++) {
            if (tryShrinkTo(all.subList(partStart(all, part, partCount), partStart(all, part + 1, partCount)))) {
                return true;
            }
        }
        return false;
    }

    private boolean tryEachComplement(int partCount) {
        List<Fault> all = smallest.faults();
        for (int part = 0; part < partCount; part++) {
            List<Fault> others = new ArrayList<>(all.subList(0, partStart(all, part, partCount)));
            others.addAll(all.subList(partStart(all, part + 1, partCount), all.size()));
            if (tryShrinkTo(others)) {
                return true;
            }
        }
        return false;
    }

    private static int partStart(List<Fault> all, int part, int partCount) {
        return (int) ((long) all.size() * part / partCount);
    }

    /**
     * Shortens each fault by bisection, to within one eighth of its duration. Faults that never end are left unchanged.
     */
    private void shortenFaults() {
        for (int index = 0; index < smallest.faults().size(); index++) {
            if (!smallest.faults().get(index).isForever()) {
                shortenFault(index);
            }
        }
    }

    private void shortenFault(int index) {
        long tooShort = 0;
        long longEnough = smallest.faults().get(index).durationNanos();
        while (longEnough - tooShort > Math.max(1, longEnough / 8) && !isExhausted()) {
            long middle = roundToMillis(tooShort + (longEnough - tooShort) / 2, tooShort, longEnough);
            List<Fault> shorter = new ArrayList<>(smallest.faults());
            shorter.set(index, shorter.get(index).lasting(middle));
            if (tryShrinkTo(shorter)) {
                longEnough = middle;
            } else {
                tooShort = middle;
            }
        }
    }

    /**
     * Rounds down to a whole millisecond for readability, provided that the result stays strictly between the bounds.
     */
    private static long roundToMillis(long nanos, long lowerBound, long upperBound) {
        long rounded = nanos - nanos % 1_000_000;
        return rounded > lowerBound && rounded < upperBound ? rounded : nanos;
    }

    private boolean tryShrinkTo(List<Fault> faults) {
        FaultPlan candidate = new FaultPlan(faults);
        boolean hasShrunk = runAndCheckFails(candidate);
        if (hasShrunk) {
            smallest = candidate;
        }
        return hasShrunk;
    }

    private boolean runAndCheckFails(FaultPlan candidate) {
        Boolean cached = failedByPlan.get(candidate);
        if (cached != null) {
            return cached;
        }
        if (isExhausted()) {
            return false;
        }
        boolean hasFailed = fails.test(candidate);
        failedByPlan.put(candidate, hasFailed);
        return hasFailed;
    }

    private boolean isExhausted() {
        return failedByPlan.size() >= maxTries;
    }
}
