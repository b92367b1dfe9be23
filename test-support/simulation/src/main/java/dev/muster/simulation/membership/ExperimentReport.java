package dev.muster.simulation.membership;

import java.util.ArrayList;
import java.util.List;
import java.util.Locale;

/** What an experiment finds, printed as it does, a name and a number a line; and which of its targets it missed. */
final class ExperimentReport {
    private final List<String> failures = new ArrayList<>();

    ExperimentReport print(String name, double value) {
        System.out.println(name + " " + format(value));
        return this;
    }

    /** A figure that must be at most {@code bound}. */
    ExperimentReport printAndRequireAtMost(String name, double value, double bound) {
        print(name, value);
        return require(value <= bound, name + " must be at most " + format(bound) + ", was " + format(value));
    }

    /** A figure that must be within {@code tolerance} of {@code target}, such as 0.05 for five percent. */
    ExperimentReport printAndRequireNear(String name, double value, double target, double tolerance) {
        print(name, value);
        return require(
                Math.abs(value - target) <= tolerance * target,
                name + " must be within " + format(100 * tolerance) + " % of " + format(target) + ", was "
                        + format(value));
    }

    /** Notes {@code failureMessage} as missed unless it holds. */
    ExperimentReport require(boolean condition, String failureMessage) {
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
