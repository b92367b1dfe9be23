package dev.muster.runtime.consumer;

import dev.muster.membership.marker.GuardedBy;
import dev.muster.persistence.EntityEvent;
import dev.muster.persistence.EventOffset;
import dev.muster.persistence.reading.ConsumerLog;
import dev.muster.persistence.reading.History;
import dev.muster.runtime.consumer.ConsumerHost.EventFeed;
import dev.muster.runtime.consumer.ConsumerTarget.BatchOutcome;
import dev.muster.sharding.bridge.StoredEventNames;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.jspecify.annotations.Nullable;

/**
 * Reads the events of one share in batches and passes them to the consumer's target. The share calls {@link #open} once
 * and then alternates between {@link #readBatch} and {@code handleBatch}, each time after the previous stage has
 * completed. After a failure it replaces the reader. The other methods may be called at any time.
 *
 * <p>A share without an offset has no {@link ShareLayout} yet. Its first read waits for any event of the entity type,
 * and its first {@code handleBatch} elects the layout. The layout is therefore never chosen before there is work or
 * while the share is paused, which lets a reset change it.
 *
 * <p>An event may be erased while it waits in this reader or in the buffers of its feed. The reader therefore discards
 * both and reads again from its offset after a pause, and whenever it has kept the feed waiting for
 * {@link #MAX_BUFFER_TIME} in total. The time in which it waits for the feed does not count, because the buffers are
 * then empty.
 */
final class ShareReader<V> {
    static final Duration MAX_BUFFER_TIME = Duration.ofSeconds(5);

    private static final Duration ELECTION_RETRY_DELAY = Duration.ofMillis(200);
    private static final long ELECTION_TIMEOUT_NANOS = TimeUnit.SECONDS.toNanos(10);

    private final AttachedConsumer<V> consumer;
    private final ShareId shareId;
    private final long run;
    private final Set<String> skippedKeys;
    private final @Nullable String lostOffset;
    private final LayoutElection election;
    private final ConsumerHost host;
    private final CompletionStage<?> previousReaderIdle;
    private final CompletableFuture<Instant> closed = new CompletableFuture<>();

    private final RecentSequenceNrs handled = new RecentSequenceNrs();
    private final CatchUp catchUp;

    private volatile boolean isHalted;
    /** Whether the feed was opened before the end of a pause. */
    private volatile boolean isFeedOutdated;
    /** When the events of the current feed become too old to be handled. */
    private volatile long staleAtNanos;

    private volatile boolean hasReplacedOffset;
    private volatile boolean isDecoded;
    private volatile EventOffset offset;
    private volatile @Nullable ShareLayout layout;
    private volatile @Nullable Long electionStartNanos;
    /** The events that have been read but not yet handled, in their encoded form. */
    private volatile List<EntityEvent<Object>> pendingEvents = List.of();

    private volatile BatchControl control = new BatchControl(this::shouldStop);
    private volatile CompletionStage<?> inProgress;

    @GuardedBy("this")
    private @Nullable EventFeed feed;

    /**
     * Creates a reader that does not start before the share's previous reader on this node has finished its last event.
     */
    ShareReader(
            AttachedConsumer<V> consumer,
            int share,
            ConsumerShare.OffsetState from,
            LayoutElection election,
            CompletionStage<?> previousReaderIdle) {
        this.consumer = consumer;
        this.shareId = new ShareId(consumer.key(), share);
        this.run = from.run();
        this.skippedKeys = from.skippedKeys();
        this.lostOffset = from.lostOffset();
        this.election = election;
        this.catchUp = new CatchUp(new BacklogScanner(consumer, share), handled);
        this.host = consumer.host();
        this.previousReaderIdle = previousReaderIdle;
        this.inProgress = previousReaderIdle;
        this.offset = new EventOffset(from.offset());
    }

    /** Determines the offset to continue from. */
    CompletionStage<?> open() {
        return previousReaderIdle
                .thenCompose(idle -> consumer.target().readStartOffset(shareId, offset, control))
                .thenCompose(from -> {
                    if (from.text().equals(lostOffset)) {
                        throw new IllegalStateException(
                                "the offset [" + from.text() + "] was ahead of the store, which"
                                        + " must have been " + History.UNRECORDED_RESTORE
                                        + ". Stop the nodes and run that command. Then reset the consumer and rebuild its output");
                    }
                    ShareLayout storedLayout = ShareLayout.fromStoredOffset(from);
                    offset = from;
                    layout = storedLayout;
                    election.onOffsetRead(storedLayout);
                    return storedLayout == null
                            ? CompletableFuture.<Void>completedFuture(null)
                            : updateErasuresMark(storedLayout, from);
                });
    }

    /**
     * Adds or removes the offset's mark at once, and not with the next event, because the share may move to a node of
     * another release while it is idle.
     */
    private CompletionStage<Void> updateErasuresMark(ShareLayout storedLayout, EventOffset from) {
        if (ShareLayout.requiresErasures(from) && !consumer.handlesErasures()) {
            throw new IllegalStateException(ConsumerFailures.NO_ERASURE_HANDLER
                    + "; finish the rollout, restore the handler, or reset the consumer");
        }
        EventOffset position = storedLayout.toLogOffset(from);
        EventOffset wanted = storedLayout.toStoredOffset(position, consumer.marksOffsets());
        if (wanted.equals(from)) {
            return CompletableFuture.completedFuture(null);
        }
        if (consumer.marksOffsets() && !position.equals(EventOffset.START)) {
            host.requireAccepted(ConsumerFailures.MISSED_ERASURES);
        }
        return consumer.target().replaceOffset(shareId, from, wanted, control).thenRun(() -> {
            offset = wanted;
            layout = ShareLayout.fromStoredOffset(wanted);
            hasReplacedOffset = true;
        });
    }

    EventOffset offset() {
        return offset;
    }

    /** Returns the offset that the share must store after {@link #open}, or null if it has not changed. */
    @Nullable
    EventOffset replacedOffset() {
        return hasReplacedOffset ? offset : null;
    }

    /** Waits for events, and returns the time at which the first one was stored. */
    CompletionStage<Instant> readBatch() {
        if (isFeedOutdated || isStale()) {
            cancelFeed();
            pendingEvents = List.of();
        }
        if (!pendingEvents.isEmpty()) {
            return CompletableFuture.completedFuture(storedTimeOrNow(pendingEvents.get(0)));
        }
        try {
            EventFeed events = getOrOpenFeed();
            if (events == null) {
                return closed;
            }
            long remainingNanos = staleAtNanos - host.platform().nanoTime();
            return events.nextBatch().thenCompose(batch -> onBatchRead(batch, remainingNanos));
        } catch (RuntimeException failed) {
            return CompletableFuture.failedFuture(failed);
        }
    }

    private synchronized @Nullable EventFeed getOrOpenFeed() {
        if (feed == null && !closed.isDone()) {
            isFeedOutdated = false;
            staleAtNanos = host.platform().nanoTime() + MAX_BUFFER_TIME.toNanos();
            feed = host.openFeed(
                    consumer.typeName(),
                    shareId,
                    layout,
                    offset,
                    consumer.handlesErasures(),
                    consumer.target().maxBatchSize());
        }
        return feed;
    }

    private CompletionStage<Instant> onBatchRead(List<EntityEvent<Object>> batch, long remainingNanos) {
        staleAtNanos = host.platform().nanoTime() + remainingNanos;
        List<EntityEvent<Object>> unhandled = handled.dropHandled(batch);
        pendingEvents = unhandled;
        return unhandled.isEmpty() ? readBatch() : CompletableFuture.completedFuture(storedTimeOrNow(unhandled.get(0)));
    }

    private boolean isStale() {
        return host.platform().nanoTime() - staleAtNanos >= 0;
    }

    /** Makes the reader fetch again every event that it has not started. */
    void discardFetchedEvents() {
        isFeedOutdated = true;
    }

    /**
     * Returns the time at which an event was stored, or the current time if it has none because an earlier release
     * stored it.
     */
    private Instant storedTimeOrNow(EntityEvent<?> event) {
        return event.storedAt().equals(Instant.EPOCH) ? host.platform().now() : event.storedAt();
    }

    /** Handles the events that have been read. The stage never fails; a failure is reported in its outcome. */
    CompletionStage<BatchOutcome> handleBatch(Duration timeLimit) {
        ShareLayout currentLayout = layout;
        isDecoded = false;
        control = new BatchControl(() -> shouldStop() || isFeedOutdated, this::isStale, timeLimit);
        CompletionStage<BatchOutcome> outcome = CompletableFuture.completedFuture(control)
                .thenComposeAsync(
                        batch -> currentLayout == null ? electLayout() : decodeAndHandle(currentLayout, batch),
                        consumer.executor())
                .exceptionally(failure -> new BatchOutcome(0, null, ConsumerFailures.unwrap(failure)))
                .thenApply(this::applyOutcome);
        inProgress = outcome;
        return outcome;
    }

    /**
     * Decodes the pending events and passes them to the target. If one cannot be decoded, the events before it are
     * handled first, so that the share stalls exactly at that event. A batch also ends before a skipped event, which
     * then forms a batch of its own and is never decoded.
     *
     * <p>Finally, a batch ends before anything that follows an erasure of the same entity id. The share stores its
     * offset between two batches, so a crash cannot repeat the erasure once the new entity's events have started.
     */
    private CompletionStage<BatchOutcome> decodeAndHandle(ShareLayout currentLayout, BatchControl batchControl) {
        if (batchControl.shouldStop()) {
            return CompletableFuture.completedFuture(new BatchOutcome(0, null, null));
        }
        List<EntityEvent<V>> events = new ArrayList<>();
        Set<String> erasedIds = new HashSet<>();
        for (EntityEvent<Object> stored : pendingEvents) {
            if (erasedIds.contains(stored.persistenceId())) {
                break;
            }
            if (ErasureItems.isErasure(stored)) {
                erasedIds.add(stored.persistenceId());
            }
            if (skippedKeys.contains(EventRef.keyOf(stored))) {
                if (events.isEmpty()) {
                    return skipEvent(
                            new EventBatch<>(shareId, run, currentLayout, offset, List.of(stored), batchControl));
                }
                break;
            }
            batchControl.beginEvent(stored);
            try {
                events.add(batchControl.callInterruptibly(() -> consumer.decode(stored)));
            } catch (Throwable undecodable) {
                if (events.isEmpty()) {
                    return CompletableFuture.completedFuture(new BatchOutcome(0, null, undecodable));
                }
                break;
            }
        }
        batchControl.beginEvent(events.get(0));
        isDecoded = true;
        return consumer.target()
                .handleBatch(new EventBatch<>(shareId, run, currentLayout, offset, events, batchControl));
    }

    private CompletionStage<BatchOutcome> skipEvent(EventBatch<Object> batch) {
        batch.control().beginEvent(batch.events().get(0));
        return consumer.target().storeAsHandled(batch).thenApply(stored -> batch.toOutcome(1, null));
    }

    private BatchOutcome applyOutcome(BatchOutcome batchOutcome) {
        EventOffset newOffset = batchOutcome.newOffset();
        if (newOffset != null) {
            offset = newOffset;
        }
        List<EntityEvent<Object>> finished = pendingEvents.subList(0, batchOutcome.handledCount());
        if (host.repeatsEarlierEvents()) {
            handled.addAll(finished);
        }
        for (EntityEvent<Object> item : finished) {
            if (ErasureItems.isErasure(item) && !skippedKeys.contains(EventRef.keyOf(item))) {
                consumer.erasureCount().increment();
            }
        }
        pendingEvents = List.copyOf(pendingEvents.subList(batchOutcome.handledCount(), pendingEvents.size()));
        return batchOutcome;
    }

    private CompletionStage<BatchOutcome> electLayout() {
        return election.runRound(consumer::collectVotes)
                .thenCompose(elected -> elected == null ? waitBeforeNextElectionRound() : adoptLayout(elected));
    }

    private CompletionStage<BatchOutcome> waitBeforeNextElectionRound() {
        Long startNanos = electionStartNanos;
        if (startNanos == null) {
            electionStartNanos = host.platform().nanoTime();
        } else if (host.platform().nanoTime() - startNanos > ELECTION_TIMEOUT_NANOS) {
            throw new IllegalStateException(
                    "a new consumer cannot start until all of its shares have read their offsets; check that "
                            + "every node has the consumer and can reach its target");
        }
        return host.platform()
                .orTimeout(new CompletableFuture<BatchOutcome>(), ELECTION_RETRY_DELAY)
                .exceptionally(elapsed -> new BatchOutcome(0, null, null));
    }

    /**
     * Stores the elected layout before any event is handled, so that a release that does not support stripes cannot
     * start this share.
     */
    private CompletionStage<BatchOutcome> adoptLayout(ShareLayout elected) {
        EventOffset first = elected.toStoredOffset(EventOffset.START, consumer.marksOffsets());
        boolean isUnchanged = first.equals(EventOffset.START);
        CompletionStage<?> stored = isUnchanged
                ? CompletableFuture.completedFuture(null)
                : consumer.target().replaceOffset(shareId, EventOffset.START, first, control);
        return stored.thenApply(done -> {
            cancelFeed();
            pendingEvents = List.of();
            layout = elected;
            return new BatchOutcome(0, isUnchanged ? null : first, null);
        });
    }

    /** While halted, the reader finishes the event in progress and starts no other. */
    void setHalted(boolean halted) {
        isHalted = halted;
    }

    /**
     * Returns whether no further event may start. This includes losing the node's lease, because the share may then
     * already be running elsewhere.
     */
    private boolean shouldStop() {
        return isHalted || closed.isDone() || !host.hasLease();
    }

    /** Returns the event in progress, or the last one that was started in this batch. */
    @Nullable
    EntityEvent<?> currentEvent() {
        return control.currentEvent();
    }

    /** Returns whether the current batch has been passed to the target. */
    boolean hasStartedTarget() {
        return isDecoded;
    }

    /** Returns whether the target has moved on from the event with this key to a later one in the current batch. */
    boolean hasMovedPastEvent(String eventKey) {
        EntityEvent<?> current = control.currentEvent();
        List<String> keys = pendingEvents.stream().map(EventRef::keyOf).toList();
        return isDecoded
                && current != null
                && keys.contains(eventKey)
                && keys.indexOf(EventRef.keyOf(current)) > keys.indexOf(eventKey);
    }

    /** Returns the first unhandled event, or null if there is none. After a failure, this is the event that failed. */
    @Nullable
    EntityEvent<?> nextUnhandledEvent() {
        List<EntityEvent<Object>> events = pendingEvents;
        return layout == null || events.isEmpty() ? null : events.get(0);
    }

    /** Identifies an event of the current batch. The name comes from its stored form, which is always available. */
    EventRef describeEvent(EntityEvent<?> event) {
        String name = pendingEvents.stream()
                .filter(stored -> stored.key().equals(event.key()))
                .findFirst()
                .map(ShareReader::nameOf)
                .orElse("");
        return new EventRef(consumer.typeName(), event.entityId(), event.sequenceNr(), name);
    }

    private static String nameOf(EntityEvent<Object> stored) {
        if (stored.isGap()) {
            return "(gap)";
        }
        if (ErasureItems.isErasure(stored)) {
            return ErasureItems.NAME;
        }
        return stored.event() instanceof ConsumerLog.Undecodable
                ? "(damaged)"
                : StoredEventNames.nameOf(stored.event());
    }

    /** Returns how far the reader has come. It must have been opened. */
    ConsumerShare.Position position(boolean isHeld, boolean isHandling) {
        EntityEvent<?> current = isHeld && isHandling && isDecoded ? control.currentEvent() : null;
        return ConsumerShare.Position.of(isHeld, offset, layout, current == null ? null : describeEvent(current));
    }

    /** See {@link CatchUp#check}. */
    CompletionStage<Boolean> checkCaughtUp() {
        return catchUp.check(position(true, false));
    }

    void abortWithTimeout(TimeoutException reason) {
        control.abortWithTimeout(reason);
    }

    /** Returns a stage that completes when the work in progress has ended. */
    CompletionStage<?> whenIdle() {
        return inProgress;
    }

    /** Stops reading. The event in progress finishes, but no further event starts. */
    synchronized void close() {
        if (closed.completeExceptionally(new IllegalStateException("closed"))) {
            inProgress = inProgress.thenRun(() -> consumer.target().release(shareId));
        }
        cancelFeed();
    }

    private synchronized void cancelFeed() {
        if (feed != null) {
            feed.cancel();
            feed = null;
        }
    }
}
