package dev.muster.sharding.cluster.transport;

import dev.muster.entities.foundation.request.Admission;
import dev.muster.entities.foundation.request.EncodedReply;
import dev.muster.entities.foundation.request.ReplyStatus;
import dev.muster.entities.foundation.request.ReplyTo;
import dev.muster.entities.foundation.request.RequestDelivery;
import dev.muster.entityapi.codec.Cbor;
import dev.muster.entityapi.protocol.TypeProtocol;
import dev.muster.membership.NodeId;
import dev.muster.membership.log.OneLineLogger;
import dev.muster.sharding.cluster.handoff.LeaveStatus;
import java.util.ArrayList;
import java.util.List;
import java.util.function.BiConsumer;
import java.util.stream.IntStream;
import org.slf4j.Logger;

/**
 * Dispatches the messages of one batch. Replies are collected and completed together on another executor, because
 * their callbacks may block.
 */
final class BatchDispatcher implements StreamItemCodec.Handler {
    private static final Logger LOG = OneLineLogger.of(BatchDispatcher.class);

    private final StreamTransport transport;
    private final int stream;
    private final BiConsumer<RequestDelivery, Admission> onExcessTell;
    private final NodeId from;
    private final ChunkAssembler assembler;
    private final ReplyTo tellReplyTo;
    private final List<StreamItem.Reply> replies = new ArrayList<>();

    /**
     * Creates the dispatcher for one batch.
     *
     * @param onExcessTell receives each tell that was queued although there was no room for it
     */
    BatchDispatcher(
            StreamTransport transport,
            int stream,
            NodeId from,
            ChunkAssembler assembler,
            BiConsumer<RequestDelivery, Admission> onExcessTell) {
        this.transport = transport;
        this.stream = stream;
        this.onExcessTell = onExcessTell;
        this.from = from;
        this.assembler = assembler;
        this.tellReplyTo = new RemoteTell(transport, from, stream);
    }

    @Override
    public void onRequest(
            int shard, long epoch, RequestDelivery delivery, long correlationId, RemoteAsk.Timeouts timeouts) {
        TypeProtocol protocol = transport.protocols().find(delivery.entityType());
        if (protocol == null) {
            rejectUnknownType(delivery, correlationId);
            return;
        }
        ReplyTo replyTo = correlationId == StreamItemCodec.NO_CORRELATION_ID
                ? tellReplyTo
                : newRemoteAsk(correlationId, timeouts, protocol);
        RequestDelivery withReplyTo = delivery.withReplyTo(replyTo);
        if (!replyTo.isOneWay() && replyStream().refuseIfRepliesAreBackedUp(withReplyTo)) {
            return;
        }
        dispatchSafely(() -> {
            Admission admission = transport.handler().onRequest(from, shard, epoch, withReplyTo);
            if (admission != Admission.ACCEPTED && replyTo.isOneWay()) {
                onExcessTell.accept(withReplyTo, admission);
            }
        });
    }

    @Override
    public void onReply(StreamItem.Reply reply) {
        replies.add(reply);
    }

    @Override
    public void onFlushMarker(StreamItem.FlushMarker flushMarker) {
        dispatchSafely(() -> transport.handler().onFlushMarker(from, stream, flushMarker.withIdleStreams(0)));
        IntStream.range(0, OutboundStreams.PER_NODE)
                .filter(idle -> (flushMarker.idleStreams() & (1 << idle)) != 0)
                .forEach(idle -> dispatchSafely(
                        () -> transport.handler().onFlushMarker(from, idle, flushMarker.withoutStays())));
    }

    @Override
    public void onHandedBack(StreamItem.HandedBack request) {
        dispatchSafely(() -> transport.handler().onHandedBack(from, request));
    }

    @Override
    public void onHandBackMarker(StreamItem.HandBackMarker marker) {
        dispatchSafely(() -> transport.handler().onHandBackMarker(from, stream, marker));
    }

    @Override
    public void onAwaitSender(StreamItem.AwaitSender item) {
        dispatchSafely(() -> transport.handler().onAwaitSender(from, item));
    }

    @Override
    public void onLeaving(LeaveStatus status) {
        dispatchSafely(() -> transport.handler().onLeaving(from, status));
    }

    @Override
    public void onChunk(MessageChunk chunk) {
        Cbor message = assembler.addChunk(chunk);
        if (message != null) {
            StreamItemCodec.readReassembled(message, this);
        }
    }

    @Override
    public void onUnknownKind() {
        transport.counters().unknownItems.increment();
    }

    private ReplyTo newRemoteAsk(long correlationId, RemoteAsk.Timeouts timeouts, TypeProtocol protocol) {
        return new RemoteAsk(replyStream(), correlationId, timeouts, protocol, transport.protocols());
    }

    private OutboundStream replyStream() {
        return transport.streamsTo(from).streamAt(stream);
    }

    private void rejectUnknownType(RequestDelivery delivery, long correlationId) {
        transport.counters().unserializableMessages.increment();
        if (correlationId != StreamItemCodec.NO_CORRELATION_ID) {
            String text = transport.self().address() + " has no entity type " + delivery.entityType();
            replyStream().sendReply(correlationId, EncodedReply.failure(ReplyStatus.UNSERIALIZABLE, text));
        }
    }

    private void dispatchSafely(Runnable action) {
        try {
            action.run();
        } catch (RuntimeException failure) {
            transport.counters().failures.increment();
            LOG.error("Failed to dispatch a message from [{}]", from, failure);
        }
    }

    /** Completes the asks whose replies were in the batch. */
    void dispatchReplies() {
        if (!replies.isEmpty()) {
            transport
                    .replyExecutor()
                    .execute(() -> replies.forEach(
                            reply -> transport.handler().onReply(reply.correlationId(), reply.answer())));
        }
    }
}
