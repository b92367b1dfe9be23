package dev.muster.persistence.sqlite;

import dev.muster.persistence.EntityEvent;
import dev.muster.persistence.EventLog;
import dev.muster.persistence.EventOffset;
import dev.muster.persistence.Slices;
import dev.muster.persistence.plugin.Stripe;
import dev.muster.persistence.sqlite.LogTable.Choice;
import dev.muster.persistence.sqlite.LogTable.Page;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import org.apache.pekko.NotUsed;
import org.apache.pekko.actor.ExtendedActorSystem;
import org.apache.pekko.dispatch.Dispatchers;
import org.apache.pekko.japi.Pair;
import org.apache.pekko.serialization.Serialization;
import org.apache.pekko.serialization.SerializationExtension;
import org.apache.pekko.stream.javadsl.Source;

/** The log of the SQLite journal: reads page after page, and looks for more ten times a second when there is none. */
public final class SqliteEventLog implements EventLog {
    private static final Duration PAUSE = Duration.ofMillis(100);

    private final Serialization serialization;
    private final SqliteStore store;
    private final LogSync sync;

    /** Opens the file that the actor system's configuration names, until the system ends. For {@link EventLog#of}. */
    public SqliteEventLog(ExtendedActorSystem system) {
        this(
                system,
                LogSync.of(
                        SqliteSettings.from(system.settings().config()),
                        system.dispatchers().lookup(Dispatchers.DefaultBlockingDispatcherId())));
    }

    SqliteEventLog(ExtendedActorSystem system, LogSync sync) {
        this.serialization = SerializationExtension.get(system);
        this.store = SqliteStore.open(system);
        this.sync = sync;
        system.registerOnTermination(store::close);
    }

    @Override
    public Source<EntityEvent<Object>, NotUsed> events(String entityType, Slices slices, EventOffset after) {
        return events(new Choice(entityType + "|", slices, Stripe.ALL), after);
    }

    @Override
    public Source<EntityEvent<Object>, NotUsed> stripe(String entityType, int stripe, int stripes, EventOffset after) {
        return events(new Choice(entityType + "|", Slices.ALL, new Stripe(stripe, stripes)), after);
    }

    private Source<EntityEvent<Object>, NotUsed> events(Choice choice, EventOffset after) {
        return Source.lazyCompletionStage(() -> store.read(statements -> LogTable.positionOf(statements, after)))
                .flatMapConcat(start -> Source.unfoldAsync(start, from -> next(choice, from)))
                .mapConcat(events -> events);
    }

    private CompletionStage<Optional<Pair<Long, List<EntityEvent<Object>>>>> next(Choice choice, long from) {
        return store.read(statements -> LogTable.after(statements, serialization, choice, from))
                .thenCompose(sync::whenSynced)
                .thenCompose(page -> page.readTo() > from ? CompletableFuture.completedFuture(page) : later(page))
                .thenApply(page -> Optional.of(Pair.create(page.readTo(), page.events())));
    }

    private static CompletionStage<Page> later(Page page) {
        return CompletableFuture.supplyAsync(
                () -> page, CompletableFuture.delayedExecutor(PAUSE.toMillis(), TimeUnit.MILLISECONDS));
    }
}
