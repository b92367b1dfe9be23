package dev.muster.testkit.history;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Checks that an element enters a set only through an add, and leaves it only through a remove that may have observed
 * the add.
 *
 * <p>This extends Jepsen's {@code set-full} to removes, using the rule of the observed-remove set (Shapiro et al., "A
 * comprehensive study of Convergent and Commutative Replicated Data Types", 2011, section 3.3.5): a remove deletes the
 * adds that its replica has seen, and a concurrent add survives. For every read and every element:
 *
 * <ul>
 *   <li>If the element is present, some possible add must not be definitely removed. An add is definitely removed if a
 *       remove, or a read that lacked the element, had to see the add and had to be seen by this read.
 *   <li>If the element is absent, then for every add or earlier sighting that the read had to see, there must be a
 *       possible remove that did not entirely precede it.
 * </ul>
 *
 * <p>Elements are checked independently, and each read only against real-time order. The check is sound for every
 * correct set but weaker than linearizability; see {@link Checks#linearizable}.
 */
final class SetReadChecker {
    private static final String CHECK_NAME = "set";

    private final Consistency consistency;
    private final List<Long> settledNanos;
    private final Findings findings = new Findings(CHECK_NAME);

    private SetReadChecker(Consistency consistency, List<Long> settledNanos) {
        this.consistency = consistency;
        this.settledNanos = settledNanos;
    }

    static Verdict check(Transcript transcript, Consistency consistency) {
        SetReadChecker checker = new SetReadChecker(consistency, transcript.settledNanos());
        transcript
                .callsBySet()
                .forEach((key, calls) -> checker.findings.markInconclusiveIfNeverRead("set " + key, calls));
        List<SetElementHistory> elements = SetElementHistory.allFrom(transcript);
        elements.forEach(checker::checkElement);
        checker.findings.addExamined(elements.size(), "elements");
        return checker.findings.toVerdict();
    }

    /** Reports only the first incorrect read, because later violations may be consequences of it. */
    private void checkElement(SetElementHistory element) {
        List<RecordedCall> removalWitnesses = findRemovalWitnesses(element);
        List<RecordedCall> witnesses = element.witnessesByEnd();
        for (RecordedCall read : element.readsByEnd()) {
            String evidence = element.isReturnedBy(read)
                    ? findPresenceViolation(element, read, removalWitnesses)
                    : findAbsenceViolation(element, read, witnesses);
            if (evidence != null) {
                findings.addViolation(evidence);
                return;
            }
        }
    }

    /** Returns the removes and reads which prove that some add was removed, ordered by end time. */
    private List<RecordedCall> findRemovalWitnesses(SetElementHistory element) {
        List<RecordedCall> removalWitnesses = new ArrayList<>(element.readsMissing());
        element.removes().stream().filter(RecordedCall::isOk).forEach(removalWitnesses::add);
        removalWitnesses.removeIf(
                removalWitness -> element.adds().stream().noneMatch(add -> mustSee(removalWitness, add)));
        removalWitnesses.sort(Comparator.comparingLong(RecordedCall::endedNanos));
        return removalWitnesses;
    }

    private @Nullable String findPresenceViolation(
            SetElementHistory element, RecordedCall read, List<RecordedCall> removalWitnesses) {
        List<RecordedCall> adds = element.adds().stream()
                .filter(add -> add.invokedNanos() <= read.endedNanos())
                .toList();
        if (adds.isEmpty()) {
            return "phantom: no operation added " + element + ", which is in " + read;
        }
        for (RecordedCall add : adds) {
            if (!isDefinitelyRemoved(add, read, removalWitnesses)) {
                return null;
            }
        }
        RecordedCall removalWitness = removalWitnesses.stream()
                .filter(call -> mustSee(read, call))
                .reduce((earlier, later) -> later)
                .orElse(read);
        return "resurrected: " + element + " is in " + read + ", but was absent after " + removalWitness
                + ", and the last add is " + adds.get(adds.size() - 1);
    }

    private boolean isDefinitelyRemoved(RecordedCall add, RecordedCall read, List<RecordedCall> removalWitnesses) {
        for (RecordedCall removalWitness : removalWitnesses) {
            if (removalWitness.endedNanos() >= read.invokedNanos()) {
                return false;
            }
            if (mustSee(removalWitness, add) && mustSee(read, removalWitness)) {
                return true;
            }
        }
        return false;
    }

    private @Nullable String findAbsenceViolation(
            SetElementHistory element, RecordedCall read, List<RecordedCall> witnesses) {
        if (witnesses.isEmpty() || !witnesses.get(0).precedes(read)) {
            return null;
        }
        long lastRemoveNanos = element.removes().stream()
                .filter(remove -> remove.invokedNanos() <= read.endedNanos())
                .mapToLong(RecordedCall::endedNanos)
                .max()
                .orElse(Long.MIN_VALUE);
        for (RecordedCall witness : witnesses) {
            if (witness.endedNanos() >= read.invokedNanos()) {
                return null;
            }
            if (mustSee(read, witness) && lastRemoveNanos < earliestEffectiveRemoveNanos(element, witness)) {
                return "vanished: " + element + " is missing in " + read + ", but is known since " + witness
                        + ", and no remove that may have seen it was tried";
            }
        }
        return null;
    }

    /** Returns the earliest end time of a remove that could have deleted what {@code witness} added or read. */
    private long earliestEffectiveRemoveNanos(SetElementHistory element, RecordedCall witness) {
        boolean isRead = witness.operation() instanceof Operation.SetRead;
        if (!isRead || consistency == Consistency.LINEARIZABLE || element.adds().isEmpty()) {
            return witness.invokedNanos();
        }
        return element.adds().get(0).invokedNanos();
    }

    private boolean mustSee(RecordedCall later, RecordedCall earlier) {
        return consistency.mustSee(earlier, later, settledNanos);
    }
}
