package dev.muster.sharding.cluster.transport;

import dev.muster.entities.foundation.request.RequestDelivery;
import dev.muster.membership.NodeId;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.IntStream;

/**
 * The streams from this node to one other node. Messages with the same key use the same stream, which preserves their
 * order. The streams share one connection, so they stop sending together while the node is
 * {@linkplain SilenceDetector silent}, and any credit resumes them all. Thread safe.
 */
public final class OutboundStreams {
    /** The number of streams between two nodes in each direction. */
    public static final int PER_NODE = 4;

    private final List<OutboundStream> streams;
    /** Confined to the tick. */
    private final SilenceDetector silenceDetector = new SilenceDetector();

    /** Confined to the tick. */
    private final ProbeTimer probeTimer = new ProbeTimer();

    private final AtomicBoolean hasNewCredit = new AtomicBoolean();
    private volatile boolean isSilent;
    private volatile boolean hasAnswered;

    OutboundStreams(StreamTransport transport, NodeId node, long session) {
        streams = IntStream.range(0, PER_NODE)
                .mapToObj(number -> new OutboundStream(
                        transport, new OutboundStream.Destination(node, number, session), () -> isSilent))
                .toList();
    }

    /** Enqueues a request, or returns false if the stream's queue is full. */
    public boolean offer(int shard, long epoch, RequestDelivery delivery) {
        return offer(shard, epoch, delivery, false);
    }

    /** Like the other overload, but a request that has been {@linkplain #admits admitted} is never refused. */
    public boolean offer(int shard, long epoch, RequestDelivery delivery, boolean isAdmitted) {
        return streamForKey(delivery.entityId().hashCode())
                .offerRequest(new StreamItem.Request(shard, epoch, delivery), isAdmitted);
    }

    /** Returns whether a request has room. One that may overdraw is bounded only by the node's memory budget. */
    public boolean admits(RequestDelivery delivery, boolean mayOverdraw) {
        return streamForKey(delivery.entityId().hashCode()).admits(delivery, mayOverdraw);
    }

    /** Enqueues a request that was held until its shard was located, regardless of the queue limit. */
    public void sendHeld(int shard, long epoch, RequestDelivery delivery) {
        streamForKey(delivery.entityId().hashCode()).enqueue(new StreamItem.Request(shard, epoch, delivery));
    }

    /**
     * Signals on every stream that the shard receives no more requests in this ownership epoch. A stream whose items have
     * all been acknowledged needs no marker of its own, because none can overtake them.
     */
    public void flush(StreamItem.FlushMarker marker) {
        int idleStreams = 0;
        for (OutboundStream stream : streams.subList(1, PER_NODE)) {
            // An item is counted as queued until its batch awaits credit, so the order of the two reads matters.
            if (stream.queuedCount() == 0 && !stream.isAwaitingCredit()) {
                idleStreams |= 1 << stream.number();
            } else {
                stream.enqueue(marker.withoutStays());
            }
        }
        streams.get(0).enqueue(marker.withIdleStreams(idleStreams));
    }

    /** Enqueues an item of a hand-off on the stream with the given number, regardless of any limit. */
    public void send(int stream, StreamItem item) {
        streams.get(stream).enqueue(item);
    }

    /** Returns the number of items that have not been sent yet. */
    public int queuedCount() {
        return streams.stream().mapToInt(OutboundStream::queuedCount).sum();
    }

    /**
     * Returns whether every item has been sent and acknowledged. A node that has never sent credit may not run Muster's
     * sharding at all, so its acknowledgment is not awaited.
     */
    public boolean isDelivered() {
        return queuedCount() == 0 && !(hasAnswered && isAwaitingCredit());
    }

    /** Returns the number of tells, and of asks from entities, that the node has not acknowledged. */
    public int undeliveredWorkCount() {
        return streams.stream().mapToInt(OutboundStream::undeliveredWorkCount).sum();
    }

    public boolean hasUndeliveredReplies() {
        return streams.stream().anyMatch(OutboundStream::hasUndeliveredReplies);
    }

    /** Returns whether a flush marker of the shard has not been sent yet, and so possibly requests before it. */
    public boolean hasUnsentFlush(String entityType, int shard) {
        return streams.stream()
                .flatMap(stream -> stream.unsentFlushes().stream())
                .anyMatch(
                        marker -> marker.shard() == shard && marker.entityType().equals(entityType));
    }

    /** Returns the stream with the given number, from 0 to 3. */
    OutboundStream streamAt(int number) {
        return streams.get(number);
    }

    public OutboundStream streamForKey(int key) {
        int spread = key * 0x9E37_79B9;
        return streams.get(spread >>> (Integer.SIZE - Integer.numberOfTrailingZeros(PER_NODE)));
    }

    /** Closes all streams because the node was removed. The result completes when their requests have been returned. */
    CompletableFuture<Void> close() {
        return CompletableFuture.allOf(
                streams.stream().map(OutboundStream::close).toArray(CompletableFuture[]::new));
    }

    void onCredit(StreamCredit credit) {
        streams.get(credit.stream()).onCredit(credit);
        onAnswer();
    }

    void onCarriedCredit(int stream, StreamBatch.Credit credit) {
        streams.get(stream).onCarriedCredit(credit);
        onAnswer();
    }

    private void onAnswer() {
        hasAnswered = true;
        hasNewCredit.set(true);
        setSilent(false);
    }

    /** Must be called by one thread at a time. */
    void tick() {
        boolean hasCredit = hasNewCredit.getAndSet(false);
        List<ProbeTimer.Wait> waits = streams.stream()
                .filter(OutboundStream::isAwaitingCredit)
                .map(stream -> new ProbeTimer.Wait(stream.number(), stream.acknowledgedBatches()))
                .toList();
        setSilent(silenceDetector.tick(!waits.isEmpty(), hasCredit));
        probeTimer
                .tick(waits, hasCredit)
                .forEach(wait -> streams.get(wait.stream()).probe());
        streams.forEach(OutboundStream::tick);
    }

    /** Probes for the batches and credits that may have been lost. */
    void onMessagesLost() {
        streams.stream().filter(OutboundStream::needsTick).forEach(OutboundStream::probe);
    }

    boolean needsTick() {
        return isSilent || hasNewCredit.get() || streams.stream().anyMatch(OutboundStream::needsTick);
    }

    private boolean isAwaitingCredit() {
        return streams.stream().anyMatch(OutboundStream::isAwaitingCredit);
    }

    /** If a tick and a credit race, the next tick corrects the result. */
    private void setSilent(boolean isNowSilent) {
        if (isSilent != isNowSilent) {
            isSilent = isNowSilent;
            streams.forEach(OutboundStream::wake);
        }
    }
}
