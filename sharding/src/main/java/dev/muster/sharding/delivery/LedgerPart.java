package dev.muster.sharding.delivery;

import java.util.List;

/**
 * What is stored of a {@link Ledger}: all of it with a state, and what is new with events.
 *
 * @param forgottenBeforeMillis no key that was tried first before this time is known to be new; 0 if none was forgotten
 * @param entries in the order in which they count
 */
public record LedgerPart(long forgottenBeforeMillis, List<Answered> answers, List<LedgerEntry> entries) {
    /** Of a ledger in which nothing is. */
    public static final LedgerPart NOTHING = new LedgerPart(0, List.of(), List.of());

    public LedgerPart {
        answers = List.copyOf(answers);
        entries = List.copyOf(entries);
    }

    /** One new answer. */
    public static LedgerPart of(Answered answered) {
        return new LedgerPart(0, List.of(answered), List.of());
    }

    /** Whether it says nothing. */
    public boolean isEmpty() {
        return equals(NOTHING);
    }
}
