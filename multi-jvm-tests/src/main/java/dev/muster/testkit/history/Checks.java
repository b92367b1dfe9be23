package dev.muster.testkit.history;

import java.util.ArrayList;
import java.util.List;
import java.util.function.Supplier;

/**
 * Consistency checks for a recorded {@link History}. Each check is a pure function from a transcript to a verdict. It
 * examines only the operations and observations that are relevant to it, and reports their number in its remarks.
 *
 * <pre>{@code
 * Checks.all(history.transcript()).requireValid();
 * }</pre>
 *
 * <p>Every check returns {@link Verdict.Unknown} for a truncated transcript. So does a check of an object that was
 * written but never read.
 */
public final class Checks {
    private Checks() {}

    /** Runs all checks with {@link Expectations#strict()}, which expects every object to be linearizable. */
    public static Report all(Transcript transcript) {
        return all(transcript, Expectations.strict());
    }

    /**
     * Runs all checks with the given expectations. The {@link #registers} check runs only if registers are expected to
     * be linearizable.
     */
    public static Report all(Transcript transcript, Expectations expected) {
        List<Verdict> verdicts = new ArrayList<>();
        verdicts.add(singleInstance(transcript));
        verdicts.add(noLostWrite(transcript, expected));
        verdicts.add(orderPerSender(transcript, expected.delivery()));
        verdicts.add(counterRange(transcript, expected.counters()));
        verdicts.add(sets(transcript, expected.sets()));
        if (expected.registers() == Consistency.LINEARIZABLE) {
            verdicts.add(registers(transcript, expected.maxStates()));
        }
        verdicts.add(exclusiveLocks(transcript));
        return new Report(verdicts);
    }

    /**
     * Checks that at most one incarnation of each entity is active at a time, or that fencing rejects the side effects
     * of older incarnations.
     */
    public static Verdict singleInstance(Transcript transcript) {
        return checkIfComplete(transcript, "single instance", () -> SingleInstanceChecker.check(transcript));
    }

    /**
     * Checks that no two holders of a lock overlap, whatever their fencing tokens. A grant counts as held from its
     * first to its last {@link Event.LockHeld} observation, so an overlap outside those times is not detected.
     */
    public static Verdict exclusiveLocks(Transcript transcript) {
        return checkIfComplete(transcript, LockOverlapChecker.CHECK_NAME, () -> LockOverlapChecker.check(transcript));
    }

    /**
     * Checks that later reads see every acknowledged write to a set or register. This corresponds to Jepsen's
     * {@code set-full}.
     */
    public static Verdict noLostWrite(Transcript transcript, Expectations expected) {
        return checkIfComplete(
                transcript,
                "no lost acknowledged write",
                () -> LostWriteChecker.check(transcript, expected.sets(), expected.registers()));
    }

    /**
     * Checks that the messages of each sender arrive in order, that no acknowledged message is missing, and that
     * duplicates occur only if {@code delivery} allows them.
     */
    public static Verdict orderPerSender(Transcript transcript, Delivery delivery) {
        return checkIfComplete(transcript, "order per sender", () -> SenderOrderChecker.check(transcript, delivery));
    }

    /**
     * Checks that every counter read returns a possible sum of the additions. This corresponds to Jepsen's
     * {@code counter} and Maelstrom's {@code pn-counter}. If a counter only grows, the evidence for a read that is too
     * low distinguishes a stale read from a lost write.
     */
    public static Verdict counterRange(Transcript transcript, Consistency consistency) {
        return checkIfComplete(transcript, "counter range", () -> CounterRangeChecker.check(transcript, consistency));
    }

    /**
     * Checks that an element appears in a set only after an add, and disappears only after a remove that may have
     * observed the add. It applies to both observed-remove sets and ordinary sets.
     */
    public static Verdict sets(Transcript transcript, Consistency consistency) {
        return checkIfComplete(transcript, "set", () -> SetReadChecker.check(transcript, consistency));
    }

    /**
     * Checks that all registers are linearizable (Wing and Gong 1993, Lowe 2017).
     *
     * @param maxStates the maximum number of search states per register, at least 1; if it is exceeded, the verdict is
     *     {@link Verdict.Unknown}
     */
    public static Verdict registers(Transcript transcript, int maxStates) {
        requirePositiveMaxStates(maxStates);
        return checkIfComplete(
                transcript, "register", () -> LinearizabilityChecker.checkRegisters(transcript, maxStates));
    }

    /**
     * Checks that all registers, counters and sets are linearizable. For counters and sets this is stricter than the
     * other checks, and the number of search states may double with each update of unknown outcome.
     *
     * @param maxStates the maximum number of search states per object, at least 1; if it is exceeded, the verdict is
     *     {@link Verdict.Unknown}
     */
    public static Verdict linearizable(Transcript transcript, int maxStates) {
        requirePositiveMaxStates(maxStates);
        return checkIfComplete(
                transcript, "linearizable", () -> LinearizabilityChecker.checkAllObjects(transcript, maxStates));
    }

    private static void requirePositiveMaxStates(int maxStates) {
        if (maxStates < 1) {
            throw new IllegalArgumentException("maxStates must be 1 or more, was " + maxStates);
        }
    }

    private static Verdict checkIfComplete(Transcript transcript, String checkName, Supplier<Verdict> checker) {
        return transcript.extent() == Extent.TRUNCATED
                ? new Verdict.Unknown(checkName, "the history is truncated, and a partial history proves nothing")
                : checker.get();
    }
}
