package dev.muster.sharding.ledger;

import dev.muster.entities.foundation.request.EntityName;
import dev.muster.sharding.RequestOutcome;
import dev.muster.sharding.ledger.LedgerEntry.Mode;
import dev.muster.sharding.ledger.LedgerEntry.Work;
import dev.muster.sharding.testkit.simulation.RoutedNode;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Checks that each accepted request took effect exactly once and in order, or that its caller got a truthful failure. A
 * request may be missing only after a dead process, a write of unknown outcome or an exhausted stop budget, and that cause
 * must have hit this request. Only an ask that writes nothing may pass a waiting tell.
 */
final class Oracle {
    /** The part of a leave's budget in which it must keep working. It does not come from the code that is checked. */
    static final Duration WORKING_BUDGET = Duration.ofSeconds(45);

    /** The manual's interval between two attempts to reach the store. An outage lasts until the next one. */
    private static final long STORE_RETRY_NANOS = TimeUnit.SECONDS.toNanos(1);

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
        return isMissing(entry) && findCauseOfLoss(entry) == null;
    }

    private static boolean isMissing(LedgerEntry entry) {
        return !entry.hasCaller() && entry.effects == 0 && entry.failure == null && !entry.isDiscarded();
    }

    void check() {
        ledger.entries().forEach(this::checkOutcome);
        nodes.forEach(this::checkLeave);
        checkOrder();
        checkAvailability();
    }

    /** A failure may be truthful and still needless. Joins and leaves alone must not fail the asks of a node that
     * stays, except that a write must not pass a tell that waits for a rollout. */
    private void checkAvailability() {
        if (!isAnyUnderWay(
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
                    .forEach(entry -> require(
                            entry.hasCaller() && (isBehindWaitingTell(entry) || isUnsent(entry)),
                            "A request failed without a disturbance",
                            entry));
        }
    }

    private boolean isBehindWaitingTell(LedgerEntry ask) {
        return isTellWaitingForRollout(ask.recipient, ask.sentNanos, ask.endedNanos);
    }

    /** An ask leaves with the commit of its handler, so it times out unsent if that write is postponed. */
    private static boolean isUnsent(LedgerEntry ask) {
        return ask.mode == Mode.ASK && ask.isDiscarded() && ask.runs == 0;
    }

    private void checkOutcome(LedgerEntry entry) {
        require(entry.effects <= 1, "A request took effect more than once", entry);
        require(
                !isOpen(entry),
                entry.hasCaller()
                        ? "An ask never ended"
                        : entry.isPipeResult() ? "A pipe has not ended" : "A tell is missing without a cause",
                entry);
        require(
                entry.effects == 0 || entry.hasCaller() || entry.isPipeResult() || !entry.isDiscarded(),
                "A handler without an effect has sent a tell",
                entry);
        RequestOutcome outcome = entry.isAnswered
                ? RequestOutcome.APPLIED
                : entry.failure == null ? RequestOutcome.UNKNOWN : entry.failure.outcome();
        require(
                outcome != RequestOutcome.APPLIED || entry.effects > 0 || entry.work == Work.DEFER,
                "A confirmed request had no effect",
                entry);
        require(
                entry.mode != Mode.REUSED_KEY || (entry.runs == 0 && !entry.isAnswered),
                "A used key was accepted",
                entry);
        require(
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
                        && entry.handledNanos - entry.sentNanos > TimeUnit.SECONDS.toNanos(5),
                RarePath.TELL_WAITED_OVER_FIVE_SECONDS);
    }

    private @Nullable RarePath findCauseOfLoss(LedgerEntry entry) {
        if (entry.mode == Mode.OUTBOX_MESSAGE) {
            return null;
        }
        LedgerEntry parent = entry.origin.parent();
        if (entry.hasUnclearWrite || (parent != null && parent.hasUnclearWrite)) {
            return RarePath.MISSING_AFTER_UNCLEAR_WRITE;
        }
        if (entry.work == Work.NEW_FEATURE && hasOutlivedItsRelease(entry)) {
            return RarePath.MISSING_AFTER_LAST_PROCESS_OF_RELEASE;
        }
        RoutedNode holder = ledger.custody().lastHolderOf(entry);
        if (holder.hasCrashed()) {
            return RarePath.MISSING_AFTER_CRASH;
        }
        return hasExhaustedBudget(holder) ? RarePath.MISSING_AFTER_EXHAUSTED_BUDGET : null;
    }

    /** Only a process of the new release can read such a tell. All are dead, its sender's too, and none will start. */
    private boolean hasOutlivedItsRelease(LedgerEntry tell) {
        return isAnyUnderWay(tell.sentNanos, Long.MAX_VALUE, RarePath.ROLLBACK)
                && nodes.stream().noneMatch(node -> node.isRunning() && LedgerRelease.isNewOn(node));
    }

    private static boolean hasExhaustedBudget(RoutedNode node) {
        return node.leaveTime().compareTo(WORKING_BUDGET) >= 0;
    }

    /** A leave that simply hangs would excuse every loss, so using up the budget needs a cause too. */
    private void checkLeave(RoutedNode node) {
        if (hasExhaustedBudget(node)) {
            ledger.count(RarePath.EXHAUSTED_BUDGET);
            long endNanos = node.leaveStartNanos() + WORKING_BUDGET.toNanos();
            boolean hasNoSuccessor =
                    isAnyUnderWay(node.leaveStartNanos(), endNanos, RarePath.FULL_STOP, RarePath.LAST_NODE_STOP);
            boolean hasUnrunnableTell = isAnyUnderWay(0, endNanos, RarePath.FULL_STOP_IN_ROLLOUT)
                    && endNanos < ledger.rolloutEndNanos()
                    && ledger.entries().stream().anyMatch(entry -> entry.work == Work.NEW_FEATURE && isMissing(entry));
            require(
                    hasUnrunnableTell
                            || isAnyUnderWay(endNanos, endNanos, RarePath.LONG_PASSIVATION)
                            || (hasNoSuccessor
                                    && (isAnyUnderWay(endNanos - STORE_RETRY_NANOS, endNanos, RarePath.STORE_OUTAGE)
                                            || isAnyUnderWay(endNanos, endNanos, RarePath.ENDLESS_LOOP)
                                            || isPipeDelayedByOutage(node, endNanos))),
                    "A leave used up its budget without a cause",
                    node);
        }
    }

    /** Returns whether a slow pipe is still running on a leaving node, because the store has kept its tell waiting. */
    private boolean isPipeDelayedByOutage(RoutedNode node, long atNanos) {
        return ledger.entries().stream()
                .filter(pipe -> pipe.mode == Mode.LONG_PIPE_RESULT && pipe.origin.node() == node)
                .filter(pipe -> pipe.sentNanos <= atNanos && pipe.handledNanos >= atNanos)
                .anyMatch(pipe ->
                        isAnyUnderWay(pipe.sentNanos - STORE_RETRY_NANOS, pipe.sentNanos, RarePath.STORE_OUTAGE));
    }

    private boolean isAnyUnderWay(long fromNanos, long toNanos, RarePath... kinds) {
        return Stream.of(kinds)
                .anyMatch(kind ->
                        ledger.incidents(kind, fromNanos, toNanos).findAny().isPresent());
    }

    /** A keyed ask is a series of attempts, so it has no place in the order. Outbox messages have their own. */
    private void checkOrder() {
        Map<List<Object>, List<LedgerEntry>> byPair = new HashMap<>();
        for (LedgerEntry later : ledger.entries()) {
            if (later.effects == 1 && later.mode != Mode.KEYED_ASK && !later.isPipeResult()) {
                List<LedgerEntry> handled = byPair.computeIfAbsent(
                        List.of(later.origin.sender(), later.recipient, later.mode == Mode.OUTBOX_MESSAGE),
                        first -> new ArrayList<>());
                int index = handled.size();
                for (; index > 0 && handled.get(index - 1).position > later.position; index--) {
                    LedgerEntry earlier = handled.get(index - 1);
                    ledger.violations().add("A request was overtaken: " + earlier + " by " + later);
                }
                handled.add(index, later);
            }
        }
    }

    /** Returns whether a tell that needs the new release was accepted, and had not run, at some time in a period. */
    private boolean isTellWaitingForRollout(EntityName recipient, long fromNanos, long toNanos) {
        return ledger.entries().stream()
                .anyMatch(tell -> tell.work == Work.NEW_FEATURE
                        && tell.mode == Mode.TELL
                        && tell.failure == null
                        && tell.recipient.equals(recipient)
                        && tell.sentNanos <= Math.min(toNanos, ledger.rolloutEndNanos())
                        && (tell.effects == 0 || tell.handledNanos >= fromNanos));
    }

    private void require(boolean holds, String violation, Object subject) {
        if (!holds) {
            ledger.violations().add(violation + ": " + subject);
        }
    }
}
