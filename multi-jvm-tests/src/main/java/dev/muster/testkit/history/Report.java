package dev.muster.testkit.history;

import java.util.List;
import java.util.stream.Collectors;

/**
 * The verdicts of several checks on one history, as returned by {@link Checks#all(Transcript)}. Reports are immutable.
 */
public record Report(List<Verdict> verdicts) {
    /** Creates a report with an immutable copy of {@code verdicts}. */
    public Report {
        verdicts = List.copyOf(verdicts);
    }

    /** Returns whether every verdict is {@link Verdict.Valid}. An unknown verdict does not count as valid. */
    public boolean isValid() {
        return verdicts.stream().allMatch(verdict -> verdict instanceof Verdict.Valid);
    }

    /** Returns a human-readable description of all verdicts, with one or more lines for each. */
    public String describe() {
        return verdicts.stream().map(Verdict::describe).collect(Collectors.joining("\n"));
    }

    /**
     * Asserts that every verdict is valid.
     *
     * @throws AssertionError if one is not; the first line of the message names a violation, and the rest lists all
     *     verdicts
     */
    public void requireValid() {
        if (!isValid()) {
            throw new AssertionError("the history does not pass: " + describeFirstProblem() + "\n" + describe());
        }
    }

    /** Prefers a violation to an inconclusive check. */
    private String describeFirstProblem() {
        for (Verdict verdict : verdicts) {
            if (verdict instanceof Verdict.Violation violation) {
                return violation.check() + ": " + violation.evidence().get(0);
            }
        }
        return verdicts.stream()
                .filter(verdict -> verdict instanceof Verdict.Unknown)
                .findFirst()
                .orElseThrow()
                .describe();
    }
}
