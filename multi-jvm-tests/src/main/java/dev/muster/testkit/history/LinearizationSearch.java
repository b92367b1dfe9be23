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
 * Searches for an order of the operations on one object that is consistent with both real time and the object's
 * sequential model (Herlihy and Wing 1990).
 *
 * <p>The algorithm is from Wing and Gong, "Testing and Verifying Concurrent Objects" (JPDC 17, 1993). It picks any
 * operation that started before the earliest remaining end, applies it to the model, lifts its start and end out of the
 * history, and continues. When it reaches the end of an operation that has not been applied, it backtracks. Following
 * Lowe, "Testing for Linearizability" (2017), it memoizes each pair of applied operations and model state, and never
 * explores a pair twice. An operation with an unknown outcome has no end, so it may be applied at any later point or
 * never.
 *
 * <p>The number of memoized states is bounded, and exceeding the bound makes the result inconclusive. An instance
 * performs one search and is not thread safe.
 */
final class LinearizationSearch<S> {

    /** The result of a search. */
    sealed interface SearchResult {
        /** A linearization exists. */
        record Found() implements SearchResult {}

        /**
         * No linearization exists.
         *
         * @param prefix the longest order found before {@code stuck}, the call that could not be applied before its end
         */
        record Impossible(List<RecordedCall> prefix, RecordedCall stuck) implements SearchResult {}

        /** The search exceeded its limit on states. */
        record LimitExceeded() implements SearchResult {}
    }

    /** The start or end of a call, in the doubly linked list of entries that have not been applied. */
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
     * A memoization key. The initial run of applied operations is stored as a length, because a bit set of the whole
     * history in every key would need quadratic memory.
     *
     * @param appliedPrefixLength all acknowledged calls before this index are applied
     * @param appliedAfterPrefix the other applied acknowledged calls, indexed from the end of the prefix
     * @param appliedUnknown the applied calls with an unknown outcome
     */
    private record SearchState<S>(int appliedPrefixLength, BitSet appliedAfterPrefix, BitSet appliedUnknown, S state) {}

    private final SequentialModel<S> model;
    private final List<RecordedCall> calls;
    private final int maxStates;
    private final CallEntry head = new CallEntry(-1, Long.MIN_VALUE, null);
    private final Deque<AppliedCall<S>> stack = new ArrayDeque<>();
    private final Set<SearchState<S>> visitedStates = new HashSet<>();
    /** Calls before this index were acknowledged, and the rest have an unknown outcome. */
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
     * Searches for a linearization.
     *
     * @param calls the calls on one object, in any order; failed calls and reads without a result are ignored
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

    /** Sorts starts before ends with the same timestamp, so that such calls count as concurrent. */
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

    /** Relinks in the reverse order of lifting, so that each entry's neighbor links are still valid. */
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
