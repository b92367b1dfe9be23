package dev.muster.runtime.consumer;

import dev.muster.entities.foundation.threads.Platform;
import dev.muster.entityapi.protocol.DeletionHold;
import dev.muster.membership.NodeLease;
import dev.muster.membership.risk.AcceptedRisks;
import dev.muster.membership.risk.Risk;
import dev.muster.membership.threads.NodeThreads;
import dev.muster.persistence.EntityEvent;
import dev.muster.persistence.EventLog;
import dev.muster.persistence.EventOffset;
import dev.muster.persistence.Slices;
import dev.muster.persistence.reading.ConsumerLog;
import dev.muster.persistence.reading.ConsumerLog.Selection;
import dev.muster.persistence.reading.SelectiveEventReader;
import dev.muster.persistence.reading.StoreReader;
import dev.muster.persistence.reading.StoreReader.EventPage;
import dev.muster.runtime.admin.MessageEndpoints;
import dev.muster.runtime.feature.NodeServices;
import dev.muster.runtime.store.NodeStore;
import dev.muster.sharding.Entity;
import dev.muster.sharding.EntityRef;
import dev.muster.sharding.Sharding;
import dev.muster.sharding.bridge.ConsumedTypes;
import dev.muster.sharding.bridge.OverdueMessages;
import dev.muster.sharding.bridge.StoredSizes;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.concurrent.ExecutorService;
import java.util.function.Predicate;
import org.apache.pekko.NotUsed;
import org.apache.pekko.stream.Attributes;
import org.apache.pekko.stream.javadsl.Sink;
import org.apache.pekko.stream.javadsl.SinkQueueWithCancel;
import org.apache.pekko.stream.javadsl.Source;
import org.jspecify.annotations.Nullable;

/** Runs consumers on a real node, with threads of their own and the event log of the node's store. Thread safe. */
final class NodeConsumerHost implements ConsumerHost {
    /** Far more than a consumer has shares, which leaves room for calls that have timed out and never return. */
    private static final int MAX_THREADS = 1024;

    /** A batch holds at most this many bytes of stored events, or a single event. */
    private static final int MAX_BATCH_BYTES = 512 << 10;

    /**
     * How long a new feed holds back its first entry, so that the rest of the store's page joins its batch. A slow
     * consumer gets a new feed every few calls, and would otherwise see only batches of one.
     */
    private static final Duration FIRST_PAGE_TIME = Duration.ofMillis(20);

    private static final int CUSTOM_PAGE_SIZE = 500;
    private static final Duration CUSTOM_PAGE_TIME = Duration.ofSeconds(2);

    private final NodeServices node;
    private final Sharding sharding;
    private final NodeLease lease;
    private final EventLog eventLog;

    NodeConsumerHost(NodeServices node) {
        this.node = node;
        this.sharding = node.sharding();
        this.lease = node.lease();
        this.eventLog = EventLog.of(node.system());
    }

    @Override
    public <E extends Entity<E>> EntityRef<E> entity(Class<E> type, String id) {
        return node.sharding().entity(type, id);
    }

    @Override
    public void awaitMessagesDelivered(String consumerKey, boolean handlesErasures, Runnable rewind) {
        new DeliveryBarrier(node, consumerKey, DeliveryBarrier.MAX_STALL, handlesErasures, rewind).awaitAllDelivered();
    }

    @Override
    public CompletionStage<List<OverdueMessages.Row>> findRefusedMessages(String consumerKey, Executor executor) {
        return CompletableFuture.completedFuture(consumerKey)
                .thenApplyAsync(key -> MessageEndpoints.queryRefused(node.system(), key), executor);
    }

    @Override
    public String clusterName() {
        return node.settings().clusterName();
    }

    @Override
    public Platform platform() {
        return Platform.of(node.system());
    }

    @Override
    public boolean isRunning() {
        return !node.system().whenTerminated().isCompleted();
    }

    @Override
    public boolean hasLease() {
        return lease.isValid();
    }

    @Override
    public Duration eventLogStalledFor() {
        return eventLog instanceof ConsumerLog own ? own.stalledFor() : Duration.ZERO;
    }

    /**
     * Creates a pool that grows with the work, which is limited because each share runs one task at a time.
     */
    @Override
    public Executor newExecutor(String consumerName) {
        NodeThreads threads = NodeThreads.of(node.system());
        ExecutorService executor =
                threads.newElasticPool(threads.numbered("muster-consumer-" + consumerName), MAX_THREADS);
        node.system().classicSystem().registerOnTermination((Runnable) executor::shutdownNow);
        return executor;
    }

    @Override
    public LayoutElection newElection() {
        return new LayoutElection();
    }

    @Override
    public boolean keepsRollback() {
        return node.system().settings().config().getBoolean("muster.keep-rollback");
    }

    @Override
    public void requireAccepted(Risk risk) {
        AcceptedRisks.of(node.system().settings().config()).require(List.of(risk));
    }

    @Override
    public boolean supportsErasures() {
        return eventLog instanceof ConsumerLog;
    }

    @Override
    public boolean repeatsEarlierEvents() {
        return !(eventLog instanceof ConsumerLog own) || own.repeatsEarlierItems();
    }

    @Override
    public String storedName(Class<?> entityClass) {
        return sharding.storedName(entityClass);
    }

    @Override
    public Object decodeEvent(Class<?> entityClass, String entityId, Object stored) {
        return sharding.storedEvent(entityClass, entityId, stored);
    }

    @Override
    public EventFeed openFeed(
            String typeName,
            ShareId shareId,
            @Nullable ShareLayout layout,
            EventOffset stored,
            boolean includesErasures,
            int maxBatchSize) {
        long minWeight = MAX_BATCH_BYTES / maxBatchSize;
        CompletableFuture<Boolean> firstEntry = new CompletableFuture<>();
        Source<List<EntityEvent<Object>>, NotUsed> batches = follow(
                        typeName, shareId.index(), layout, stored, includesErasures)
                .filter(this::isForConsumers)
                .take(layout == null ? 1 : Long.MAX_VALUE)
                .batchWeighted(
                        minWeight * maxBatchSize,
                        entry -> Math.max(minWeight, entry.isGap() ? 0 : StoredSizes.eventBytesOf(entry.event())),
                        entry -> {
                            firstEntry.complete(true);
                            return append(new ArrayList<>(), entry);
                        },
                        NodeConsumerHost::append);
        CompletionStage<List<List<EntityEvent<Object>>>> firstPageBuffered = firstEntry.thenApplyAsync(
                seen -> List.of(), NodeThreads.of(node.system()).delayedUnlessClosed(FIRST_PAGE_TIME));
        return new StreamFeed(Source.completionStage(firstPageBuffered)
                .mapConcat(nothing -> nothing)
                .concatLazy(batches)
                .runWith(
                        Sink.<List<EntityEvent<Object>>>queue().withAttributes(Attributes.inputBuffer(1, 1)),
                        node.system()));
    }

    @Override
    public DeletionHold deletionHoldOf(Class<?> entityClass) {
        return ConsumedTypes.deletionHoldOf(node.system(), storedName(entityClass));
    }

    @Override
    public boolean mayInheritStall(String typeName) {
        return ConsumedTypes.hasReplacedSchema(node.system(), ConsumerShare.TYPE_NAME)
                && ConsumedTypes.hasReplacedSchema(node.system(), typeName);
    }

    @Override
    public EventPage readEvents(String typeName, EventOffset after, Predicate<String> isWanted) {
        if (!eventLogStalledFor().isZero()) {
            throw new IllegalStateException("the event log is stalled");
        }
        EventPage page =
                eventLog instanceof ConsumerLog ? readStore(typeName, after, isWanted) : readCustomLog(typeName, after);
        return new EventPage(
                page.events().stream()
                        .filter(entry -> !entry.isGap() && isForConsumers(entry))
                        .toList(),
                page.next(),
                page.hasMore());
    }

    @Override
    public ConsumerShare.OffsetState readState(ShareId shareId) {
        try (StoreReader reader = NodeStore.open(node.system()).openReader()) {
            return reader.readState(ConsumerShare.TYPE_NAME + "|" + shareId.entityId())
                    .map(stored -> (ConsumerShare.OffsetState)
                            ConsumedTypes.decodeState(node.system(), ConsumerShare.TYPE_NAME, stored.value()))
                    .orElse(ConsumerShare.INITIAL_STATE);
        }
    }

    private EventPage readStore(String typeName, EventOffset after, Predicate<String> isWanted) {
        try (StoreReader reader = NodeStore.open(node.system()).openReader()) {
            return reader instanceof SelectiveEventReader selective
                    ? selective.readEvents(typeName, after, isWanted)
                    : reader.readEvents(typeName, after);
        }
    }

    /** A custom log does not report its end, so a page that does not fill in time counts as the last. */
    private EventPage readCustomLog(String typeName, EventOffset after) {
        List<EntityEvent<Object>> events = eventLog.events(typeName, Slices.ALL, after)
                .take(CUSTOM_PAGE_SIZE)
                .takeWithin(CUSTOM_PAGE_TIME)
                .runWith(Sink.<EntityEvent<Object>>seq(), node.system())
                .toCompletableFuture()
                .join();
        return new EventPage(
                events,
                events.isEmpty() ? after : events.get(events.size() - 1).offset(),
                events.size() == CUSTOM_PAGE_SIZE);
    }

    private Source<EntityEvent<Object>, NotUsed> follow(
            String typeName, int share, @Nullable ShareLayout layout, EventOffset stored, boolean includesErasures) {
        EventOffset after = layout == null ? EventOffset.START : layout.toLogOffset(stored);
        if (layout == ShareLayout.STRIPES) {
            return eventLog instanceof ConsumerLog own
                    ? own.follow(Selection.ofStripe(typeName, share, ShareId.SHARE_COUNT, includesErasures), after)
                    : eventLog.stripe(typeName, share, ShareId.SHARE_COUNT, after);
        }
        Slices slices = layout == null ? Slices.ALL : Slices.share(share, ShareId.SHARE_COUNT);
        return eventLog instanceof ConsumerLog own
                ? own.follow(Selection.ofSlices(typeName, slices, includesErasures), after)
                : eventLog.events(typeName, slices, after);
    }

    /** Leaves out stored replies, messages and reminders. A damaged entry may have been an event, so it stays. */
    private boolean isForConsumers(EntityEvent<Object> entry) {
        return entry.isGap()
                || sharding.isStoredEvent(entry.event())
                || ErasureItems.isErasure(entry)
                || entry.event() instanceof ConsumerLog.Undecodable;
    }

    private static <T> List<T> append(List<T> list, T element) {
        list.add(element);
        return list;
    }

    private record StreamFeed(SinkQueueWithCancel<List<EntityEvent<Object>>> queue) implements EventFeed {
        @Override
        public CompletionStage<List<EntityEvent<Object>>> nextBatch() {
            return queue.pull()
                    .thenApply(next -> next.orElseThrow(
                            () -> new IllegalStateException("the event log stream ended unexpectedly")));
        }

        @Override
        public void cancel() {
            queue.cancel();
        }
    }
}
