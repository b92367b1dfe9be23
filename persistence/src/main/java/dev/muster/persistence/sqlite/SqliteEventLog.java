package dev.muster.persistence.sqlite;

import dev.muster.membership.threads.NodeThreads;
import dev.muster.persistence.EntityEvent;
import dev.muster.persistence.EventLog;
import dev.muster.persistence.EventOffset;
import dev.muster.persistence.Slices;
import dev.muster.persistence.plugin.SliceStripe;
import dev.muster.persistence.reading.ConsumerLog;
import dev.muster.persistence.sqlite.EventLogQueries.Decoder;
import dev.muster.persistence.store.CommitNotices;
import dev.muster.persistence.store.SerializedValue;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import org.apache.pekko.NotUsed;
import org.apache.pekko.actor.ExtendedActorSystem;
import org.apache.pekko.dispatch.Dispatchers;
import org.apache.pekko.japi.Pair;
import org.apache.pekko.serialization.Serialization;
import org.apache.pekko.serialization.SerializationExtension;
import org.apache.pekko.stream.javadsl.Source;
import org.jspecify.annotations.Nullable;

/**
 * The event log of the SQLite journal. Obtain it with {@link EventLog#of}. It reads events page by page in commit
 * order, and waits for the {@link LogEndPoller} once it has caught up.
 */
public final class SqliteEventLog implements ConsumerLog {
    /** Where a stream continues, and whether the log must grow first. */
    private record Cursor(long ordinal, boolean isAtEnd) {}

    private final LogEndPoller poller;
    private final Serialization serialization;
    private final OpenJournalFile store;
    private final WalSync walSync;

    /**
     * Opens the file set in {@code muster.persistence.sqlite.file}, and keeps it open until the actor system
     * terminates. {@link EventLog#of} calls this constructor by reflection.
     */
    public SqliteEventLog(ExtendedActorSystem system) {
        this(
                system,
                WalSync.of(
                        SqliteSettings.from(system.settings().config()),
                        system.dispatchers().lookup(Dispatchers.DefaultBlockingDispatcherId())));
    }

    SqliteEventLog(ExtendedActorSystem system, WalSync walSync) {
        this.serialization = SerializationExtension.get(system);
        this.store = OpenJournalFile.open(system);
        this.walSync = walSync;
        NodeThreads threads = NodeThreads.of(system);
        this.poller = LogEndPoller.start(
                () -> store.read(EventLogQueries::highestOrdinal),
                CommitNotices.of(system),
                System::nanoTime,
                (delay, task) -> threads.delayed(delay).execute(task));
        system.registerOnTermination(store::close);
    }

    @Override
    public Source<EntityEvent<Object>, NotUsed> events(String entityType, Slices slices, EventOffset after) {
        return read(new Selection(entityType, slices, SliceStripe.ALL, false), this::decode, after);
    }

    @Override
    public Source<EntityEvent<Object>, NotUsed> stripe(String entityType, int stripe, int stripes, EventOffset after) {
        return read(
                new Selection(entityType, Slices.ALL, new SliceStripe(stripe, stripes), false), this::decode, after);
    }

    @Override
    public Source<EntityEvent<Object>, NotUsed> follow(Selection selection, EventOffset after) {
        return read(selection, this::decodeOrDescribeFailure, after);
    }

    private @Nullable Object decode(SerializedValue payload) {
        return payload.deserialize(serialization);
    }

    private @Nullable Object decodeOrDescribeFailure(SerializedValue payload) {
        try {
            return decode(payload);
        } catch (Exception | LinkageError failed) { // Pekko throws checked exceptions that it does not declare.
            return new Undecodable(failed);
        }
    }

    private Source<EntityEvent<Object>, NotUsed> read(Selection selection, Decoder decoder, EventOffset after) {
        return Source.lazyCompletionStage(() -> store.read(db -> EventLogQueries.resolveOrdinal(db, after)))
                .flatMapConcat(start ->
                        Source.unfoldAsync(new Cursor(start, false), cursor -> advance(selection, decoder, cursor)))
                .mapConcat(events -> events);
    }

    private CompletionStage<Optional<Pair<Cursor, List<EntityEvent<Object>>>>> advance(
            Selection selection, Decoder decoder, Cursor cursor) {
        long afterOrdinal = cursor.ordinal();
        if (cursor.isAtEnd()) {
            return poller.whenBeyond(afterOrdinal)
                    .thenApply(
                            shouldRead -> Optional.of(Pair.create(new Cursor(afterOrdinal, !shouldRead), List.of())));
        }
        return store.read(db -> EventLogQueries.readPageAfter(db, decoder, selection, afterOrdinal))
                .thenCompose(walSync::whenSynced)
                .thenApply(page -> Optional.of(
                        Pair.create(new Cursor(page.readTo(), page.readTo() <= afterOrdinal), page.events())));
    }
}
