package dev.muster.persistence.view;

import static java.util.concurrent.CompletableFuture.completedFuture;

import dev.muster.membership.marker.GuardedBy;
import dev.muster.persistence.EntityEvent;
import dev.muster.persistence.EventLog;
import dev.muster.persistence.EventOffset;
import dev.muster.persistence.Slices;
import dev.muster.persistence.plugin.PluginFutures;
import dev.muster.persistence.reading.ConsumerLog;
import dev.muster.persistence.view.ChangeLog.Batch;
import dev.muster.persistence.view.ChangeLog.Change;
import dev.muster.persistence.view.ChangeLog.InvalidOffsetException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.apache.pekko.Done;
import org.apache.pekko.actor.ActorSystem;
import org.apache.pekko.stream.KillSwitches;
import org.apache.pekko.stream.SharedKillSwitch;
import org.apache.pekko.stream.javadsl.Source;
import org.jspecify.annotations.Nullable;

/**
 * The changes of an event-sourced type, taken from the {@link ConsumerLog}. The stream fills a buffer while the reader is
 * busy, and pauses once that holds a full batch.
 */
public final class EventFeed extends SteppingFeed {
    private record Item(Change change, EventOffset offset) {}

    private final SharedKillSwitch killSwitch = KillSwitches.shared("changes");

    @GuardedBy("this")
    private final Deque<Item> buffer = new ArrayDeque<>();

    @GuardedBy("this")
    private CompletableFuture<Boolean> hasNews = new CompletableFuture<>();

    @GuardedBy("this")
    private CompletableFuture<Boolean> hasRoom = new CompletableFuture<>();

    @GuardedBy("this")
    private @Nullable Throwable failure;

    private EventFeed(ActorSystem system) {
        super(system.dispatcher());
    }

    public static ChangeLog.Feed start(ActorSystem system, String entityType, String offset) {
        EventFeed feed = new EventFeed(system);
        ConsumerLog.Selection selection = ConsumerLog.Selection.ofSlices(entityType, Slices.ALL, true);
        CompletableFuture<?> unused = Source.lazySource(
                        () -> requireLog(system).followClosely(selection, new EventOffset(offset)))
                .via(feed.killSwitch.flow())
                .mapAsync(1, feed::add)
                .run(system)
                .whenComplete(feed::onStreamEnded)
                .toCompletableFuture();
        return feed;
    }

    /**
     * Returns the store's own event log.
     *
     * @throws IllegalStateException if the application has replaced it or turned it off
     */
    public static ConsumerLog requireLog(ActorSystem system) {
        String problem = "A view of an event-sourced type needs the store's own event log. Restore the default of "
                + system.settings().config().getString("pekko.persistence.journal.plugin") + ".event-log.";
        EventLog log;
        try {
            log = EventLog.of(system);
        } catch (IllegalStateException missing) {
            throw new IllegalStateException(problem, missing);
        }
        if (log instanceof ConsumerLog own) {
            return own;
        }
        throw new IllegalStateException(problem);
    }

    @Override
    protected synchronized CompletableFuture<Optional<Batch>> step() {
        if (buffer.isEmpty()) {
            if (failure != null) {
                return CompletableFuture.failedFuture(failure);
            }
            hasNews = new CompletableFuture<>();
            return hasNews.thenApply(woken -> Optional.empty());
        }
        List<Change> changes = new ArrayList<>();
        Item last;
        do {
            last = buffer.remove();
            changes.add(last.change());
        } while (!buffer.isEmpty() && changes.size() < ChangeLog.MAX_BATCH_SIZE);
        if (buffer.size() < ChangeLog.MAX_BATCH_SIZE) {
            hasRoom.complete(true);
        }
        return completedFuture(Optional.of(new Batch(changes, last.offset().text())));
    }

    @Override
    protected void onCanceled() {
        killSwitch.abort(new IllegalStateException("The feed of changes was canceled."));
    }

    private synchronized CompletableFuture<Boolean> add(List<EntityEvent<Object>> page) {
        for (EntityEvent<Object> event : page) {
            boolean isErasure = !event.isGap() && event.event() instanceof ConsumerLog.Erasure;
            buffer.add(new Item(
                    new Change(event.entityId(), event.sequenceNr(), isErasure, event.storedAt()), event.offset()));
        }
        if (!page.isEmpty()) {
            hasNews.complete(true);
        }
        hasRoom = buffer.size() < ChangeLog.MAX_BATCH_SIZE ? completedFuture(true) : new CompletableFuture<>();
        return hasRoom;
    }

    private synchronized void onStreamEnded(@Nullable Done done, @Nullable Throwable error) {
        Throwable cause =
                error == null ? new IllegalStateException("The event log has ended.") : PluginFutures.unwrap(error);
        failure = cause instanceof IllegalArgumentException
                ? new InvalidOffsetException(String.valueOf(cause.getMessage()))
                : cause;
        hasNews.complete(true);
    }
}
