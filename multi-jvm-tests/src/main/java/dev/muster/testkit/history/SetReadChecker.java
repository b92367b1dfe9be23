package dev.muster.testkit.history;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * An element is in a set only by an add, and out of it only by a remove that may have seen the add.
 *
 * <p>Jepsen's {@code set-full} extended to removes by the rule of the observed-remove set (Shapiro et al., "A
 * comprehensive study of Convergent and Commutative Replicated Data Types", 2011, section 3.3.5): a remove takes away the
 * adds that its replica has seen, and an add at the same time survives. So for every read and every element:
 *
 * <ul>
 *   <li>present: some add that may have happened is not surely removed, which it is if a remove, or a read that already
 *       lacked the element, had to see the add and had to be seen by the read;
 *   <li>absent: for whatever the read had to see, some remove may have happened that is not entirely before it.
 * </ul>
 *
 * <p>Each element is judged by itself, and each read against facts of real time only. That is sound for every correct
 * set, and is not the whole of linearizability, for which see {@link Checks#linearizable}.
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
        checker.findings.addRemark(elements.size() + " elements");
        return checker.findings.toVerdict();
    }

    /** The first read that is wrong is the evidence: what is wrong later may follow from it. */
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

    /** What proves for some add that it was taken away, by end. */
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

    /** The earliest instant at which a remove may have ended that takes away what {@code witness} has added or seen. */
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
