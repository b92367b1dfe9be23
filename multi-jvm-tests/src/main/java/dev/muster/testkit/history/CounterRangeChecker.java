package dev.muster.testkit.history;

import java.util.ArrayList;
import java.util.List;

/**
 * Checks that each counter read equals the sum of the additions that it must see plus a subset of those that it may
 * see.
 *
 * <p>This combines Jepsen's {@code counter}, which bounds a read by the additions acknowledged before it started and
 * those attempted before it ended, with Maelstrom's {@code pn-counter}, which compares the final reads of an eventually
 * consistent counter with all acknowledged additions plus any subset of those with unknown outcome. {@link Consistency}
 * determines what a read must see. We depart from them in two ways: deltas may be negative under every consistency
 * model, and the value is checked against the set of possible sums and not only their range, within the limits of
 * {@link SubsetSums}.
 *
 * <p>If a counter only grows, a read below the range has missed an acknowledged addition. As in
 * {@link LostWriteChecker}, the read is <em>stale</em> if a read that ends after it started includes all acknowledged
 * additions again; otherwise the addition is <em>lost</em>.
 */
final class CounterRangeChecker {
    private static final String CHECK_NAME = "counter range";

    private final Consistency consistency;
    private final List<Long> settledNanos;
    private final Findings findings = new Findings(CHECK_NAME);
    private int readCount;
    private int rangeOnlyReads;
    private int unsettledReads;

    private CounterRangeChecker(Consistency consistency, List<Long> settledNanos) {
        this.consistency = consistency;
        this.settledNanos = settledNanos;
    }

    static Verdict check(Transcript transcript, Consistency consistency) {
        CounterRangeChecker checker = new CounterRangeChecker(consistency, transcript.settledNanos());
        transcript.callsByCounter().forEach(checker::checkCounter);
        checker.findings.addExamined(checker.readCount, "reads");
        checker.findings.addRemarkIfPositive(
                checker.rangeOnlyReads, "of them checked against the range only: too many possible sums");
        checker.findings.addRemarkIfPositive(checker.unsettledReads, "of them before the replicas had settled");
        return checker.findings.toVerdict();
    }

    private void checkCounter(String key, List<RecordedCall> calls) {
        findings.markInconclusiveIfNeverRead("counter " + key, calls);
        List<RecordedCall> adds = calls.stream()
                .filter(call -> call.operation() instanceof Operation.CounterAdd && call.mayHaveHappened())
                .toList();
        List<RecordedCall> successfulReads = calls.stream()
                .filter(call -> call.operation() instanceof Operation.CounterRead && call.isOk())
                .toList();
        List<RecordedCall> currentReads = successfulReads.stream()
                .filter(read -> valueOf(read) >= certainSum(read, adds))
                .toList();
        successfulReads.forEach(read -> checkRead(read, adds, currentReads));
        requireSettledRead(adds, successfulReads);
    }

    private void checkRead(RecordedCall read, List<RecordedCall> adds, List<RecordedCall> currentReads) {
        readCount++;
        long certain = certainSum(read, adds);
        List<Long> possible = new ArrayList<>();
        for (RecordedCall add : adds) {
            if (!consistency.mustSee(add, read, settledNanos) && add.invokedNanos() <= read.endedNanos()) {
                possible.add(deltaOf(add));
            }
        }
        long min = certain
                + possible.stream().mapToLong(delta -> Math.min(delta, 0)).sum();
        long max = certain
                + possible.stream().mapToLong(delta -> Math.max(delta, 0)).sum();
        long value = valueOf(read);
        if (value < min || value > max) {
            boolean hasMissedAdd = value >= 0 && value < min && adds.stream().allMatch(add -> deltaOf(add) >= 0);
            String label = hasMissedAdd ? labelMiss(read, certain, currentReads) : "";
            findings.addViolation(label + "out of range: " + read + ", but " + certain + " is certain, and with the "
                    + possible.size() + " adds that it may have seen, " + min + " to " + max + " are possible");
        } else {
            checkSubsetSum(read, certain, possible);
        }
    }

    private long certainSum(RecordedCall read, List<RecordedCall> adds) {
        return adds.stream()
                .filter(add -> consistency.mustSee(add, read, settledNanos))
                .mapToLong(CounterRangeChecker::deltaOf)
                .sum();
    }

    private static String labelMiss(RecordedCall read, long certain, List<RecordedCall> currentReads) {
        boolean isSeenAgain =
                currentReads.stream().anyMatch(other -> !other.precedes(read) && valueOf(other) >= certain);
        return isSeenAgain ? "stale: " : "lost: ";
    }

    private void checkSubsetSum(RecordedCall read, long certain, List<Long> possible) {
        switch (SubsetSums.reachability(possible, valueOf(read) - certain)) {
            case REACHABLE -> {}
            case IN_RANGE -> rangeOnlyReads++;
            case UNREACHABLE ->
                findings.addViolation("no possible sum: " + read + ", but " + certain
                        + " is certain, and no subset of the " + possible.size() + " adds "
                        + HistoryLimits.truncateReason(possible.toString())
                        + " gives the difference");
        }
    }

    /** Makes the verdict unknown unless some read is required to see all acknowledged additions. */
    private void requireSettledRead(List<RecordedCall> adds, List<RecordedCall> successfulReads) {
        if (consistency == Consistency.LINEARIZABLE) {
            return;
        }
        List<RecordedCall> acknowledged =
                adds.stream().filter(RecordedCall::isOk).toList();
        long early = successfulReads.stream()
                .filter(read -> acknowledged.stream().anyMatch(add -> !consistency.mustSee(add, read, settledNanos)))
                .count();
        unsettledReads += (int) early;
        if (!acknowledged.isEmpty() && early == successfulReads.size()) {
            findings.markInconclusive(
                    "no read of counter " + acknowledged.get(0).operation().key()
                            + " has to see all acknowledged adds: call settled() when the replicas have converged, and read then");
        }
    }

    private static long deltaOf(RecordedCall add) {
        if (add.operation() instanceof Operation.CounterAdd operation) {
            return operation.delta();
        }
        throw new AssertionError("Not a counter addition: " + add);
    }

    private static long valueOf(RecordedCall read) {
        if (read.result() instanceof Result.Count count) {
            return count.value();
        }
        throw new AssertionError("Not a counter read: " + read);
    }
}
