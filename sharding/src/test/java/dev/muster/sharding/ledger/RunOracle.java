package dev.muster.sharding.ledger;

import dev.muster.sharding.ledger.HandlerRun.Instance;
import dev.muster.sharding.ledger.LedgerEntry.Mode;
import dev.muster.sharding.ledger.LedgerEntry.Work;

/**
 * Checks how often handlers run. The result of a handler is never discarded, unless its attempt fails. Only then may its
 * input run again, on a new instance, and only if that input is stored or resent. A tell is resent in three cases: its
 * group has failed, another release could not read its write, or its shard has moved before that write could be sent.
 */
final class RunOracle {
    private final Ledger ledger;

    RunOracle(Ledger ledger) {
        this.ledger = ledger;
    }

    void check() {
        for (HandlerRun run : ledger.runs()) {
            LedgerEntry entry = run.entry;
            boolean writes = entry.recipient.type().equals(LedgerRelease.ACCOUNT) && entry.work.isStored();
            ledger.require(
                    !writes || run.isCommitted || hasFailed(run),
                    run.batch.isEmpty() ? "A handler's result was discarded" : "A batch from the fields was discarded",
                    run);
            ledger.require(!(run.isCommitted && run.isUnreadable), "A serving release cannot read a write", run);
            int index = entry.runs.indexOf(run);
            if (index > 0) {
                checkRepetition(entry.runs.get(index - 1), run);
            }
            if (entry.mode == Mode.PIPE_RESULT || entry.mode == Mode.CALL) {
                ledger.require(
                        !ledger.historyOf(entry.recipient).isErasedBetween(entry.parentRun, run),
                        "The result for an erased entity has reached its successor",
                        run);
            }
        }
    }

    private void checkRepetition(HandlerRun earlier, HandlerRun later) {
        LedgerEntry entry = later.entry;
        ledger.require(earlier.instance != later.instance, "A handler ran again on the same fields", later);
        if (entry.work == Work.DEFER) {
            ledger.count(RarePath.DEFERRED_ASK_FOLLOWED); // It has only waited, and is sent again.
            return;
        }
        ledger.require(hasFailed(earlier), "A handler ran again although its attempt had not failed", later);
        if (entry.isInOutbox() || entry.mode == Mode.KEYED_ASK) {
            ledger.count(RarePath.STORED_OR_RESENT_INPUT_RAN_AGAIN);
        } else if (earlier.isUnreadable && !entry.hasCaller()) {
            ledger.count(RarePath.TELL_RAN_AGAIN_AFTER_UNREADABLE_WRITE);
        } else if (ledger.groupOf(earlier).size() > 1) {
            ledger.count(RarePath.MEMBER_OF_FAILED_GROUP_RAN_AGAIN);
        } else {
            boolean hasMovedUnsent = !entry.hasCaller()
                    && !earlier.hasUnclearWrite
                    && earlier.instance.isShardStopped
                    && ledger.isAnyUnderWay(earlier.nanos, earlier.instance.replacedNanos, RarePath.STORE_OUTAGE);
            ledger.require(hasMovedUnsent, "A plain request ran again", later);
            ledger.count(RarePath.TELL_MOVED_BEFORE_ITS_WRITE_WAS_SENT);
        }
    }

    /** Returns whether the attempt has ended its instance, and the run has evidence of a cause. */
    private boolean hasFailed(HandlerRun run) {
        Instance instance = run.instance;
        return run.nanos == instance.lastRunNanos
                && (ledger.groupOf(run).stream()
                                .anyMatch(member -> member.hasThrown || member.isUnreadable || member.hasUnclearWrite)
                        || instance.node.hasCrashed()
                        || Oracle.hasExhaustedBudget(instance.node)
                        || ledger.isAnyUnderWay(run.nanos, instance.replacedNanos, RarePath.STORE_OUTAGE)
                        || ledger.incidents(RarePath.LEASE_EXPIRY, run.nanos, instance.replacedNanos)
                                .anyMatch(expiry -> expiry.subject() == instance.node));
    }
}
