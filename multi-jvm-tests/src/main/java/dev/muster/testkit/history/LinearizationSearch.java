package dev.muster.testkit.history;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.Comparator;
import java.util.Deque;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Searches an order of the operations on one object that agrees with real time and with what the object does one
 * operation at a time (Herlihy and Wing 1990).
 *
 * <p>Wing and Gong, "Testing and Verifying Concurrent Objects" (JPDC 17, 1993): take any operation that started before
 * the first end that is left, apply it to the model, lift both its ends out of the history and go on; when an end is met
 * whose operation was not taken, step back. Lowe, "Testing for Linearizability" (2017): remember each pair of the set of
 * operations taken and the state reached, and do not go on from one that was met before. An operation of unknown outcome
 * has no end: it may be taken at any later time, or stay behind for ever.
 *
 * <p>The memory has a bound; at it the outcome is that nothing is known. Not thread safe, one use.
 */
final class LinearizationSearch<S> {

    /** The result of a search. */
    sealed interface SearchResult {
        /** There is an order. */
        record Found() implements SearchResult {}

        /**
         * There is none.
         *
         * @param prefix the longest order found, and then {@code stuck}, which fits nowhere before its end
         */
        record Impossible(List<RecordedCall> prefix, RecordedCall stuck) implements SearchResult {}

        /** The bound on states was reached. */
        record LimitExceeded() implements SearchResult {}
    }

    /** A start or an end in the doubly linked list of what is left. */
    private static final class CallEntry {
        final int index;
        final long atNanos;
        final @Nullable CallEntry end;

        @Nullable
        CallEntry previous;

        @Nullable
        CallEntry next;

        CallEntry(int index, long atNanos, @Nullable CallEntry end) {
            this.index = index;
            this.atNanos = atNanos;
            this.end = end;
        }
    }

    private record AppliedCall<S>(CallEntry start, S stateBefore) {}

    /**
     * What was taken, without the long run of operations that every order begins with: the bits of a whole history for each
     * state would be the square of it.
     *
     * @param appliedPrefixLength all before this index that were acknowledged are taken
     * @param appliedAfterPrefix the acknowledged ones that are taken, counted from {@code appliedPrefixLength}
     * @param appliedUnknown those of unknown outcome that are taken
     */
    private record SearchState<S>(int appliedPrefixLength, BitSet appliedAfterPrefix, BitSet appliedUnknown, S state) {}

    private final SequentialModel<S> model;
    private final List<RecordedCall> calls;
    private final int maxStates;
    private final CallEntry head = new CallEntry(-1, Long.MIN_VALUE, null);
    private final Deque<AppliedCall<S>> stack = new ArrayDeque<>();
    private final Set<SearchState<S>> visitedStates = new HashSet<>();
    /** The operations before this index were acknowledged, the others' outcome is unknown. */
    private final int acknowledgedCount;

    private final BitSet appliedAcknowledged = new BitSet();
    private final BitSet appliedWithUnknownOutcome = new BitSet();
    private S state;
    private int remainingEnds;
    private long furthestEndNanos = Long.MIN_VALUE;
    private SearchResult furthestResult = new SearchResult.Found();

    private LinearizationSearch(SequentialModel<S> model, List<RecordedCall> calls, int maxStates) {
        this.model = model;
        this.calls = calls;
        this.maxStates = maxStates;
        this.state = model.initialState();
        this.acknowledgedCount = (int) calls.stream().filter(RecordedCall::isOk).count();
        buildEntryList();
    }

    /**
     * Searches an order.
     *
     * @param calls on one object, in any order; those that failed and reads without an answer are left out
     */
    static <S> SearchResult search(SequentialModel<S> model, List<RecordedCall> calls, int maxStates) {
        List<RecordedCall> relevant = calls.stream()
                .filter(LinearizationSearch::isRelevant)
                .sorted(Comparator.comparing(RecordedCall::isOk)
                        .reversed()
                        .thenComparingLong(RecordedCall::invokedNanos))
                .toList();
        return new LinearizationSearch<>(model, relevant, maxStates).search();
    }

    private static boolean isRelevant(RecordedCall call) {
        boolean isRead = call.operation() instanceof Operation.RegisterRead
                || call.operation() instanceof Operation.CounterRead
                || call.operation() instanceof Operation.SetRead;
        return call.isOk() || (call.mayHaveHappened() && !isRead);
    }

    /** Starts before ends of the same instant: equal instants order nothing. */
    private void buildEntryList() {
        List<CallEntry> entries = new ArrayList<>();
        for (int i = 0; i < calls.size(); i++) {
            RecordedCall call = calls.get(i);
            CallEntry end = call.isOk() ? new CallEntry(i, call.endedNanos(), null) : null;
            entries.add(new CallEntry(i, call.invokedNanos(), end));
            if (end != null) {
                entries.add(end);
                remainingEnds++;
            }
        }
        Set<CallEntry> ends = new HashSet<>();
        entries.forEach(entry -> {
            if (entry.end != null) {
                ends.add(entry.end);
            }
        });
        entries.sort(Comparator.<CallEntry>comparingLong(entry -> entry.atNanos)
                .thenComparing(entry -> ends.contains(entry) ? 1 : 0));
        CallEntry last = head;
        for (CallEntry entry : entries) {
            last.next = entry;
            entry.previous = last;
            last = entry;
        }
    }

    private SearchResult search() {
        CallEntry entry = head.next;
        while (remainingEnds > 0) {
            if (entry == null) {
                throw new AssertionError("An end entry remains but is missing from the list: " + calls);
            }
            if (isStart(entry)) {
                entry = tryApply(entry) ? head.next : entry.next;
                if (visitedStates.size() > maxStates) {
                    return new SearchResult.LimitExceeded();
                }
            } else {
                recordDeadEnd(entry);
                if (stack.isEmpty()) {
                    return furthestResult;
                }
                entry = backtrack();
            }
        }
        return new SearchResult.Found();
    }

    private boolean isStart(CallEntry entry) {
        return entry.end != null || !calls.get(entry.index).isOk();
    }

    private boolean tryApply(CallEntry start) {
        RecordedCall call = calls.get(start.index);
        Optional<S> next = model.apply(state, call.operation(), call.isOk() ? call.result() : null);
        if (next.isEmpty() || (!call.isOk() && next.get().equals(state))) {
            return false;
        }
        setApplied(start.index, true);
        if (!visitedStates.add(searchStateWith(next.get()))) {
            setApplied(start.index, false);
            return false;
        }
        stack.push(new AppliedCall<>(start, state));
        state = next.get();
        lift(start);
        return true;
    }

    private void setApplied(int index, boolean isApplied) {
        if (index < acknowledgedCount) {
            appliedAcknowledged.set(index, isApplied);
        } else {
            appliedWithUnknownOutcome.set(index - acknowledgedCount, isApplied);
        }
    }

    private SearchState<S> searchStateWith(S next) {
        int appliedPrefixLength = appliedAcknowledged.nextClearBit(0);
        return new SearchState<>(
                appliedPrefixLength,
                appliedAcknowledged.get(
                        appliedPrefixLength, Math.max(appliedPrefixLength, appliedAcknowledged.length())),
                (BitSet) appliedWithUnknownOutcome.clone(),
                next);
    }

    private @Nullable CallEntry backtrack() {
        AppliedCall<S> last = stack.pop();
        state = last.stateBefore();
        setApplied(last.start().index, false);
        unlift(last.start());
        return last.start().next;
    }

    private void lift(CallEntry start) {
        unlink(start);
        if (start.end != null) {
            unlink(start.end);
            remainingEnds--;
        }
    }

    /** In the opposite order of lifting, so that each finds its neighbors as it left them. */
    private void unlift(CallEntry start) {
        if (start.end != null) {
            relink(start.end);
            remainingEnds++;
        }
        relink(start);
    }

    private static void unlink(CallEntry entry) {
        if (entry.previous != null) {
            entry.previous.next = entry.next;
        }
        if (entry.next != null) {
            entry.next.previous = entry.previous;
        }
    }

    private static void relink(CallEntry entry) {
        if (entry.previous != null) {
            entry.previous.next = entry;
        }
        if (entry.next != null) {
            entry.next.previous = entry;
        }
    }

    private void recordDeadEnd(CallEntry end) {
        if (furthestResult instanceof SearchResult.Found || end.atNanos > furthestEndNanos) {
            furthestEndNanos = end.atNanos;
            List<RecordedCall> prefix = new ArrayList<>();
            stack.descendingIterator().forEachRemaining(step -> prefix.add(calls.get(step.start().index)));
            furthestResult = new SearchResult.Impossible(List.copyOf(prefix), calls.get(end.index));
        }
    }
}
