package dev.muster.persistence.postgresql;

import dev.muster.persistence.EntityEvent;
import dev.muster.persistence.EventLog;
import dev.muster.persistence.EventOffset;
import dev.muster.persistence.Slices;
import dev.muster.persistence.plugin.SliceStripe;
import java.util.List;
import java.util.Optional;
import org.apache.pekko.NotUsed;
import org.apache.pekko.actor.ExtendedActorSystem;
import org.apache.pekko.japi.Pair;
import org.apache.pekko.stream.javadsl.Source;

/**
 * The event log of the PostgreSQL journal. Obtain it with {@link EventLog#of}. Events that this node stores arrive
 * within about 10 ms, and those of other nodes within about 100 ms.
 */
public final class PostgresqlEventLog implements EventLog {
    private final StoreContext context;

    /**
     * Where a stream continues.
     *
     * @param caughtUpAt the position beyond which the log must grow first, or -1 to read at once
     */
    private record Cursor(EventOffset offset, long caughtUpAt) {}

    /** {@link EventLog#of} calls this constructor by reflection. */
    public PostgresqlEventLog(ExtendedActorSystem system) {
        this.context = PostgresqlStore.of(system).context();
    }

    @Override
    public Source<EntityEvent<Object>, NotUsed> events(String entityType, Slices slices, EventOffset after) {
        return follow(new LogQuery(context, entityType, slices, SliceStripe.ALL), after);
    }

    @Override
    public Source<EntityEvent<Object>, NotUsed> stripe(String entityType, int stripe, int stripes, EventOffset after) {
        return follow(new LogQuery(context, entityType, Slices.ALL, new SliceStripe(stripe, stripes)), after);
    }

    private Source<EntityEvent<Object>, NotUsed> follow(LogQuery query, EventOffset after) {
        return Source.<Cursor, List<EntityEvent<Object>>>unfoldAsync(
                        new Cursor(after, -1),
                        cursor -> context.log()
                                .whenBeyond(query.entityType(), cursor.caughtUpAt())
                                .thenCompose(grown -> query.readPageAfter(cursor.offset()))
                                .thenApply(page -> Optional.of(Pair.create(cursorAfter(cursor, page), page.events()))))
                .mapConcat(events -> events);
    }

    /**
     * A page that found nothing new has reached the end of the log. Any other may have stopped at one of its limits.
     */
    private static Cursor cursorAfter(Cursor previous, LogQuery.Page<?> page) {
        return new Cursor(
                page.next(), page.next().equals(previous.offset()) ? page.end().position() : -1);
    }
}
