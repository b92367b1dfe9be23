package dev.muster.runtime.consumer;

import dev.muster.entities.foundation.threads.Platform;
import dev.muster.entityapi.protocol.DeletionHold;
import dev.muster.membership.risk.Risk;
import dev.muster.persistence.EntityEvent;
import dev.muster.persistence.EventOffset;
import dev.muster.persistence.reading.StoreReader.EventPage;
import dev.muster.sharding.Entity;
import dev.muster.sharding.EntityRef;
import dev.muster.sharding.bridge.OverdueMessages;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/** What consumers need from the node that runs them, which is a real node or a simulated one. */
interface ConsumerHost {
    /** A live stream of events in their stored form, gaps and, on request, {@link ErasureItems}. */
    interface EventFeed {
        /** Returns the next batch, which is never empty. The previous stage must have completed. */
        CompletionStage<List<EntityEvent<Object>>> nextBatch();

        void cancel();
    }

    <E extends Entity<E>> EntityRef<E> entity(Class<E> type, String id);

    String clusterName();

    Platform platform();

    boolean isRunning();

    /** Returns whether the node holds its lease. Without it, a share may already be running elsewhere. */
    boolean hasLease();

    /** Returns for how long the event log has been stalled, or zero. The shares cannot see the events behind a stall. */
    default Duration eventLogStalledFor() {
        return Duration.ZERO;
    }

    /** Creates the executor for one consumer's user code, which may block. It stops with the node. */
    Executor newExecutor(String consumerName);

    LayoutElection newElection();

    /** Returns whether stored offsets must remain usable by the previous release of the application. */
    boolean keepsRollback();

    /** Throws unless the user has accepted the risk. */
    void requireAccepted(Risk risk);

    /** Returns whether the event log can deliver erasures at all. */
    boolean supportsErasures();

    /** Returns whether a new feed can repeat events that precede its starting offset. */
    boolean repeatsEarlierEvents();

    /**
     * Returns the name under which the events of an entity class are stored.
     *
     * @throws IllegalArgumentException if the node does not host the class
     */
    String storedName(Class<?> entityClass);

    Object decodeEvent(Class<?> entityClass, String entityId, Object stored);

    /**
     * Starts to read the events of a share after its stored offset. If the share has no layout yet, the feed contains
     * only the first event of the whole entity type.
     */
    EventFeed openFeed(
            String typeName,
            ShareId shareId,
            @Nullable ShareLayout layout,
            EventOffset stored,
            boolean includesErasures,
            int maxBatchSize);

    /** Blocks at the {@link DeliveryBarrier} of a paused consumer. A simulation cannot reset a consumer. */
    default void awaitMessagesDelivered(String consumerKey, boolean handlesErasures, Runnable rewind) {
        throw new UnsupportedOperationException();
    }

    DeletionHold deletionHoldOf(Class<?> entityClass);

    /** Reads the next page of a type's events, without gaps or any other entries. May skip unwanted ids, and block. */
    EventPage readEvents(String typeName, EventOffset after, Predicate<String> isWanted);

    /** Returns whether an earlier version of Muster may have stalled a share of the type, without storing that. */
    default boolean mayInheritStall(String typeName) {
        return false;
    }

    /** Reads a share's state from the store, without the share. May block. */
    ConsumerShare.OffsetState readState(ShareId shareId);

    default void onShareHeld() {}

    /** Returns false only if no node of the cluster has ever called {@link #onShareHeld}. */
    default boolean mayHaveHeldShares() {
        return true;
    }

    /** Finds the messages of a consumer that their receivers' checks are refusing. It may block {@code executor}. */
    default CompletionStage<List<OverdueMessages.Row>> findRefusedMessages(String consumerKey, Executor executor) {
        return CompletableFuture.completedFuture(List.of()); // The kits have no EventConsumer.
    }
}
