package dev.muster.testkit.history;

import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Collects the findings of one check and derives its verdict. A violation takes precedence over an inconclusive result.
 */
final class Findings {
    /** The remarks of a valid verdict whose check found nothing to examine. */
    static final List<String> NO_DATA = List.of("no data");

    private static final int MAX_REPORTED_VIOLATIONS = 10;

    private final String checkName;
    private final List<String> violations = new ArrayList<>();
    private final List<String> remarks = new ArrayList<>();
    private int violationCount;
    private boolean hasExaminedAny;
    private @Nullable String inconclusiveReason;

    Findings(String checkName) {
        this.checkName = checkName;
    }

    void addViolation(String evidence) {
        violationCount++;
        if (violations.size() < MAX_REPORTED_VIOLATIONS) {
            violations.add(evidence);
        }
    }

    /** Marks the check as inconclusive. Only the first reason is kept. */
    void markInconclusive(String reason) {
        if (inconclusiveReason == null) {
            inconclusiveReason = reason;
        }
    }

    /**
     * Marks the check as inconclusive if the object was updated but no result reveals its state, because any behavior
     * would then pass.
     */
    void markInconclusiveIfNeverRead(String object, List<RecordedCall> calls) {
        List<RecordedCall> acknowledged =
                calls.stream().filter(RecordedCall::isOk).toList();
        if (!acknowledged.isEmpty() && acknowledged.stream().allMatch(call -> call.result() instanceof Result.Done)) {
            markInconclusive("no read of " + object + ", so its updates cannot be verified");
        }
    }

    /** Records how many things of one kind, such as "reads", the check has examined. */
    void addExamined(int count, String kind) {
        hasExaminedAny |= count > 0;
        remarks.add(count + " " + kind);
    }

    void addRemarkIfPositive(int count, String description) {
        if (count > 0) {
            remarks.add(count + " " + description);
        }
    }

    Verdict toVerdict() {
        if (violationCount > 0) {
            List<String> evidence = new ArrayList<>(violations);
            if (violationCount > MAX_REPORTED_VIOLATIONS) {
                evidence.add("and " + (violationCount - MAX_REPORTED_VIOLATIONS) + " more");
            }
            return new Verdict.Violation(checkName, evidence);
        }
        return inconclusiveReason == null
                ? new Verdict.Valid(checkName, hasExaminedAny ? remarks : NO_DATA)
                : new Verdict.Unknown(checkName, inconclusiveReason);
    }
}
