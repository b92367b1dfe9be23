package dev.muster.simulation.membership;

import java.util.ArrayList;
import java.util.List;
import java.util.Locale;

/**
 * Prints the measurements of an experiment as they arrive, one name and value per line, and collects the targets that
 * it missed.
 */
final class ExperimentReport {
    private final List<String> failures = new ArrayList<>();

    ExperimentReport print(String name, double value) {
        System.out.println(name + " " + format(value));
        return this;
    }

    /** Prints a measurement, and records a failure if it exceeds {@code bound}. */
    ExperimentReport printAndRequireAtMost(String name, double value, double bound) {
        print(name, value);
        return recordFailureUnless(
                value <= bound, name + " must be at most " + format(bound) + ", was " + format(value));
    }

    /**
     * Prints a measurement, and records a failure if it deviates from {@code target} by more than the fraction
     * {@code tolerance}, such as 0.05 for five percent.
     */
    ExperimentReport printAndRequireNear(String name, double value, double target, double tolerance) {
        print(name, value);
        return recordFailureUnless(
                Math.abs(value - target) <= tolerance * target,
                name + " must be within " + format(100 * tolerance) + " % of " + format(target) + ", was "
                        + format(value));
    }

    /** Records a failure if the condition is false. */
    ExperimentReport recordFailureUnless(boolean condition, String failureMessage) {
        if (!condition) {
            failures.add(failureMessage);
        }
        return this;
    }

    List<String> failures() {
        return List.copyOf(failures);
    }

    private static String format(double value) {
        return value == Math.rint(value) && Math.abs(value) < 1e12
                ? Long.toString((long) value)
                : String.format(Locale.ROOT, "%.3f", value);
    }
}
