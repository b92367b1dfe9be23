package dev.muster.sharding.cluster.transport;

import dev.muster.entities.foundation.memory.MemoryUse;
import dev.muster.entities.foundation.request.EncodedReply;
import dev.muster.entities.foundation.request.ReplyStatus;
import dev.muster.entities.foundation.request.RequestDelivery;
import dev.muster.entityapi.codec.Cbor;
import dev.muster.membership.NodeId;
import dev.muster.membership.log.OneLineLogger;
import dev.muster.membership.wire.FrameWriter;
import dev.muster.sharding.UnserializableMessage;
import java.time.Duration;
import java.util.Collection;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.BooleanSupplier;
import org.apache.pekko.actor.ActorRef;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;

/**
 * One of the ordered message streams to another node. Senders add messages to a bounded queue, and a single task drains
 * the queue in batches as far as the receiver's credit allows. The batch size adapts to the backlog: under light load,
 * each message is sent immediately in its own batch.
 *
 * <p>A message that is larger than a batch is split into chunks, one per batch, and messages to other entities may pass
 * it. They also pass the tells that the receiver has paused (see {@link SendSequencer}). The asks and tells to one entity
 * keep the order in which they were enqueued. {@link UnsentItems} bounds the queue.
 *
 * <p>The {@link SendWindow} keeps each batch until it is acknowledged. If messages were lost, or the {@link ProbeTimer} is due, the stream sends an empty
 * batch as a probe, whose answer repeats a lost credit or reports a lost batch. While the node is silent, only probes
 * are sent.
 *
 * <p>Thread safe. Some fields are accessed only by the send task, as their comments note.
 */
public final class OutboundStream implements Runnable {
    private static final Logger LOG = OneLineLogger.of(OutboundStream.class);

    /** The maximum number of queued requests, apart from paused ones. The memory budget limits their size. */
    public static final int MAX_QUEUED = 10_000;
    /**
     * The flow control window. The batches of all four streams must fit in Artery's outbound queue, which drops any
     * overflow.
     */
    static final StreamPosition WINDOW = new StreamPosition(256, 1024, 1 << 20);

    static final int MAX_BATCH_MESSAGES = 64;
    /**
     * The maximum size of a batch, unless it consists of one larger message for a receiver that does not support
     * chunks.
     */
    static final int MAX_BATCH_BYTES = 32 << 10;
    /**
     * While no other message is waiting, chunks are sent only up to this many bytes in flight, so that the next small
     * message is not stuck behind a full window.
     */
    private static final int MAX_IN_FLIGHT_BYTES_BEFORE_CHUNK = 256 << 10;

    private static final Duration THROTTLE_PROBE_INTERVAL = Duration.ofSeconds(1);
    private static final Duration DROP_WARNING_INTERVAL = Duration.ofMinutes(1);
    private static final int MAX_BATCHES_PER_RUN = 16;

    private final StreamTransport transport;
    private final Destination destination;
    private final BooleanSupplier isNodeSilent;
    private final ActorRef inboundStream;
    private final RemoteReceiver receiver;
    private final Queue<StreamItem> queue = new ConcurrentLinkedQueue<>();
    private final UnsentItems unsent;
    private final UndeliveredWork work = new UndeliveredWork();
    private final AtomicLong nextDropWarningNanos;

    private final AtomicBoolean isScheduled = new AtomicBoolean();

    /** Delayed credit for the opposite stream, which the next batch carries. */
    private final AtomicReference<StreamBatch.@Nullable Credit> creditToCarry = new AtomicReference<>();

    private volatile boolean isClosed;

    private volatile BlockedOn blockedOn = BlockedOn.NONE;
    /** The position after the last batch that was sent. */
    private volatile StreamPosition sent = StreamPosition.START;
    /** The latest position that the receiver has acknowledged. */
    private volatile StreamPosition acknowledged = StreamPosition.START;
    /** The number of the last batch that contained a reply. */
    private volatile long lastReplyBatch;

    /** The pauses in the latest credit. */
    private volatile Pauses pauses = Pauses.NONE;
    /** Whether a credit has arrived that the send task has not applied yet. */
    private volatile boolean hasNewCredit;
    /** The latest round in which the receiver has reported a gap. */
    private volatile long gapRound = StreamCredit.NO_GAP;
    /** Whether the send task has to send a probe. */
    private volatile boolean isProbeDue;

    private volatile long lastStallProbeNanos;
    /** The position for which a node that shuts down has last requested credit. Confined to the tick. */
    private StreamPosition sentAtShutdownProbe = StreamPosition.START;

    /** Confined to the send task. */
    private final SendWindow window = new SendWindow(WINDOW);
    /** Confined to the send task. */
    private final SendSequencer sequencer;
    /** The next message to send, if it has already been dequeued. Confined to the send task. */
    private @Nullable EncodedItem nextItem;
    /** The message that is being sent in chunks. Confined to the send task. */
    private @Nullable EncodedItem largeItem;
    /** The offset of that message's next chunk. Confined to the send task. */
    private int largeItemOffset;
    /** Confined to the send task. */
    private boolean lastBatchHadChunk;
    /** The position that must be acknowledged before throttled lanes send more. Confined to the send task. */
    private @Nullable StreamPosition roundEnd;
    /** Confined to the send task. */
    private long lastThrottleProbeNanos;
    /** Completes when the unsent requests have been returned, and the asks that were sent have been failed. */
    private final CompletableFuture<Void> removalReported = new CompletableFuture<>();

    /** Which messages are blocked waiting for credit. */
    private enum BlockedOn {
        NONE,
        /** Only the chunks of a large message are blocked; other messages can be sent. */
        CHUNKS,
        ALL
    }

    /** Identifies the receiving node, the stream number and the session. */
    record Destination(NodeId node, int stream, long session) {}

    private record EncodedItem(StreamItem item, Cbor frame) {}

    OutboundStream(StreamTransport transport, Destination destination, BooleanSupplier isNodeSilent) {
        this.isNodeSilent = isNodeSilent;
        this.transport = transport;
        this.destination = destination;
        this.nextDropWarningNanos = new AtomicLong(transport.nanoTime());
        this.lastThrottleProbeNanos = transport.nanoTime();
        this.lastStallProbeNanos = transport.nanoTime();
        this.inboundStream = transport.inboundStreamOf(destination.node(), destination.stream());
        this.receiver = new RemoteReceiver(transport, destination.node());
        this.unsent = new UnsentItems(transport.budget());
        this.sequencer = new SendSequencer(item -> item.payloadBytes() > MAX_BATCH_BYTES, unsent);
    }

    int number() {
        return destination.stream();
    }

    long nanoTime() {
        return transport.nanoTime();
    }

    RemoteReceiver receiver() {
        return receiver;
    }

    /**
     * Enqueues a request, or returns false if the queue is full.
     *
     * @throws UnserializableMessage if the request is a tell, which has no reply to fail, and exceeds the receiver's
     *     size limit
     */
    boolean offerRequest(StreamItem.Request request, boolean isAdmitted) {
        if (request.delivery().replyTo().isOneWay()) {
            receiver.requireWithinSizeLimit(request);
        }
        if (!isAdmitted && !admits(request.delivery(), false)) {
            return false;
        }
        enqueue(request);
        return true;
    }

    /** Returns whether a request has room, and counts a refusal if it has none. */
    boolean admits(RequestDelivery delivery, boolean mayOverdraw) {
        boolean hasRoom =
                unsent.hasRoomForRequest(delivery, pauses) && !isPausedDuringShutdown(delivery) && !isStalled(delivery);
        if (!hasRoom && !(mayOverdraw && transport.budget().mayOverdraw(delivery.estimatedBytes()))) {
            transport.counters().streamOverflows.increment();
            transport.budget().recordRefusal(MemoryUse.UNSENT_REQUESTS);
            return false;
        }
        return true;
    }

    /** A refused tell causes no credit, so a probe repeats the one that has ended the stall, in case it was lost. */
    private boolean isStalled(RequestDelivery delivery) {
        Pauses current = pauses;
        if (current.isEmpty() || !delivery.isTell() || !current.isStalled(EntityKey.of(delivery))) {
            return false;
        }
        long nowNanos = nanoTime();
        if (nowNanos - lastStallProbeNanos >= THROTTLE_PROBE_INTERVAL.toNanos()) {
            lastStallProbeNanos = nowNanos;
            probe();
        }
        return true;
    }

    /** A node that shuts down sends its tells despite any pause, so it must not accept more for a full entity. */
    private boolean isPausedDuringShutdown(RequestDelivery delivery) {
        return transport.isShuttingDown() && delivery.replyTo().isOneWay() && pauses.covers(EntityKey.of(delivery));
    }

    /**
     * Fails an ask from the receiving node if that node does not take its replies fast enough. Refusing an ask before it
     * is applied is better than dropping its reply afterward.
     *
     * @return whether the request was refused
     */
    boolean refuseIfRepliesAreBackedUp(RequestDelivery ask) {
        return !unsent.hasRoomForMoreReplies() && ask.isFromCaller() && refuse(ask);
    }

    /** Fails a queued ask whose turn has come, and returns true, if unsent replies fill the memory budget. */
    boolean refuseIfRepliesFillBudget(RequestDelivery ask) {
        return unsent.doRepliesFillBudget() && refuse(ask);
    }

    private boolean refuse(RequestDelivery ask) {
        transport.counters().overloads.increment();
        transport.budget().recordRefusal(MemoryUse.UNSENT_REPLIES);
        ask.replyTo()
                .fail(
                        ReplyStatus.OVERLOADED,
                        ask.label() + ": too many replies are queued for "
                                + destination.node().address() + "; nothing was done");
        return true;
    }

    /** Enqueues a reply, or drops it if the queued replies are far beyond their share of the memory budget. */
    public void sendReply(long correlationId, EncodedReply answer) {
        if (!unsent.mustDropReply()) {
            enqueue(new StreamItem.Reply(correlationId, answer));
            return;
        }
        transport.counters().unsentReplies.increment();
        long nowNanos = nanoTime();
        long dueNanos = nextDropWarningNanos.get();
        if (nowNanos - dueNanos >= 0
                && nextDropWarningNanos.compareAndSet(dueNanos, nowNanos + DROP_WARNING_INTERVAL.toNanos())) {
            LOG.warn(
                    "Dropping replies for [{}], because the queued ones exceed the memory budget."
                            + " Check that node and the network, or raise muster.memory-budget",
                    destination.node());
        }
    }

    /**
     * Enqueues an item regardless of the queue limits. Used for items that are bounded elsewhere, such as previously
     * held requests and flush markers.
     */
    void enqueue(StreamItem item) {
        if (item instanceof StreamItem.Request request) {
            request.delivery().markWaiting();
        }
        work.onQueued(item);
        unsent.add(item);
        queue.add(item);
        if (blockedOn != BlockedOn.ALL || isClosed) {
            schedule();
        }
    }

    /** Records that the receiver has consumed the stream up to a position. */
    synchronized void onCredit(StreamCredit credit) {
        StreamPosition position = credit.acknowledged();
        if (credit.session() != destination.session() || !position.isAtMost(sent)) {
            transport.counters().strayBatches.increment();
        } else if (acknowledged.isAtMost(position)) {
            pauses = credit.pauses();
            acknowledged = position;
            long latestGapRound = Math.max(gapRound, credit.gapRound());
            gapRound = latestGapRound;
            wake();
        }
    }

    /**
     * Records credit that came with a batch. It may have been overtaken by a pause at the same position, so it counts only
     * if it is newer. Unless the stream waits for it, the next batch or tick applies it.
     */
    synchronized void onCarriedCredit(StreamBatch.Credit credit) {
        StreamPosition position = credit.acknowledged();
        if (credit.session() == destination.session() && position.isAtMost(sent) && !position.isAtMost(acknowledged)) {
            boolean wasPaused = !pauses.isEmpty();
            pauses = Pauses.NONE;
            acknowledged = position;
            hasNewCredit = true;
            if (wasPaused || blockedOn != BlockedOn.NONE || unsent.hasThrottledRequests()) {
                wake();
            }
        }
    }

    /** Lets the next batch carry credit for the opposite stream, or none. Returns the earlier one if no batch has. */
    StreamBatch.@Nullable Credit replaceCreditToCarry(StreamBatch.@Nullable Credit credit) {
        return creditToCarry.getAndSet(credit);
    }

    /** Makes the send task check again what it may send. */
    void wake() {
        hasNewCredit = true;
        blockedOn = BlockedOn.NONE;
        schedule();
    }

    /** Must be called by one thread at a time. A node that shuts down does not wait for delayed credit. */
    void tick() {
        StreamPosition position = sent;
        if (transport.isShuttingDown()
                && isAwaitingCredit()
                && (work.count() > 0 || hasUndeliveredReplies())
                && !position.equals(sentAtShutdownProbe)) {
            sentAtShutdownProbe = position;
            probe();
        } else if (hasNewCredit || unsent.hasThrottledRequests()) {
            schedule();
        }
    }

    /** Sends an empty batch, whose answer repeats a lost credit or reports a lost batch. */
    void probe() {
        isProbeDue = true;
        schedule();
    }

    long acknowledgedBatches() {
        return acknowledged.batches();
    }

    boolean needsTick() {
        return isAwaitingCredit() || hasNewCredit || unsent.hasThrottledRequests();
    }

    boolean isAwaitingCredit() {
        return acknowledged.batches() != sent.batches();
    }

    /** Closes the stream because the node was removed. Queued requests are returned, and other messages are dropped. */
    CompletableFuture<Void> close() {
        isClosed = true;
        schedule();
        return removalReported;
    }

    int undeliveredWorkCount() {
        return work.count();
    }

    boolean hasUndeliveredReplies() {
        return unsent.hasReplies() || acknowledged.batches() < lastReplyBatch;
    }

    Collection<StreamItem.FlushMarker> unsentFlushes() {
        return unsent.flushes();
    }

    /** Returns the number of items that have not been sent yet, including paused ones. */
    public int queuedCount() {
        return unsent.count();
    }

    @Override
    public void run() {
        boolean isUnfinished = true;
        try {
            isUnfinished = drain();
        } finally {
            unsent.commitRemovals();
            unsent.setInFlightBytes(isClosed ? 0 : window.inFlight().bytes());
            isScheduled.set(false);
            if (needsTick()) {
                transport.armTicks();
            }
            if (hasSendableWork(isUnfinished)) {
                schedule();
            }
        }
    }

    private boolean hasSendableWork(boolean isUnfinished) {
        if (isClosed) {
            return unsent.count() > 0 || !removalReported.isDone();
        }
        boolean hasNewItems = blockedOn != BlockedOn.ALL && !queue.isEmpty();
        return hasNewItems || hasNewCredit || isProbeDue || (isUnfinished && unsent.count() > 0);
    }

    private void schedule() {
        if (!isScheduled.get() && isScheduled.compareAndSet(false, true)) {
            transport.executor().execute(this);
        }
    }

    /** Sends what it can. Returns true if it has stopped only to let other tasks run. */
    private boolean drain() {
        boolean canContinue = true;
        blockedOn = BlockedOn.NONE;
        for (int run = 0; canContinue && run < MAX_BATCHES_PER_RUN; run++) {
            if (isClosed) {
                dropAll();
                return false;
            }
            StreamPosition lastAcknowledged = applyCredit();
            if (isProbeDue) {
                isProbeDue = false;
                transport.counters().creditProbes.increment();
                transmit(window.probe());
            }
            if (isNodeSilent.getAsBoolean()) {
                blockedOn = BlockedOn.ALL;
                return false;
            }
            if (unsent.hasThrottledRequests()) {
                advanceThrottledLanes(lastAcknowledged);
            }
            canContinue = sendBatch()
                    || hasUnstartedLargeItem()
                    || ((nextItem != null || largeItem != null) && !blockUnlessCredited(lastAcknowledged));
        }
        return canContinue;
    }

    /** Applies the latest credit, resends the batches that it reports as missing, and returns its position. */
    private StreamPosition applyCredit() {
        if (hasNewCredit) {
            hasNewCredit = false;
        }
        long reportedRound = gapRound; // Read before the position, so that no acknowledged batch is resent.
        StreamPosition position = acknowledged; // Read first, so that the pauses are at least as recent.
        sequencer.setPauses(transport.isShuttingDown() ? Pauses.NONE : pauses);
        window.onCredit(position);
        work.removeUpTo(position.batches());
        for (SendWindow.Batch batch : window.onGap(reportedRound)) {
            transport.counters().resentMessages.add(batch.messageCount());
            transmit(batch);
        }
        return position;
    }

    /**
     * Requests credit at the end of a round, and starts the next round once it has arrived. It also requests credit
     * periodically, in case the one that ended a pause was lost.
     */
    private void advanceThrottledLanes(StreamPosition lastAcknowledged) {
        long nowNanos = nanoTime();
        boolean needsCredit = nowNanos - lastThrottleProbeNanos >= THROTTLE_PROBE_INTERVAL.toNanos();
        if (!sequencer.isRoundComplete()) {
            roundEnd = null;
        } else if (roundEnd == null) {
            roundEnd = window.sent();
            needsCredit = true;
        } else if (roundEnd.isAtMost(lastAcknowledged)) {
            roundEnd = null;
            sequencer.startNextRound();
        }
        if (needsCredit) {
            lastThrottleProbeNanos = nowNanos;
            transmit(window.probe());
        }
    }

    /** Sends one batch. Returns false if there is nothing to send or no credit. */
    private boolean sendBatch() {
        FrameWriter items = new FrameWriter(StreamItemCodec.VERSION);
        // The waiting message did not fit beside the last chunk, so this batch has no chunk.
        boolean skipChunk = lastBatchHadChunk && nextItem != null;
        int chunkCount = !skipChunk && tryAddChunk(items) ? 1 : 0;
        int messages = chunkCount;
        while (messages < MAX_BATCH_MESSAGES) {
            EncodedItem candidate = peekNextItem();
            int size = candidate == null ? 0 : items.size() + StreamItemCodec.maxSizeInBatch(candidate.frame());
            boolean isFull = messages > 0 && size > MAX_BATCH_BYTES;
            if (candidate == null || isFull || !window.hasCreditFor(messages + 1, size)) {
                break;
            }
            nextItem = null;
            if (tryEndWaiting(candidate.item())) {
                markSent(candidate.item());
                items.writeBytes(candidate.frame().bytes());
                messages++;
            }
        }
        if (messages == 0) {
            return false;
        }
        lastBatchHadChunk = chunkCount > 0;
        SendWindow.Batch batch = window.recordSent(messages, new Cbor(items.toBytes()));
        sent = window.sent();
        transmit(batch);
        unsent.commitRemovals();
        return true;
    }

    /**
     * Adds the next chunk of a large message, if there is credit. A batch has at most one chunk, so that neither the
     * large message nor the others are starved.
     */
    private boolean tryAddChunk(FrameWriter items) {
        EncodedItem message = peekLargeItem();
        if (message == null) {
            return false;
        }
        boolean isAlone = nextItem == null && queue.isEmpty();
        if (!window.hasCreditFor(1, MAX_BATCH_BYTES)
                || (isAlone && window.inFlight().bytes() > MAX_IN_FLIGHT_BYTES_BEFORE_CHUNK)) {
            return false;
        }
        MessageChunk chunk = MessageChunk.of(message.frame(), largeItemOffset);
        items.writeBytes(StreamItemCodec.write(chunk).bytes());
        largeItemOffset = chunk.endOffset();
        if (chunk.isLast()) {
            markSent(message.item());
            finishLargeItem();
        }
        return true;
    }

    /** Returns the large message whose chunks are sent next, or null if there is none. */
    private @Nullable EncodedItem peekLargeItem() {
        while (largeItem == null) {
            StreamItem item = sequencer.peekLarge();
            if (item == null) {
                return null;
            }
            largeItem = encodeOrReject(item);
            if (largeItem != null && !tryEndWaiting(item)) {
                largeItem = null;
            }
            if (largeItem == null) {
                finishLargeItem();
            }
        }
        return largeItem;
    }

    /** Returns whether a large message has been dequeued but none of its chunks has been sent yet. */
    private boolean hasUnstartedLargeItem() {
        return largeItem == null && sequencer.peekLarge() != null;
    }

    private void finishLargeItem() {
        largeItem = null;
        largeItemOffset = 0;
        sequencer.finishLarge();
    }

    /** Marks the stream as blocked and returns true, unless new credit has arrived since {@code lastAcknowledged}. */
    private boolean blockUnlessCredited(StreamPosition lastAcknowledged) {
        blockedOn = nextItem == null ? BlockedOn.CHUNKS : BlockedOn.ALL;
        if (!acknowledged.equals(lastAcknowledged)) {
            blockedOn = BlockedOn.NONE;
        }
        return blockedOn != BlockedOn.NONE;
    }

    private void transmit(SendWindow.Batch batch) {
        inboundStream.tell(
                new StreamBatch(
                        transport.self(),
                        destination.node().uid(),
                        destination.stream(),
                        destination.session(),
                        batch.startPosition(),
                        batch.messageCount(),
                        batch.items(),
                        window.round(),
                        replaceCreditToCarry(null)),
                transport.creditActor());
    }

    /** Returns the next message that is small enough to send without chunking, or null if there is none. */
    private @Nullable EncodedItem peekNextItem() {
        while (nextItem == null) {
            StreamItem item = sequencer.pollSmall(queue::poll);
            if (item == null) {
                return null;
            }
            nextItem = encodeOrReject(item);
        }
        return nextItem;
    }

    /**
     * Encodes a message. If it cannot be encoded or is too large for the receiver, notifies its sender and returns
     * null. Also returns null for an ask that is no longer waiting, and for a context that the receiver cannot read.
     */
    private @Nullable EncodedItem encodeOrReject(StreamItem item) {
        if (item instanceof StreamItem.Request ask && ask.delivery().replyTo().isFinished()) {
            discard(item);
            return null;
        }
        try {
            if (item instanceof StreamItem.Request request) {
                receiver.requireWithinSizeLimit(request);
            }
            return new EncodedItem(item, StreamItemCodec.write(item, transport.protocols()));
        } catch (UnserializableMessage unserializable) {
            discard(item);
            receiver.rejectUnserializable(item, String.valueOf(unserializable.getMessage()));
            return null;
        }
    }

    /** Removes an ask and returns false if it has just expired, because its caller relies on its not being sent. */
    private boolean tryEndWaiting(StreamItem item) {
        if (item instanceof StreamItem.Request request && !request.delivery().tryEndWaiting()) {
            discard(item);
            return false;
        }
        return true;
    }

    private void discard(StreamItem item) {
        unsent.remove(item);
        work.onDiscarded(item);
    }

    private void markSent(StreamItem item) {
        unsent.remove(item);
        long batchNumber = window.sent().batches() + 1;
        work.onSent(item, batchNumber);
        if (item instanceof StreamItem.Reply && lastReplyBatch != batchNumber) {
            lastReplyBatch = batchNumber;
        }
        if (item instanceof StreamItem.Request request) {
            request.delivery().replyTo().markSentTo(destination.node());
        }
    }

    private void dropAll() {
        if (nextItem != null) {
            drop(nextItem.item());
            nextItem = null;
        }
        sequencer.removeAll().forEach(this::drop);
        for (StreamItem item = queue.poll(); item != null; item = queue.poll()) {
            drop(item);
        }
        largeItem = null;
        if (!removalReported.isDone()) {
            work.removeUpTo(acknowledged.batches());
            receiver.onUnacknowledgedTells(work.removeUpTo(Long.MAX_VALUE));
            transport.handler().onNodeRemoved(destination.node());
            removalReported.complete(null);
        }
    }

    private void drop(StreamItem item) {
        discard(item);
        receiver.onUnsent(item);
    }
}
