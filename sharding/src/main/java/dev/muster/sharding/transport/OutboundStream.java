package dev.muster.sharding.transport;

import dev.muster.membership.NodeId;
import dev.muster.membership.wire.FrameWriter;
import dev.muster.sharding.UnserializableMessage;
import dev.muster.sharding.codec.Cbor;
import dev.muster.sharding.request.EncodedReply;
import dev.muster.sharding.request.RequestDelivery;
import java.time.Duration;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import org.apache.pekko.actor.ActorRef;
import org.jspecify.annotations.Nullable;

/**
 * One of the streams to another node. Messages wait in a queue, within the bounds of those who fill it; one task at a time sends what is there, as
 * batches, as far as the credit goes. So a batch is as large as the sender is behind: under light load each message goes at once and alone.
 *
 * <p>Order is kept from the moment a message is taken. Thread safe; what is marked so belongs to the task.
 */
public final class OutboundStream implements Runnable {
    /** How many requests may wait, and how many answers. */
    public static final int MAX_QUEUED = 10_000;
    /** No further request is taken when those that wait have so many bytes. Only large ones count, as the others have little. */
    static final long MAX_QUEUED_BYTES = 64 << 20;
    /** How much may be under way to the receiver. Of four streams, the batches fit the queue of Artery, which drops what does not. */
    static final StreamPosition WINDOW = new StreamPosition(256, 1024, 1 << 20);
    /** How many messages one batch may have. */
    static final int MAX_BATCH_MESSAGES = 64;
    /** How many bytes one batch may have, unless its only message has more and the receiver takes no pieces. */
    static final int MAX_BATCH_BYTES = 32 << 10;
    /** How much may be under way when another piece follows, unless others wait: so a small message that comes next finds the way almost free. */
    private static final int MAX_IN_FLIGHT_BYTES_BEFORE_CHUNK = 256 << 10;

    private static final Duration CREDIT_PROBE_INTERVAL = Duration.ofSeconds(1);
    private static final int MAX_BATCHES_PER_RUN = 16;

    private final StreamTransport transport;
    private final Destination destination;
    private final ActorRef inboundStream;
    private final RemoteReceiver receiver;
    private final Queue<StreamItem> queue = new ConcurrentLinkedQueue<>();
    private final AtomicInteger queuedCount = new AtomicInteger();
    /** How many bytes the requests have that wait. */
    private final AtomicLong queuedBytes = new AtomicLong();
    /** How many of the messages in the queue are answers, or requests that are given back. */
    private final AtomicInteger queuedReplies = new AtomicInteger();

    private final AtomicBoolean isScheduled = new AtomicBoolean();
    private volatile boolean isClosed;

    private volatile BlockedOn blockedOn = BlockedOn.NONE;
    /** Behind what was sent last. */
    private volatile StreamPosition sent = StreamPosition.START;
    /** What the receiver has taken, as it said last. */
    private volatile StreamPosition acknowledged = StreamPosition.START;
    /** It is time to ask what the receiver has taken. */
    private volatile boolean isProbeCheckDue;

    /** The task's. */
    private final SendWindow window = new SendWindow(WINDOW, CREDIT_PROBE_INTERVAL.toNanos());
    /** The task's. */
    private final SendSequencer sequencer;
    /** The task's: the message that is next, if it has been taken from the queue already. */
    private @Nullable EncodedItem nextItem;
    /** The task's: the large message that is on its way in pieces. */
    private @Nullable EncodedItem largeItem;
    /** The task's: where the next piece of it begins. */
    private int largeItemOffset;
    /** The task's: the batch before has a piece. */
    private boolean lastBatchHadChunk;
    /** The task's: those who asked the node have learned that it was removed. */
    private boolean isRemovalReported;

    /** What has no credit, and waits for it. */
    private enum BlockedOn {
        NONE,
        /** A piece of a large message; others may go. */
        CHUNKS,
        ALL
    }

    /** Where a stream leads: which of those to a node, and which use of it. */
    record Destination(NodeId node, int stream, long session) {}

    private record EncodedItem(StreamItem item, Cbor frame) {}

    OutboundStream(StreamTransport transport, Destination destination) {
        this.transport = transport;
        this.destination = destination;
        this.inboundStream = transport.inboundStreamOf(destination.node(), destination.stream());
        this.receiver = new RemoteReceiver(transport, destination.node());
        this.sequencer = new SendSequencer(receiver::needsChunking);
    }

    RemoteReceiver receiver() {
        return receiver;
    }

    /**
     * Takes a request, unless too many wait already.
     *
     * @throws UnserializableMessage when it was told, so that nobody waits for an answer, and the node does not take one that is so large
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

    /** Takes an answer; drops it when too many wait already. */
    public void sendReply(long correlationId, EncodedReply answer) {
        if (queuedReplies.get() >= MAX_QUEUED) {
            transport.counters().unsentReplies.increment();
            return;
        }
        queuedReplies.incrementAndGet();
        enqueue(new StreamItem.Reply(correlationId, answer));
    }

    /** Takes a request that the node had told, to give it back; drops it when too many answers wait already. */
    void returnTell(RequestDelivery tell, String reason) {
        if (queuedReplies.get() >= MAX_QUEUED) {
            transport.counters().undeliveredRequests.increment();
            return;
        }
        queuedReplies.incrementAndGet();
        enqueue(new StreamItem.ReturnedTell(tell, reason));
    }

    /** Takes an item however many wait. For what is bounded elsewhere: requests that were held until their owner was known, and flushes. */
    void enqueue(StreamItem item) {
        queuedCount.incrementAndGet();
        adjustQueuedBytes(item, 1);
        queue.add(item);
        if (blockedOn != BlockedOn.ALL || isClosed) {
            schedule();
        }
    }

    /** The receiver has taken everything up to a position. One thread at a time. */
    void onCredit(long session, StreamPosition position) {
        if (session != destination.session() || !position.isAtMost(sent)) {
            transport.counters().strayBatches.increment();
        } else if (acknowledged.isAtMost(position)) {
            acknowledged = position;
            blockedOn = BlockedOn.NONE;
            schedule();
        }
    }

    /** Time has passed. */
    void tick(long nowNanos) {
        if (blockedOn != BlockedOn.NONE) {
            isProbeCheckDue = true;
            schedule();
        }
    }

    /** The node has been removed: what waits is dropped, and who asked learns it. */
    void close() {
        isClosed = true;
        schedule();
    }

    /** How many messages wait. */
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

    /** Sends one batch; false when there is nothing to send, or no credit. */
    private boolean sendBatch() {
        FrameWriter items = new FrameWriter(StreamItemCodec.VERSION);
        boolean skipChunk =
                lastBatchHadChunk && nextItem != null; // then the message has this batch for itself and others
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

    /** Adds a piece of a large message: one to a batch, so that neither it nor the others have to wait for long. */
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

    /** The large message whose pieces are next; null when none waits. */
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

    /** Whether a large message has come to light of which no piece could be sent yet. */
    private boolean hasUnstartedLargeItem() {
        return largeItem == null && sequencer.peekLarge() != null;
    }

    private void finishLargeItem() {
        largeItem = null;
        largeItemOffset = 0;
        sequencer.finishLarge();
    }

    /** Whether no credit came after {@code lastAcknowledged}; asks for it when that has been so for long. */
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

    /** The message that is next; null when none waits. */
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

    /** A message as it travels; null when it cannot, which whoever asked has learned then. */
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

    /** A message does not wait any more, though it was not sent. */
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
