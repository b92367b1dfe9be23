package dev.muster.sharding.bridge.startup;

import dev.muster.entities.foundation.watch.EventHistory;
import dev.muster.entities.foundation.watch.ResultPage;
import dev.muster.entities.storage.StoredEvent;
import dev.muster.membership.threads.NodeThreads;
import dev.muster.membership.threads.PerSystemExtensionId;
import dev.muster.sharding.Overloaded;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Supplier;
import org.apache.pekko.actor.ClassicActorSystemProvider;
import org.apache.pekko.actor.ExtendedActorSystem;
import org.apache.pekko.actor.Extension;
import org.jspecify.annotations.Nullable;

/**
 * The {@link EventHistory} of a node. It reads through the {@link StoreView} that the runtime module supplies.
 *
 * <p>A read stops when its page is full, by throwing a {@link CancellationException}. SQLite takes that as the sign that
 * more pages will follow, and prepares for them.
 */
public final class StoreEventHistory implements EventHistory, Extension {
    private static final PerSystemExtensionId<StoreEventHistory> ID =
            new PerSystemExtensionId<>(StoreEventHistory::new);

    /** Limits the load that followers can put on the store. Further reads fail, and their followers retry. */
    private static final int THREADS = 4;

    private static final int MAX_QUEUED_READS = 1000;

    private final ThreadPoolExecutor readers;
    private volatile @Nullable Supplier<StoreView> store;
    private volatile long epoch;

    private StoreEventHistory(ExtendedActorSystem system) {
        NodeThreads threads = NodeThreads.of(system);
        readers =
                threads.newFixedPool(threads.named(system.name() + "-muster-event-history"), THREADS, MAX_QUEUED_READS);
        system.registerOnTermination(readers::shutdown);
    }

    public static StoreEventHistory of(ClassicActorSystemProvider system) {
        return ID.get(system);
    }

    /** Sets the store, with the id of its last restore, or 0 if there was none. */
    public void setStore(Supplier<StoreView> openView, long restoreId) {
        epoch = restoreId << 1;
        store = openView;
    }

    @Override
    public long epoch() {
        return epoch;
    }

    @Override
    public CompletionStage<ResultPage> fill(String persistenceId, ResultPage page) {
        Supplier<StoreView> openView = store;
        if (openView == null) {
            return NONE.fill(persistenceId, page);
        }
        try {
            return CompletableFuture.supplyAsync(() -> read(openView, persistenceId, page), readers);
        } catch (RejectedExecutionException full) {
            return CompletableFuture.failedFuture(new Overloaded("too many followers are reading stored events"));
        }
    }

    private static ResultPage read(Supplier<StoreView> openView, String persistenceId, ResultPage page) {
        AtomicBoolean isFull = new AtomicBoolean();
        try (StoreView view = openView.get()) {
            view.replay(persistenceId, page.after() + 1, page.head(), entry -> {
                if (isFull.get()
                        || !page.add(
                                entry.sequenceNr(),
                                entry.payload() instanceof StoredEvent stored ? stored.event() : null,
                                StoredEvent.contextOf(entry.payload()))) {
                    isFull.set(true);
                    throw new CancellationException("the page is full");
                }
            });
        } catch (IllegalStateException failure) { // This includes the cancellation, which a store may wrap.
            if (!isFull.get()) {
                throw failure;
            }
        }
        return page;
    }
}
