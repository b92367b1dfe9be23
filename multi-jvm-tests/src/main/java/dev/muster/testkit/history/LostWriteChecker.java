package dev.muster.testkit.history;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Checks that every later read sees an acknowledged write, unless something may have removed or overwritten it.
 *
 * <p>For set elements this is Jepsen's {@code set-full}. An element is known to exist once its add was acknowledged or
 * a read returned it. If a later read lacks it, that read is <em>stale</em> if another read that ends after it started
 * returns the element; otherwise the element is <em>lost</em>. Elements that may have been removed are checked by
 * {@link SetReadChecker}.
 *
 * <p>For registers, a read misses a write if the value that it returned can only have been written before that write.
 * {@link Consistency#mustSee} decides whether a miss is a violation. If no read was required to see an element that the
 * final reads lack, the check cannot distinguish late from lost and is inconclusive.
 */
final class LostWriteChecker {
    private static final String CHECK_NAME = "no lost acknowledged write";

    private final Transcript transcript;
    private final List<Long> settledNanos;
    private final Findings findings = new Findings(CHECK_NAME);
    private int elementCount;
    private int readCount;
    private int toleratedCount;

    private LostWriteChecker(Transcript transcript) {
        this.transcript = transcript;
        this.settledNanos = transcript.settledNanos();
    }

    static Verdict check(Transcript transcript, Consistency sets, Consistency registers) {
        LostWriteChecker checker = new LostWriteChecker(transcript);
        checker.checkSets(sets);
        checker.checkRegisters(registers);
        checker.findings.addExamined(checker.elementCount, "elements");
        checker.findings.addExamined(checker.readCount, "reads of registers");
        checker.findings.addRemarkIfPositive(checker.toleratedCount, "elements seen late, as " + sets + " permits");
        return checker.findings.toVerdict();
    }

    private void checkSets(Consistency consistency) {
        transcript.callsBySet().forEach((key, calls) -> findings.markInconclusiveIfNeverRead("set " + key, calls));
        for (SetElementHistory element : SetElementHistory.allFrom(transcript)) {
            if (element.removes().isEmpty()) {
                elementCount++;
                checkElement(element, consistency);
            }
        }
    }

    private void checkElement(SetElementHistory element, Consistency consistency) {
        List<RecordedCall> witnesses = element.witnessesByEnd();
        if (witnesses.isEmpty()) {
            return;
        }
        RecordedCall first = witnesses.get(0);
        RecordedCall lastMiss = findLastStarted(element.readsMissing(), first::precedes);
        if (lastMiss == null) {
            return;
        }
        RecordedCall lastViolatingRead =
                findLastStarted(element.readsMissing(), mustSeeElement(witnesses, consistency));
        RecordedCall seenAgain =
                findLastStarted(element.readsContaining(), read -> read.endedNanos() > lastMiss.invokedNanos());
        String since = element + " is known since " + first;
        if (lastViolatingRead != null && seenAgain == null) {
            findings.addViolation(
                    "lost: " + since + ", but missing in " + lastViolatingRead + " and in no later read again");
        } else if (lastViolatingRead != null) {
            findings.addViolation(
                    "stale: " + since + ", but missing in " + lastViolatingRead + ", and seen in " + seenAgain);
        } else if (seenAgain == null) {
            findings.markInconclusive(since + ", and missing in the last read " + lastMiss
                    + ", which need not see it: call settled() when the replicas have converged, and read then");
        } else {
            toleratedCount++;
        }
    }

    /**
     * Returns a predicate for the reads that must contain the element. Only each client's first witness matters,
     * because later ones impose no additional constraint.
     */
    private Predicate<RecordedCall> mustSeeElement(List<RecordedCall> witnesses, Consistency consistency) {
        Map<String, RecordedCall> firstOfClient = new LinkedHashMap<>();
        witnesses.forEach(call -> firstOfClient.putIfAbsent(call.client(), call));
        return read -> {
            RecordedCall own = firstOfClient.get(read.client());
            return consistency.mustSee(witnesses.get(0), read, settledNanos)
                    || (own != null && consistency.mustSee(own, read, settledNanos));
        };
    }

    private static @Nullable RecordedCall findLastStarted(List<RecordedCall> reads, Predicate<RecordedCall> predicate) {
        return reads.stream()
                .filter(predicate)
                .max(Comparator.comparingLong(RecordedCall::invokedNanos))
                .orElse(null);
    }

    private void checkRegisters(Consistency consistency) {
        transcript.callsByRegister().forEach((key, calls) -> {
            findings.markInconclusiveIfNeverRead("register " + key, calls);
            checkRegister(calls, consistency);
        });
    }

    private void checkRegister(List<RecordedCall> calls, Consistency consistency) {
        List<RecordedCall> writes = calls.stream()
                .filter(LostWriteChecker::mayHaveWritten)
                .sorted(Comparator.comparingLong(RecordedCall::invokedNanos))
                .toList();
        Map<String, List<RecordedCall>> byValue = groupByValue(writes);
        List<RecordedCall> successfulReads = calls.stream()
                .filter(call -> call.operation() instanceof Operation.RegisterRead && call.isOk())
                .toList();
        Set<Long> reported = new HashSet<>();
        for (RecordedCall read : successfulReads) {
            readCount++;
            RecordedCall missed =
                    findMissedWrite(read, writes, byValue.getOrDefault(readValue(read), List.of()), consistency);
            if (missed != null && reported.add(missed.number())) {
                reportMissedWrite(missed, read, successfulReads);
            }
        }
    }

    /**
     * Groups writes by value, with the latest end first. If any write in a group does not precede a call, the first one
     * does not either.
     */
    private static Map<String, List<RecordedCall>> groupByValue(List<RecordedCall> writes) {
        Map<String, List<RecordedCall>> byValue = new HashMap<>();
        writes.forEach(write -> byValue.computeIfAbsent(writtenValue(write), unused -> new ArrayList<>())
                .add(write));
        byValue.values()
                .forEach(writesOfValue -> writesOfValue.sort(
                        Comparator.comparingLong(RecordedCall::endedNanos).reversed()));
        return byValue;
    }

    /**
     * Returns the last acknowledged write that the read had to see, if all writes of the returned value definitely
     * preceded it.
     *
     * @param writes all writes, ordered by start time
     * @param writesOfValue the writes of the returned value, with the latest end first
     */
    private @Nullable RecordedCall findMissedWrite(
            RecordedCall read, List<RecordedCall> writes, List<RecordedCall> writesOfValue, Consistency consistency) {
        List<RecordedCall> sources = writesOfValue.stream()
                .filter(write -> write.invokedNanos() <= read.endedNanos())
                .toList();
        if (sources.isEmpty() && readValue(read) != null) {
            findings.addViolation("phantom: the value was never written, but is returned by " + read);
            return null;
        }
        for (int i = countStartedBefore(read, writes) - 1; i >= 0; i--) {
            RecordedCall write = writes.get(i);
            if (!sources.isEmpty() && !sources.get(0).precedes(write)) {
                return null; // It cannot precede any write that started earlier either.
            }
            if (consistency.mustSee(write, read, settledNanos)
                    && sources.stream().allMatch(source -> consistency.mustSee(source, write, settledNanos))) {
                return write;
            }
        }
        return null;
    }

    /** Counts the writes that started before the read. The list must be sorted by start time. */
    private static int countStartedBefore(RecordedCall read, List<RecordedCall> writes) {
        int low = 0;
        int high = writes.size();
        while (low < high) {
            int middle = (low + high) >>> 1;
            if (writes.get(middle).invokedNanos() < read.invokedNanos()) {
                low = middle + 1;
            } else {
                high = middle;
            }
        }
        return low;
    }

    private void reportMissedWrite(RecordedCall missed, RecordedCall read, List<RecordedCall> successfulReads) {
        RecordedCall seenAgain = findLastStarted(
                successfulReads,
                later -> later.endedNanos() > read.invokedNanos()
                        && Objects.equals(readValue(later), writtenValue(missed)));
        String description = missed + " is missing in " + read + ", whose value is older";
        findings.addViolation(
                seenAgain == null
                        ? "lost: " + description + ", and is in no later read"
                        : "stale: " + description + ", and seen in " + seenAgain);
    }

    private static boolean mayHaveWritten(RecordedCall call) {
        if (call.operation() instanceof Operation.CompareAndSet) {
            return call.isOk() ? call.result() instanceof Result.Swapped : call.mayHaveHappened();
        }
        return call.operation() instanceof Operation.RegisterWrite && call.mayHaveHappened();
    }

    private static String writtenValue(RecordedCall call) {
        if (call.operation() instanceof Operation.RegisterWrite write) {
            return write.value();
        }
        if (call.operation() instanceof Operation.CompareAndSet swap) {
            return swap.next();
        }
        throw new AssertionError("Not a register write: " + call);
    }

    private static @Nullable String readValue(RecordedCall read) {
        if (read.result() instanceof Result.Value result) {
            return result.value();
        }
        throw new AssertionError("Not a register read: " + read);
    }
}
