package dev.muster.persistence.postgresql;

import dev.muster.membership.marker.GuardedBy;
import dev.muster.persistence.EventOffset;
import dev.muster.persistence.reading.ConsumerLog.Selection;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;

/**
 * Serves all readers that wait at the end of an entity type's log with one query. Thread safe.
 *
 * <p>Readers that have reached the end have the same offset, and form a group. When a poll finds that the log has
 * grown, the group reads one page for the slices of all its members. Those with entries in the page get them, and the
 * others keep waiting at the page's end. A reader that comes back late has an older offset, so it reads without the
 * group until it has caught up, and nobody waits for it.
 *
 * <p>Nothing is cached. A page goes only to the readers that had asked before its query was sent, so it has no event
 * whose erasure was acknowledged before they asked.
 */
final class TailReaders {
    /**
     * A reader's page.
     *
     * @param lastPosition a position that the type's log had reached before the page was read
     */
    record Result(LogPage page, long lastPosition) {}

    private record Reader(Selection selection, long sinceNanos, CompletableFuture<Result> result) {}

    private record Place(String entityType, EventOffset offset) {}

    private final StoreContext context;

    @GuardedBy("this")
    private final Map<Place, List<Reader>> groups = new HashMap<>();

    TailReaders(StoreContext context) {
        this.context = context;
    }

    /** Returns the page after an offset at the end of a position, once it has entries or after a few seconds. */
    CompletableFuture<Result> awaitPageAfter(Selection selection, EventOffset offset, long position) {
        Reader reader = new Reader(selection, System.nanoTime(), new CompletableFuture<>());
        join(reader, offset, position);
        return reader.result();
    }

    private synchronized void join(Reader reader, EventOffset offset, long position) {
        Place place = new Place(reader.selection().entityType(), offset);
        List<Reader> group = groups.computeIfAbsent(place, any -> new ArrayList<>());
        group.add(reader);
        if (group.size() == 1) {
            CompletableFuture<?> unused = context.log()
                    .whenBeyond(place.entityType(), position)
                    .thenAccept(lastPosition -> read(place, lastPosition));
        }
    }

    private synchronized List<Reader> removeGroup(Place place) {
        return Objects.requireNonNull(groups.remove(place));
    }

    private void read(Place place, long lastPosition) {
        List<Reader> group = removeGroup(place);
        List<Selection> selections = group.stream().map(Reader::selection).toList();
        CompletableFuture<?> unused = new LogQuery(context.database(), selections, place.offset())
                .submit()
                .thenAcceptAsync(page -> distribute(group, place, page, lastPosition), context.executor())
                .exceptionally(failure -> {
                    group.forEach(reader -> reader.result().completeExceptionally(failure));
                    return null;
                });
    }

    private void distribute(List<Reader> group, Place start, LogPage page, long lastPosition) {
        boolean hasGrownToEnd = !page.next().equals(start.offset()) && !page.endsBefore(lastPosition);
        long nowNanos = System.nanoTime();
        for (Reader reader : group) {
            LogPage own = page.select(reader.selection());
            // A canceled stream leaves only by not coming back, so every wait has a limit.
            boolean mayWait = nowNanos - reader.sinceNanos() < LogMaintainer.MAX_WAIT.toNanos();
            if (own.entries().isEmpty() && hasGrownToEnd && mayWait) {
                join(reader, page.next(), page.end().position());
            } else {
                reader.result().complete(new Result(own, lastPosition));
            }
        }
    }
}
