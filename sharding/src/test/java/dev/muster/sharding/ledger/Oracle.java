package dev.muster.sharding.ledger;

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
 * missing or overtaken request needs one of the causes that the manual lists, and that cause must have hit this request.
 */
final class Oracle {
    /** The part of a leave's budget in which it must keep working. It does not come from the code that is checked. */
    static final Duration WORKING_BUDGET = Duration.ofSeconds(45);

    private static final long SECOND_NANOS = TimeUnit.SECONDS.toNanos(1);

    private final Ledger ledger;

    Oracle(Ledger ledger) {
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

    void check(List<RoutedNode> nodes) {
        ledger.entries().forEach(this::checkOutcome);
        nodes.forEach(this::checkLeave);
        checkOrder();
        checkAvailability();
    }

    /** A failure may be truthful and still needless. Joins and leaves alone must not fail the asks of a node that stays. */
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
                            && entry.origin.node().isStaying())
                    .forEach(entry -> require(entry.failure == null, "A request failed without a disturbance", entry));
        }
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
        if (entry.hasUnclearWrite || (parent != null && parent.hasUnclearWrite) || hasFailedAfterOutsideWork(entry)) {
            return RarePath.MISSING_AFTER_UNCLEAR_WRITE;
        }
        if (entry.hasLostLeaseInHandler
                && (entry.work == Work.AWAIT
                        || entry.work == Work.ASK
                        || entry.recipient.type().equals(LedgerRelease.SESSION))) {
            return RarePath.MISSING_AFTER_LEASE_EXPIRY;
        }
        if (entry.isPipeResult() && parent != null && isWorkRestarted(parent)) {
            return RarePath.MISSING_AFTER_RESTARTED_WORK;
        }
        if (entry.work == Work.NEW_FEATURE
                && ledger.incidents(RarePath.ROLLBACK, entry.sentNanos, Long.MAX_VALUE)
                        .findAny()
                        .isPresent()) {
            return RarePath.MISSING_AFTER_WITHDRAWN_RELEASE;
        }
        RoutedNode holder = ledger.custody().lastHolderOf(entry);
        if (holder.hasCrashed()) {
            return RarePath.MISSING_AFTER_CRASH;
        }
        return hasExhaustedBudget(holder) ? RarePath.MISSING_AFTER_EXHAUSTED_BUDGET : null;
    }

    /** A write that sends messages can fail in the wake-up schedule, before it reaches the journal. */
    private boolean hasFailedAfterOutsideWork(LedgerEntry entry) {
        return entry.work == Work.ASK
                && entry.runs > 0
                && isAnyUnderWay(entry.handledNanos, entry.handledNanos + SECOND_NANOS, RarePath.STORE_OUTAGE)
                && ledger.entries().stream()
                        .anyMatch(member -> member.work == Work.SEND
                                && member.recipient.equals(entry.recipient)
                                && member.runNanos.contains(entry.handledNanos));
    }

    /** A pipe for a deferred reply is dropped once a later instance on the same node has started another such pipe. */
    private boolean isWorkRestarted(LedgerEntry ask) {
        if (ask.work != Work.PIPE || !ask.hasCaller()) {
            return false;
        }
        long restartNanos = ledger.nextActivationNanos(ask.recipient, ask.handledNanos);
        return ledger.entries().stream()
                .anyMatch(later -> later.work == Work.PIPE
                        && later.hasCaller()
                        && later.recipient.equals(ask.recipient)
                        && later.handledOn == ask.handledOn
                        && later.handledNanos >= restartNanos);
    }

    private static boolean hasExhaustedBudget(RoutedNode node) {
        return node.leaveTime().compareTo(WORKING_BUDGET) >= 0;
    }

    /** A leave that simply hangs would excuse every loss, so using up the budget needs a cause too. An entity
     * notices the end of an outage up to a second later. */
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
                                    && isAnyUnderWay(
                                            endNanos - SECOND_NANOS,
                                            endNanos,
                                            RarePath.STORE_OUTAGE,
                                            RarePath.ENDLESS_LOOP)),
                    "A leave used up its budget without a cause",
                    node);
        }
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
                    RarePath cause = findCauseOfOvertaking(earlier, later);
                    if (cause == null) {
                        ledger.violations().add("A request was overtaken: " + earlier + " by " + later);
                    } else {
                        ledger.count(cause);
                    }
                }
                handled.add(index, later);
            }
        }
    }

    private @Nullable RarePath findCauseOfOvertaking(LedgerEntry earlier, LedgerEntry later) {
        return (earlier.hasCaller() || later.hasCaller()) && hasWaitedForRollout(earlier)
                ? RarePath.OVERTAKEN_IN_ROLLOUT
                : null;
    }

    /** A tell also waits behind another one that the rollout holds up. Tells keep their order among themselves. */
    private boolean hasWaitedForRollout(LedgerEntry entry) {
        return ledger.entries().stream()
                .filter(other -> other.work == Work.NEW_FEATURE && other.sentNanos <= ledger.rolloutEndNanos())
                .anyMatch(other -> other == entry
                        || (!entry.hasCaller()
                                && !other.hasCaller()
                                && other.recipient.equals(entry.recipient)
                                && other.sentNanos <= entry.handledNanos
                                && (other.effects == 0 || other.handledNanos >= entry.sentNanos)));
    }

    private void require(boolean holds, String violation, Object subject) {
        if (!holds) {
            ledger.violations().add(violation + ": " + subject);
        }
    }
}
