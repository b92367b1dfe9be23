package dev.muster.sharding.cluster.transport;

import dev.muster.membership.NodeId;
import dev.muster.membership.wire.FrameWriter;
import dev.muster.sharding.UnserializableMessage;
import dev.muster.sharding.foundation.codec.Cbor;
import dev.muster.sharding.foundation.request.EncodedReply;
import dev.muster.sharding.foundation.request.RequestDelivery;
import java.time.Duration;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import org.apache.pekko.actor.ActorRef;
import org.jspecify.annotations.Nullable;

/**
 * One of the ordered message streams to another node. Senders add messages to a bounded queue, and a single task drains
 * the queue in batches as far as the receiver's credit allows. The batch size adapts to the backlog: under light load,
 * each message is sent immediately in its own batch.
 *
 * <p>A message that is larger than a batch is split into chunks, one per batch, and messages to other entities may pass
 * it (see {@link SendSequencer}). Requests to one entity keep the order in which they were enqueued.
 *
 * <p>Thread safe. Some fields are accessed only by the send task, as their comments note.
 */
public final class OutboundStream implements Runnable {
    /** The maximum number of queued requests and, separately, of queued replies. */
    public static final int MAX_QUEUED = 10_000;
    /**
     * Further requests are rejected once the queued ones reach this size. Requests that are not yet encoded are small
     * and do not count.
     */
    static final long MAX_QUEUED_BYTES = 64 << 20;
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

    private static final Duration CREDIT_PROBE_INTERVAL = Duration.ofSeconds(1);
    private static final int MAX_BATCHES_PER_RUN = 16;

    private final StreamTransport transport;
    private final Destination destination;
    private final ActorRef inboundStream;
    private final RemoteReceiver receiver;
    private final Queue<StreamItem> queue = new ConcurrentLinkedQueue<>();
    private final AtomicInteger queuedCount = new AtomicInteger();
    private final AtomicLong queuedBytes = new AtomicLong();
    /** The number of replies and returned tells in the queue. */
    private final AtomicInteger queuedReplies = new AtomicInteger();

    private final AtomicBoolean isScheduled = new AtomicBoolean();
    private volatile boolean isClosed;

    private volatile BlockedOn blockedOn = BlockedOn.NONE;
    /** The position after the last batch that was sent. */
    private volatile StreamPosition sent = StreamPosition.START;
    /** The latest position that the receiver has acknowledged. */
    private volatile StreamPosition acknowledged = StreamPosition.START;
    /** Set by a tick to make the blocked send task check whether a credit probe is due. */
    private volatile boolean isProbeCheckDue;

    /** Confined to the send task. */
    private final SendWindow window = new SendWindow(WINDOW, CREDIT_PROBE_INTERVAL.toNanos());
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
    /** Whether the asks sent to the removed node have been failed. Confined to the send task. */
    private boolean isRemovalReported;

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

    OutboundStream(StreamTransport transport, Destination destination) {
        this.transport = transport;
        this.destination = destination;
        this.inboundStream = transport.inboundStreamOf(destination.node(), destination.stream());
        this.receiver = new RemoteReceiver(transport, destination.node());
        this.sequencer = new SendSequencer(receiver::needsChunking);
    }

    int number() {
        return destination.stream();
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
    boolean offerRequest(StreamItem.Request request) {
        if (request.delivery().replyTo().isOneWay()) {
            receiver.requireWithinSizeLimit(request);
        }
        if (queuedCount.get() - queuedReplies.get() >= MAX_QUEUED || queuedBytes.get() >= MAX_QUEUED_BYTES) {
            transport.counters().streamOverflows.increment();
            return false;
        }
        enqueue(request);
        return true;
    }

    /** Enqueues a reply, or drops it if too many replies are queued. */
    public void sendReply(long correlationId, EncodedReply answer) {
        if (queuedReplies.get() >= MAX_QUEUED) {
            transport.counters().unsentReplies.increment();
            return;
        }
        queuedReplies.incrementAndGet();
        enqueue(new StreamItem.Reply(correlationId, answer));
    }

    /** Enqueues a tell to be returned to the node that sent it, or drops it if too many replies are queued. */
    void returnTell(RequestDelivery tell, String reason) {
        if (queuedReplies.get() >= MAX_QUEUED) {
            transport.counters().undeliveredRequests.increment();
            return;
        }
        queuedReplies.incrementAndGet();
        enqueue(new StreamItem.ReturnedTell(tell, reason));
    }

    /**
     * Enqueues an item regardless of the queue limits. Used for items that are bounded elsewhere, such as previously
     * held requests and flush markers.
     */
    void enqueue(StreamItem item) {
        queuedCount.incrementAndGet();
        adjustQueuedBytes(item, 1);
        queue.add(item);
        if (blockedOn != BlockedOn.ALL || isClosed) {
            schedule();
        }
    }

    /** Records that the receiver has consumed the stream up to a position. Must be called by one thread at a time. */
    void onCredit(long session, StreamPosition position) {
        if (session != destination.session() || !position.isAtMost(sent)) {
            transport.counters().strayBatches.increment();
        } else if (acknowledged.isAtMost(position)) {
            acknowledged = position;
            blockedOn = BlockedOn.NONE;
            schedule();
        }
    }

    void tick(long nowNanos) {
        if (blockedOn != BlockedOn.NONE) {
            isProbeCheckDue = true;
            schedule();
        }
    }

    /** Closes the stream because the node was removed. Queued messages are dropped, and their asks fail. */
    void close() {
        isClosed = true;
        schedule();
    }

    public int queuedCount() {
        return queuedCount.get();
    }

    @Override
    public void run() {
        try {
            drain();
        } finally {
            isScheduled.set(false);
            if (hasSendableWork()) {
                schedule();
            }
        }
    }

    private boolean hasSendableWork() {
        if (isClosed || blockedOn == BlockedOn.NONE) {
            return queuedCount.get() > 0;
        }
        return blockedOn == BlockedOn.CHUNKS && !queue.isEmpty();
    }

    private void schedule() {
        if (!isScheduled.get() && isScheduled.compareAndSet(false, true)) {
            transport.executor().execute(this);
        }
    }

    private void drain() {
        boolean canContinue = true;
        blockedOn = BlockedOn.NONE;
        for (int run = 0; canContinue && run < MAX_BATCHES_PER_RUN; run++) {
            if (isClosed) {
                dropAll();
                return;
            }
            StreamPosition lastAcknowledged = acknowledged;
            window.onCredit(lastAcknowledged);
            canContinue = sendBatch()
                    || hasUnstartedLargeItem()
                    || ((nextItem != null || largeItem != null) && !blockAndProbeIfDue(lastAcknowledged));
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
            items.writeBytes(candidate.frame().bytes());
            markSent(candidate.item());
            nextItem = null;
            messages++;
        }
        if (messages == 0) {
            return false;
        }
        lastBatchHadChunk = chunkCount > 0;
        Cbor frame = new Cbor(items.toBytes());
        StreamPosition startPosition = window.recordSent(messages, frame.size());
        sent = window.sent();
        transmit(startPosition, messages, frame);
        queuedCount.addAndGet(chunkCount - messages);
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
            queuedCount.decrementAndGet();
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

    /**
     * Marks the stream as blocked and returns true, unless new credit has arrived since {@code lastAcknowledged}. Sends
     * a credit probe if the stream has been blocked for too long.
     */
    private boolean blockAndProbeIfDue(StreamPosition lastAcknowledged) {
        window.markBlocked(System.nanoTime());
        blockedOn = nextItem == null ? BlockedOn.CHUNKS : BlockedOn.ALL;
        if (!acknowledged.equals(lastAcknowledged)) {
            blockedOn = BlockedOn.NONE;
        } else if (isProbeCheckDue) {
            isProbeCheckDue = false;
            if (window.tryStartProbe(System.nanoTime())) {
                transport.counters().creditProbes.increment();
                transmit(window.sent(), 0, StreamItemCodec.NO_ITEMS);
            }
        }
        return blockedOn != BlockedOn.NONE;
    }

    private void transmit(StreamPosition startPosition, int messages, Cbor items) {
        inboundStream.tell(
                new StreamBatch(
                        transport.self(),
                        destination.node().uid(),
                        destination.stream(),
                        destination.session(),
                        startPosition,
                        messages,
                        items),
                transport.creditActor());
    }

    /** Returns the next message that is small enough to send without chunking, or null if there is none. */
    private @Nullable EncodedItem peekNextItem() {
        while (nextItem == null) {
            StreamItem item = sequencer.pollSmall(this::poll);
            if (item == null) {
                return null;
            }
            nextItem = encodeOrReject(item);
        }
        return nextItem;
    }

    /**
     * Encodes a message. If it cannot be encoded or the receiver does not support it, notifies its sender and returns
     * null.
     */
    private @Nullable EncodedItem encodeOrReject(StreamItem item) {
        try {
            if (item instanceof StreamItem.Request request && !receiver.accepts(request)) {
                untrackUnsent(item);
                receiver.retryUnsupported(request.delivery());
                return null;
            }
            return new EncodedItem(item, StreamItemCodec.write(item, transport.protocols()));
        } catch (UnserializableMessage unserializable) {
            untrackUnsent(item);
            receiver.rejectUnserializable(item, String.valueOf(unserializable.getMessage()));
            return null;
        }
    }

    private @Nullable StreamItem poll() {
        StreamItem item = queue.poll();
        if (item instanceof StreamItem.Reply || item instanceof StreamItem.ReturnedTell) {
            queuedReplies.decrementAndGet();
        }
        return item;
    }

    /** Removes a message that will not be sent from the queue counters. */
    private void untrackUnsent(StreamItem item) {
        queuedCount.decrementAndGet();
        adjustQueuedBytes(item, -1);
    }

    private void adjustQueuedBytes(StreamItem item, int sign) {
        if (item instanceof StreamItem.Request && item.payloadBytes() > 0) {
            queuedBytes.addAndGet((long) sign * item.payloadBytes());
        }
    }

    private void markSent(StreamItem item) {
        adjustQueuedBytes(item, -1);
        if (item instanceof StreamItem.Request request) {
            request.delivery().replyTo().markSentTo(destination.node());
        }
    }

    private void dropAll() {
        if (nextItem != null) {
            drop(nextItem.item());
            nextItem = null;
        }
        for (StreamItem item = sequencer.pollAny(this::poll); item != null; item = sequencer.pollAny(this::poll)) {
            drop(item);
        }
        largeItem = null;
        if (!isRemovalReported) {
            isRemovalReported = true;
            transport.handler().onNodeRemoved(destination.node());
        }
    }

    private void drop(StreamItem item) {
        untrackUnsent(item);
        receiver.failUnsent(item);
    }
}
