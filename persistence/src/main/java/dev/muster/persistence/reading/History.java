package dev.muster.persistence.reading;

import dev.muster.persistence.EntityEvent;
import dev.muster.persistence.EventOffset;
import dev.muster.persistence.reading.StoreReader.EventPage;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The restores that have led to the present content of a store (ADR 110). Each one has begun a new history, which
 * assigns the log positions and sequence numbers of the lost events again. The original history has the id 0.
 *
 * <p>An offset names the history in which its position was assigned, so it is valid exactly if this store would give
 * its position the same name. The stores know nothing of that prefix. Their offsets only have to begin with a position
 * that never decreases.
 *
 * @param restores oldest first
 */
public record History(List<Restore> restores) {
    public static final History ORIGINAL = new History(List.of());

    /** The id of the durable state that holds {@link #toText}. It is absent until the first restore. */
    public static final String STATE_ID = "muster:history";

    /** Is part of the message for an offset that is refused now, but that new writes can make look valid. */
    public static final String UNRECORDED_RESTORE = "restored from an older copy without muster ctl restored";

    private static final Pattern OFFSET = Pattern.compile("(?:h([0-9a-f]{1,15}):)?(([0-9]{1,18}).*)");

    /**
     * The beginning of a history.
     *
     * @param id the time of its recording in milliseconds, so that two restores of one backup differ
     * @param lastPosition the last position of the event log that the backup contains
     */
    public record Restore(long id, long lastPosition) {}

    public History {
        restores = List.copyOf(restores);
    }

    /** Blocks. */
    public static History read(StoreReader reader) {
        return reader.readState(STATE_ID)
                .map(stored -> parse((String) stored.value()))
                .orElse(ORIGINAL);
    }

    /** Parses one line for each restore. A later release may add further words to a line. */
    public static History parse(String text) {
        return new History(text.lines()
                .map(line -> line.split(" ", -1))
                .map(words -> new Restore(Long.parseLong(words[0]), Long.parseLong(words[1])))
                .toList());
    }

    public String toText() {
        return restores.stream()
                .map(restore -> restore.id() + " " + restore.lastPosition())
                .collect(Collectors.joining("\n"));
    }

    /** Returns the history that follows a restore. Its id is higher than this one's even if the clock was set back. */
    public History after(Restore restore) {
        Restore next = new Restore(Math.max(restore.id(), id() + 1), restore.lastPosition());
        return new History(Stream.concat(restores.stream(), Stream.of(next)).toList());
    }

    /** Returns the id of the history in which new events are stored. */
    public long id() {
        return latest(any -> true);
    }

    /** Adds the history to an offset that a store has issued. */
    public EventOffset qualify(EventOffset ofStore) {
        long id = historyOf(ofStore);
        return id == 0 ? ofStore : new EventOffset("h" + Long.toHexString(id) + ":" + ofStore.text());
    }

    /**
     * Reverses {@link #qualify}. The store refuses a malformed offset itself.
     *
     * @throws IllegalArgumentException if the offset belongs to a history that this store does not continue
     */
    EventOffset resolve(EventOffset offset) {
        Matcher parts = OFFSET.matcher(offset.text());
        if (!parts.matches()) {
            return offset;
        }
        EventOffset ofStore = new EventOffset(parts.group(2));
        if (!qualify(ofStore).equals(offset)) {
            throw new IllegalArgumentException("The offset [" + offset.text() + "] is ahead of the store: its reader"
                    + " has seen events that were lost when a backup was restored. Reset the consumer, or read from the"
                    + " start, and rebuild the output.");
        }
        return ofStore;
    }

    /**
     * Adds the history to an event that a store has read.
     *
     * @param mayHaveMoved whether the log can repeat an event at a later position. Its time then shows its history
     */
    <V> EntityEvent<V> qualify(EntityEvent<V> event, boolean mayHaveMoved) {
        return new EntityEvent<>(
                event.persistenceId(),
                event.sequenceNr(),
                event.storedAt(),
                qualify(event.offset()),
                event.isGap() ? null : event.event(),
                event.context(),
                mayHaveMoved
                        ? latest(restore -> event.storedAt().toEpochMilli() >= restore.id())
                        : historyOf(event.offset()));
    }

    /** Reads a page with a function that takes and returns the store's own offsets. */
    public EventPage readPage(EventOffset after, boolean mayHaveMoved, Function<EventOffset, EventPage> read) {
        EventPage page = read.apply(resolve(after));
        List<EntityEvent<Object>> events = new ArrayList<>(page.events());
        events.replaceAll(event -> qualify(event, mayHaveMoved));
        return new EventPage(events, qualify(page.next()), page.hasMore());
    }

    private long historyOf(EventOffset ofStore) {
        Matcher parts = OFFSET.matcher(ofStore.text());
        return parts.matches() ? latest(restore -> Long.parseLong(parts.group(3)) > restore.lastPosition()) : 0;
    }

    private long latest(Predicate<Restore> precedes) {
        return restores.stream().filter(precedes).mapToLong(Restore::id).max().orElse(0);
    }
}
