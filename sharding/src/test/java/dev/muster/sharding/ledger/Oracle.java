package dev.muster.sharding.ledger;

import dev.muster.entities.foundation.request.EntityName;
import dev.muster.sharding.RequestOutcome;
import dev.muster.sharding.WriteFailed;
import dev.muster.sharding.ledger.LedgerEntry.Mode;
import dev.muster.sharding.ledger.LedgerEntry.Work;
import dev.muster.sharding.testkit.simulation.RoutedNode;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Checks that each accepted request took effect exactly once and in order, or that its caller got a truthful failure. A
 * request may be missing only after a dead process, a write of unknown outcome or an exhausted stop budget, and that cause
 * must have hit this request.
 */
final class Oracle {
    /** The part of a leave's budget in which it must keep working. It does not come from the code that is checked. */
    static final Duration WORKING_BUDGET = Duration.ofSeconds(45);

    /** How long the work that an outage has delayed may take: a retry of the store, and then the longest pipe. */
    private static final long AFTERMATH_NANOS = TimeUnit.SECONDS.toNanos(22);

    private final Ledger ledger;
    private final List<RoutedNode> nodes;

    Oracle(Ledger ledger, List<RoutedNode> nodes) {
        this.nodes = nodes;
        this.ledger = ledger;
    }

    /** Returns whether a request has neither ended nor an explanation. */
    boolean isOpen(LedgerEntry entry) {
        if (entry.failure != null) {
            return false;
        }
        if (entry.hasCaller()) {
            return !entry.isAnswered && entry.origin.node().isRunning();
        }
        boolean isUncalled = entry.mode == Mode.CALL && entry.callKey == null && !entry.isDiscarded();
        return isUncalled || (isMissing(entry) && findCauseOfLoss(entry) == null);
    }

    private boolean isMissing(LedgerEntry entry) {
        return !entry.hasCaller()
                && entry.effects == 0
                && entry.failure == null
                && !entry.isDiscarded()
                && !isDiscardedWithGroup(entry)
                && !isResultForErasedEntity(entry);
    }

    /** The effects of an ask wait for the commit of its group, even if the ask itself writes nothing. */
    private boolean isDiscardedWithGroup(LedgerEntry entry) {
        HandlerRun parent = entry.parentRun;
        return parent != null
                && parent.entry.failure != null
                && ledger.groupOf(parent).stream()
                        .anyMatch(run -> !run.isCommitted && run.entry.failure instanceof WriteFailed);
    }

    /** An erasure removes the entity that has started a pipe or a call, so there is no handler left for the result. */
    private boolean isResultForErasedEntity(LedgerEntry entry) {
        return (entry.mode == Mode.PIPE_RESULT || entry.mode == Mode.CALL)
                && ledger.historyOf(entry.recipient).isErasedSince(entry.parentRun);
    }

    void check() {
        ledger.entries().forEach(this::checkOutcome);
        nodes.forEach(this::checkLeave);
        checkOrder();
        checkAvailability();
    }

    /**
     * A failure may be truthful and still needless. Joins, leaves and erasures alone must not fail the asks of a node that
     * stays, and a rollout may fail only those to an entity that needs one of the releases.
     */
    private void checkAvailability() {
        if (!ledger.isAnyUnderWay(
                0,
                Long.MAX_VALUE,
                RarePath.STORE_OUTAGE,
                RarePath.SLOW_STORE,
                RarePath.CRASH,
                RarePath.FULL_OUTBOX,
                RarePath.FAILING_RECEIVER,
                RarePath.LEASE_EXPIRY,
                RarePath.LONG_PASSIVATION,
                RarePath.FULL_STOP,
                RarePath.LAST_NODE_STOP)) {
            ledger.entries().stream()
                    .filter(entry -> entry.work == Work.PLAIN
                            && entry.mode != Mode.REUSED_KEY
                            && entry.origin.node().isStaying()
                            && entry.failure != null)
                    .forEach(entry -> ledger.require(
                            entry.hasCaller() && needsRelease(entry.recipient, entry.endedNanos),
                            "A request failed without a disturbance",
                            entry));
        }
    }

    /** Returns whether an entity has been sent a request in a rollout that only one of the releases can serve. */
    private boolean needsRelease(EntityName entity, long atNanos) {
        return ledger.isAnyUnderWay(0, atNanos, RarePath.ROLLOUT)
                && ledger.entries().stream()
                        .anyMatch(other -> other.work.needsNewRelease()
                                && other.recipient.equals(entity)
                                && other.sentNanos <= Math.min(atNanos, ledger.rolloutEndNanos()));
    }

    private void checkOutcome(LedgerEntry entry) {
        ledger.require(entry.effects <= 1, "A request took effect more than once", entry);
        ledger.require(
                !isOpen(entry),
                entry.hasCaller() ? "An ask never ended" : "A request is missing without a cause",
                entry);
        ledger.require(
                entry.effects == 0 || entry.hasCaller() || entry.mode == Mode.PIPE_RESULT || !entry.isDiscarded(),
                "A handler without an effect has sent a request",
                entry);
        RequestOutcome outcome = entry.isAnswered
                ? RequestOutcome.APPLIED
                : entry.failure == null ? RequestOutcome.UNKNOWN : entry.failure.outcome();
        ledger.require(
                outcome != RequestOutcome.APPLIED || entry.effects > 0 || entry.work == Work.DEFER,
                "A confirmed request had no effect",
                entry);
        ledger.require(
                entry.mode != Mode.REUSED_KEY || (entry.runs.isEmpty() && !entry.isAnswered),
                "A used key was accepted",
                entry);
        ledger.require(
                outcome != RequestOutcome.NOT_APPLIED || entry.effects == 0 || entry.isRedelivered,
                "A refused request took effect",
                entry);

        if (entry.failure != null) {
            ledger.count(
                    !entry.hasCaller()
                            ? RarePath.TELL_REFUSED
                            : outcome == RequestOutcome.NOT_APPLIED
                                    ? RarePath.ASK_NOT_APPLIED
                                    : RarePath.ASK_WITH_UNKNOWN_OUTCOME);
        } else if (isMissing(entry) && !isOpen(entry)) {
            ledger.count(findCauseOfLoss(entry));
        }
        ledger.countIf(
                entry.mode == Mode.TELL
                        && entry.effects == 1
                        && entry.lastRun().nanos - entry.sentNanos > TimeUnit.SECONDS.toNanos(5),
                RarePath.TELL_WAITED_OVER_FIVE_SECONDS);
        ledger.countIf(
                entry.mode == Mode.CALL && entry.effects == 0 && isResultForErasedEntity(entry),
                RarePath.CALL_OUTLIVED_ERASURE);
    }

    private @Nullable RarePath findCauseOfLoss(LedgerEntry entry) {
        if (entry.isInOutbox()) {
            return null;
        }
        if (dependsOnUnclearWrite(entry)) {
            return RarePath.MISSING_AFTER_UNCLEAR_WRITE;
        }
        RoutedNode holder = ledger.custody().lastHolderOf(entry);
        if (holder.hasCrashed()) {
            return RarePath.MISSING_AFTER_CRASH;
        }
        return hasExhaustedBudget(holder) ? RarePath.MISSING_AFTER_EXHAUSTED_BUDGET : null;
    }

    /** That write is its own, that of the handler that has started it, or an erasure that may have ended its pipe. */
    private boolean dependsOnUnclearWrite(LedgerEntry entry) {
        HandlerRun parent = entry.parentRun;
        return entry.hasUnclearWrite()
                || (parent != null && ledger.groupOf(parent).stream().anyMatch(run -> run.hasUnclearWrite))
                || (entry.mode == Mode.PIPE_RESULT
                        && ledger.historyOf(entry.recipient).hasUnclearErasureSince(parent));
    }

    static boolean hasExhaustedBudget(RoutedNode node) {
        return node.leaveTime().compareTo(WORKING_BUDGET) >= 0;
    }

    /** A leave that simply hangs would excuse every loss, so using up the budget needs a cause too. */
    private void checkLeave(RoutedNode node) {
        if (hasExhaustedBudget(node)) {
            ledger.count(RarePath.EXHAUSTED_BUDGET);
            long endNanos = node.leaveStartNanos() + WORKING_BUDGET.toNanos();
            boolean hasNoSuccessor =
                    ledger.isAnyUnderWay(node.leaveStartNanos(), endNanos, RarePath.FULL_STOP, RarePath.LAST_NODE_STOP);
            boolean hasUnrunnableTell = ledger.isAnyUnderWay(0, endNanos, RarePath.FULL_STOP_IN_ROLLOUT)
                    && endNanos < ledger.rolloutEndNanos()
                    && ledger.entries().stream()
                            .anyMatch(entry -> isMissing(entry) && needsRelease(entry.recipient, endNanos));
            ledger.require(
                    hasUnrunnableTell
                            || ledger.isAnyUnderWay(endNanos, endNanos, RarePath.LONG_PASSIVATION)
                            || (hasNoSuccessor
                                    && (ledger.isAnyUnderWay(
                                                    endNanos - AFTERMATH_NANOS, endNanos, RarePath.STORE_OUTAGE)
                                            || ledger.isAnyUnderWay(endNanos, endNanos, RarePath.ENDLESS_LOOP))),
                    "A leave used up its budget without a cause",
                    node);
        }
    }

    /** Plain requests, keyed asks and outbox messages each keep the order in which one sender has sent them. */
    private void checkOrder() {
        Map<List<Object>, List<LedgerEntry>> byPair = new HashMap<>();
        for (LedgerEntry later : ledger.entries()) {
            if (later.effects == 1 && hasPlaceInOrder(later)) {
                Mode kind = later.mode == Mode.KEYED_ASK || later.isInOutbox() ? later.mode : Mode.TELL;
                List<LedgerEntry> handled = byPair.computeIfAbsent(
                        List.of(later.origin.sender(), later.recipient, kind), first -> new ArrayList<>());
                int index = handled.size();
                for (; index > 0 && handled.get(index - 1).lastRun().position > later.lastRun().position; index--) {
                    ledger.violations().add("A request was overtaken: " + handled.get(index - 1) + " by " + later);
                }
                handled.add(index, later);
                ledger.countIf(
                        kind == Mode.KEYED_ASK && index > 0 && isPipelined(handled.get(index - 1), later),
                        RarePath.KEYS_IN_ORDER_AFTER_WAIT);
            }
        }
    }

    private static boolean isPipelined(LedgerEntry earlier, LedgerEntry later) {
        return earlier.lastRun().nanos - later.sentNanos > TimeUnit.SECONDS.toNanos(1);
    }

    /** A keyed ask that may have run is sent again in any case, so only one that was waiting or refused has a place. */
    private boolean hasPlaceInOrder(LedgerEntry entry) {
        return switch (entry.mode) {
            case PIPE_RESULT, CALL -> false;
            case KEYED_ASK -> !entry.isRedelivered && !entry.hasUnclearWrite() && !entry.mayHaveTimedOut;
            default -> true;
        };
    }
}
