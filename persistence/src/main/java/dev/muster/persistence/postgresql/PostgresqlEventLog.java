package dev.muster.persistence.postgresql;

import dev.muster.persistence.EntityEvent;
import dev.muster.persistence.EventLog;
import dev.muster.persistence.EventOffset;
import dev.muster.persistence.Slices;
import dev.muster.persistence.plugin.SliceStripe;
import dev.muster.persistence.reading.ConsumerLog;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.apache.pekko.NotUsed;
import org.apache.pekko.actor.ExtendedActorSystem;
import org.apache.pekko.japi.Pair;
import org.apache.pekko.stream.javadsl.Source;
import org.jspecify.annotations.Nullable;

/**
 * The event log of the PostgreSQL journal. Obtain it with {@link EventLog#of}. Events that this node stores arrive
 * within about 10 ms, and those of other nodes within about 100 ms.
 *
 * <p>A stream reads by itself while it is behind, and through the {@link TailReaders} once it has reached the end.
 */
public final class PostgresqlEventLog implements ConsumerLog {
    private final StoreContext context;
    private final TailReaders tail;

    /**
     * Where a stream continues.
     *
     * @param lastPosition a position that the type's log is known to have reached
     * @param caughtUpAt the same place as {@code offset} if the log must grow first, or null to read at once
     */
    private record Cursor(
            EventOffset offset, long lastPosition, @Nullable LogOffset caughtUpAt) {
        Cursor after(TailReaders.Result result) {
            LogPage page = result.page();
            boolean isBehind = !page.next().equals(offset) && page.endsBefore(result.lastPosition());
            return new Cursor(page.next(), result.lastPosition(), isBehind ? null : page.end());
        }
    }

    /** {@link EventLog#of} calls this constructor by reflection. */
    public PostgresqlEventLog(ExtendedActorSystem system) {
        this.context = PostgresqlStore.of(system).context();
        this.tail = new TailReaders(context);
    }

    @Override
    public Source<EntityEvent<Object>, NotUsed> events(String entityType, Slices slices, EventOffset after) {
        return follow(new Selection(entityType, slices, SliceStripe.ALL, false), after)
                .map(PostgresqlEventLog::requireDecoded);
    }

    @Override
    public Source<EntityEvent<Object>, NotUsed> stripe(String entityType, int stripe, int stripes, EventOffset after) {
        return follow(new Selection(entityType, Slices.ALL, new SliceStripe(stripe, stripes), false), after)
                .map(PostgresqlEventLog::requireDecoded);
    }

    @Override
    public Source<EntityEvent<Object>, NotUsed> follow(Selection selection, EventOffset after) {
        return readPages(selection, after).mapConcat(items -> items);
    }

    @Override
    public Source<List<EntityEvent<Object>>, NotUsed> followClosely(Selection selection, EventOffset after) {
        return readPages(selection, after).map(items -> {
            if (!items.isEmpty()) {
                context.log().pollClosely();
            }
            return items;
        });
    }

    private Source<List<EntityEvent<Object>>, NotUsed> readPages(Selection selection, EventOffset after) {
        return Source.unfoldAsync(
                new Cursor(after, 0, null),
                cursor -> readPage(selection, cursor)
                        .thenApplyAsync(
                                result -> Optional.of(Pair.create(
                                        cursor.after(result),
                                        result.page().decode(selection, context.serialization()))),
                                context.executor()));
    }

    @Override
    public Duration stalledFor() {
        return context.log().stalls().stalledFor();
    }

    /** Returns the item, unless it stands for an event that cannot be deserialized. */
    static EntityEvent<Object> requireDecoded(EntityEvent<Object> item) {
        if (!item.isGap() && item.event() instanceof Undecodable undecodable) {
            throw new IllegalStateException(
                    "Failed to deserialize the event [" + item.key() + "]", undecodable.cause());
        }
        return item;
    }

    private CompletableFuture<TailReaders.Result> readPage(Selection selection, Cursor cursor) {
        LogOffset caughtUpAt = cursor.caughtUpAt();
        return caughtUpAt != null
                ? tail.awaitPageAfter(selection, cursor.offset(), caughtUpAt.position())
                : new LogQuery(context.database(), List.of(selection), cursor.offset())
                        .submit()
                        .thenApply(page -> new TailReaders.Result(page, cursor.lastPosition()));
    }
}
