package dev.muster.workflows.saga;

import dev.muster.membership.wire.Unicode;
import dev.muster.sharding.UndoContext;
import dev.muster.sharding.Wire;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * What a workflow has done recently, and why it is compensating. No decision of the {@link Saga} depends on it, and in
 * the data of an earlier version of Muster it may be missing or out of date. The component names are part of the storage format.
 *
 * @param entries the latest entries, oldest first
 * @param failure the failure that is being resolved or compensated; null if there is none
 */
@Wire("Workflow.History")
public record SagaHistory(List<Entry> entries, @Nullable Failure failure) {
    public static final int MAX_ENTRIES = 20;
    public static final SagaHistory EMPTY = new SagaHistory(List.of(), null);

    private static final int MAX_TEXT_LENGTH = 200;

    /**
     * One event. The names are short because every write stores all entries.
     *
     * @param at the time of its latest occurrence, in epoch milliseconds
     * @param times how often it has occurred in a row
     */
    @Wire("Workflow.HistoryEntry")
    public record Entry(long at, String step, String text, int times) {}

    /** The first failure of a step, from which the workflow does not simply continue. */
    @Wire("Workflow.Failure")
    public record Failure(UndoContext.Cause cause, String step, String reason) {}

    SagaHistory withEntry(long nowMillis, String step, String text) {
        String shortened = Unicode.truncate(text, MAX_TEXT_LENGTH);
        List<Entry> next = new ArrayList<>(entries);
        int times = 1;
        Entry last = next.isEmpty() ? null : next.get(next.size() - 1);
        if (last != null && last.step().equals(step) && last.text().equals(shortened)) {
            times += next.remove(next.size() - 1).times();
        }
        next.add(new Entry(nowMillis, step, shortened, times));
        return new SagaHistory(List.copyOf(next.subList(Math.max(0, next.size() - MAX_ENTRIES), next.size())), failure);
    }

    SagaHistory withFailure(@Nullable Failure newFailure) {
        return new SagaHistory(entries, newFailure);
    }
}
