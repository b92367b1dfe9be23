package dev.muster.sharding.ledger;

import dev.muster.sharding.ledger.LedgerEntry.Work;
import java.util.NavigableSet;
import java.util.Optional;
import java.util.TreeSet;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Checks that the writes of one account, including its erasures, take effect in their turn. Each commits in the order of
 * the handlers, and on the state that its handler has seen.
 */
final class AccountHistory {
    private final Consumer<String> onViolation;
    private final NavigableSet<Integer> erasures = new TreeSet<>();
    private int state = HandlerRun.INITIAL_STATE;
    private int lastCommitted = -1;
    private int lastUnclearErasure = -1;
    private @Nullable HandlerRun lastRun;

    AccountHistory(Consumer<String> onViolation) {
        this.onViolation = onViolation;
    }

    void onHandled(HandlerRun run) {
        lastRun = run;
    }

    /** Returns the run that has asked for an erasure, until that has committed or another handler has run. */
    Optional<HandlerRun> openErasure() {
        return Optional.ofNullable(lastRun).filter(run -> run.entry.work == Work.ERASE && !run.isCommitted);
    }

    /** Returns the last run if its write has several steps, because it erases the account or is the first since. */
    Optional<HandlerRun> stepwiseWrite() {
        return Optional.ofNullable(lastRun)
                .filter(run -> run.entry.work == Work.ERASE
                        || (run.isCommitted && run.stateSeen == HandlerRun.INITIAL_STATE && !erasures.isEmpty()));
    }

    void onWriteFailed(HandlerRun run) {
        lastUnclearErasure = run.entry.work == Work.ERASE ? run.position : lastUnclearErasure;
    }

    boolean hasUnclearErasureSince(HandlerRun run) {
        return lastUnclearErasure >= run.position;
    }

    void onCommitted(HandlerRun run) {
        if (run.position <= lastCommitted || run.stateSeen != state) {
            onViolation.accept("A write took effect out of its turn: " + run);
        }
        lastCommitted = run.position;
        if (run.entry.work == Work.ERASE) {
            state = HandlerRun.INITIAL_STATE;
            erasures.add(run.position);
        } else if (!run.hasNewEvent) {
            state = run.position;
        }
    }

    boolean isFollowedByRunWithoutEvent(HandlerRun run) {
        return lastRun != null
                && lastRun != run
                && (!lastRun.entry.work.isStored() || lastRun.entry.work == Work.ERASE);
    }

    /** Returns whether a run, or a later one, has erased the account. */
    boolean isErasedSince(HandlerRun run) {
        return erasures.ceiling(run.position) != null;
    }

    boolean isErasedBetween(HandlerRun earlier, HandlerRun later) {
        return !erasures.subSet(earlier.position, later.position).isEmpty();
    }
}
