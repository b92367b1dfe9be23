package dev.muster.faults;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;

/**
 * Makes a failing plan small: by delta debugging (Zeller and Hildebrandt: Simplifying and Isolating Failure-Inducing
 * Input, 2002) over its faults, then by shorter durations, and again until neither helps. Each try is one run.
 */
public final class Shrinking {
    private final Predicate<FaultPlan> fails;
    private final int maxTries;
    private final Map<FaultPlan, Boolean> failedByPlan = new HashMap<>();
    private FaultPlan smallest;

    /**
     * What came out.
     *
     * @param plan the smallest plan found that fails
     * @param tries how many runs it took
     * @param isMinimal whether every single fault of it is needed, and every duration to an eighth; otherwise the tries ran
     *     out
     */
    public record Result(FaultPlan plan, int tries, boolean isMinimal) {}

    private Shrinking(FaultPlan failing, Predicate<FaultPlan> fails, int maxTries) {
        this.smallest = failing;
        this.fails = fails;
        this.maxTries = maxTries;
    }

    /**
     * Shrinks {@code failing}.
     *
     * @param fails runs a plan, always the same way, and says whether it fails as {@code failing} does
     * @param maxTries the most runs, at least 1
     * @throws IllegalArgumentException when {@code failing} does not fail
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

    /** The algorithm ddmin: ever smaller parts of the plan, each alone, then all but each. */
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

    /** By bisection, to an eighth. A fault that never ends is left as it is. */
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

    /** To a millisecond where there is one between the two, for the reader. */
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
