package dev.muster.persistence.cassandra.index;

import static java.util.concurrent.CompletableFuture.completedFuture;
import static java.util.concurrent.CompletableFuture.failedFuture;

import dev.muster.persistence.Slices;
import dev.muster.persistence.cassandra.index.EventIndex.Told;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/**
 * Follows the {@link EventIndex} of a type, second after second. It closes the seconds that are over by its own clock,
 * and waits until every writer has learnt of that or has finished its entry.
 */
public final class Follower {
    /** Longer than an answer about closed seconds counts, also where a clock runs fast. */
    static final Duration UNTIL_KNOWN = IndexWriter.VALID.plusMillis(50);

    private static final long SECOND_NANOS = Duration.ofSeconds(1).toNanos();
    private static final Duration PAUSE = Duration.ofMillis(50);
    /** How far the clock of a node may be ahead of all others without holding up its events. */
    private static final long FURTHEST_SECONDS = Duration.ofDays(1).toSeconds();

    private final EventIndex index;
    private final Clock clock;
    private final String type;
    private final Slices slices;

    public Follower(EventIndex index, Clock clock, String type, Slices slices) {
        this.index = index;
        this.clock = clock;
        this.type = type;
        this.slices = slices;
    }

    /**
     * How far a reader has come.
     *
     * @param next the second to read next
     * @param closed the last one that this reader has closed
     * @param offsetNanos what the time is, after {@link Clock#nanos}: of all clocks the one that is furthest ahead counts
     */
    public record Place(long next, long closed, long offsetNanos) {}

    /** Where to go on, and what was found on the way. */
    public record Step(Place place, List<Told> told) {}

    /** Before the first step. */
    public Place from(long second) {
        return new Place(second, second - 1, offset(Math.max(clock.millis(), second * 1000)));
    }

    /** Reads the next second that has entries, or waits for a while. */
    public CompletableFuture<Step> next(Place at) {
        if (at.next() <= at.closed()) {
            return read(at);
        }
        long last = present(at) - 1;
        if (at.next() > last) {
            return clock.after(PAUSE).thenApply(later -> new Step(at, List.of()));
        }
        return index.close(type, last)
                .thenCompose(asked -> clock.after(UNTIL_KNOWN))
                .thenCompose(known -> index.closed(type))
                .thenCompose(closed -> closed < last ? notClosed(last, closed) : ahead(at))
                .thenApply(offsetNanos -> new Step(new Place(at.next(), last, offsetNanos), List.of()));
    }

    /** Writers would not learn of it either, and their events would be missed. */
    private CompletableFuture<Long> notClosed(long wanted, long closed) {
        return failedFuture(new IllegalStateException("Somebody else has changed the table news_closed: it should say "
                + wanted + " for [" + type + "], and says " + closed + ". Read again from the last offset."));
    }

    /**
     * The offset of the clock that is furthest ahead: its node lists events under seconds that are still to come for
     * others.
     */
    private CompletableFuture<Long> ahead(Place at) {
        long present = present(at);
        return filled(present + 2, present + FURTHEST_SECONDS)
                .thenApply(later -> later == 0 ? at.offsetNanos() : offset(later * 1000));
    }

    private long present(Place at) {
        return Math.floorDiv(clock.nanos() + at.offsetNanos(), SECOND_NANOS);
    }

    private CompletableFuture<Step> read(Place at) {
        return index.nextSecond(type, at.next(), at.closed())
                .thenCompose(found -> found.isFilled()
                        ? index.in(type, found.second(), slices).thenApply(told -> step(at, found.second() + 1, told))
                        : completedFuture(step(at, found.second(), List.of())));
    }

    private static Step step(Place at, long next, List<Told> told) {
        return new Step(new Place(next, at.closed(), at.offsetNanos()), told);
    }

    /** The first second in a range that has entries; 0 if none has. */
    private CompletableFuture<Long> filled(long from, long to) {
        return from > to
                ? completedFuture(0L)
                : index.nextSecond(type, from, to)
                        .thenCompose(found ->
                                found.isFilled() ? completedFuture(found.second()) : filled(found.second(), to));
    }

    private long offset(long millis) {
        return Duration.ofMillis(millis).toNanos() - clock.nanos();
    }
}
