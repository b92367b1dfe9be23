package dev.muster.testkit.history;

import java.util.List;

/** The immutable result of one check on one history. */
public sealed interface Verdict {

    /** Returns the name of the check. */
    String check();

    /** Returns a human-readable description, in one or more lines. */
    String describe();

    /**
     * Asserts that this verdict is {@link Valid}. An inconclusive check does not count as a success.
     *
     * @throws AssertionError with the description of this verdict, if it is not valid
     */
    default void requireValid() {
        if (!(this instanceof Valid)) {
            throw new AssertionError(describe());
        }
    }

    /**
     * A correct system could have produced the history. This is also the verdict of a check for which the history has
     * no data, whose description then says "not checked".
     *
     * @param remarks what the check examined and which anomalies it tolerated
     */
    record Valid(String check, List<String> remarks) implements Verdict {
        /** Creates the verdict with an immutable copy of {@code remarks}. */
        public Valid {
            remarks = List.copyOf(remarks);
        }

        @Override
        public String describe() {
            if (remarks.equals(Findings.NO_DATA)) {
                return check + ": not checked, the history has no data for it";
            }
            return check + ": valid" + (remarks.isEmpty() ? "" : " (" + String.join("; ", remarks) + ")");
        }
    }

    /**
     * No correct system could have produced the history.
     *
     * @param evidence one sentence per finding, at least one
     */
    record Violation(String check, List<String> evidence) implements Verdict {
        /** Creates the verdict with an immutable copy of {@code evidence}, which must not be empty. */
        public Violation {
            evidence = List.copyOf(evidence);
            if (evidence.isEmpty()) {
                throw new IllegalArgumentException("evidence must be one finding or more, was empty");
            }
        }

        @Override
        public String describe() {
            return check + ": VIOLATED\n  " + String.join("\n  ", evidence);
        }
    }

    /** The check was inconclusive, for example because the history was truncated or a search limit was reached. */
    record Unknown(String check, String reason) implements Verdict {
        @Override
        public String describe() {
            return check + ": unknown, " + reason;
        }
    }
}
