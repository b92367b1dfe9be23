package dev.muster.sharding.testkit.simulation;

import dev.muster.entities.foundation.request.EncodedReply;
import dev.muster.entities.foundation.request.EntityName;
import dev.muster.entities.foundation.request.ExpiringAsk;
import dev.muster.entities.foundation.request.FailureCodec;
import dev.muster.entities.foundation.request.IdempotencyKey;
import dev.muster.entities.foundation.request.OutboxMessageKey;
import dev.muster.entities.foundation.request.ReplyStatus;
import dev.muster.entities.foundation.request.ReplyTo;
import dev.muster.entities.foundation.request.RequestDelivery;
import dev.muster.entities.foundation.request.RequestFailure;
import dev.muster.entities.foundation.request.SettlementQueryKey;
import dev.muster.entities.foundation.request.WatchKey;
import dev.muster.entities.foundation.subscription.TopicEntity;
import dev.muster.entityapi.codec.Cbor;
import dev.muster.entityapi.codec.CborText;
import dev.muster.entityapi.codec.EncodedValue;
import dev.muster.entityapi.protocol.ProtocolRegistry;
import dev.muster.entityapi.protocol.TypeProtocol;
import dev.muster.membership.NodeId;
import dev.muster.sharding.InjectedFault;
import dev.muster.sharding.UnserializableMessage;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Carries requests and replies between simulated nodes, and injects the faults that are triggered by a message. Every
 * message is encoded, as between two JVMs. Requests from one node to one entity stay in order. Not thread safe.
 */
final class SimulatedNetwork {
    /**
     * Faults strike polls only this long after the latest other request or call of the test. Otherwise an open
     * subscription would turn a day of idle time into a day of faults.
     */
    private static final long POLL_FAULT_WINDOW_NANOS = TimeUnit.SECONDS.toNanos(20);

    private final SimulatedCluster cluster;
    private long activeAtNanos;

    /**
     * A request in flight.
     *
     * @param sender the participant that sent it, for the trace
     * @param sentTo the receiver's node, or null if that node was down, in which case the request waits for its restart
     * @param correlationId the id under which the sender expects the reply, or 0 for a tell
     * @param deadlineNanos when the sender stops waiting for the reply
     */
    private record Message(
            SimulatedGateway origin,
            String sender,
            RequestDelivery delivery,
            @Nullable SimulatedNode sentTo,
            long correlationId,
            long deadlineNanos) {
        EntityName receiver() {
            return new EntityName(delivery.entityType(), delivery.entityId());
        }

        boolean isSettlementQuery() {
            return delivery.key() instanceof SettlementQueryKey;
        }

        boolean isPoll() {
            return delivery.key() instanceof WatchKey;
        }

        String describe() {
            if (isSettlementQuery()) {
                return "a settlement query";
            }
            if (isPoll()) {
                return "a poll for updates";
            }
            Object decoded = origin.protocol().decodeRequest((EncodedValue) delivery.request());
            if (decoded instanceof TopicEntity.Publish publish) {
                return "publishes " + publish.type() + " " + CborText.of(new Cbor(publish.message()));
            }
            String request = String.valueOf(decoded);
            if (delivery.key() instanceof IdempotencyKey key) {
                return request + " once [" + key.text() + "]";
            }
            return request + (delivery.key() != null ? " from the outbox" : correlationId == 0 ? " as a tell" : "");
        }
    }

    SimulatedNetwork(SimulatedCluster cluster) {
        this.cluster = cluster;
    }

    void send(SimulatedGateway origin, RequestDelivery delivery) {
        ReplyTo replyTo = delivery.replyTo();
        EncodedValue request;
        try {
            request = delivery.encodeRequest(origin.node().protocols());
        } catch (UnserializableMessage unserializable) {
            replyTo.fail(ReplyStatus.UNSERIALIZABLE, String.valueOf(unserializable.getMessage()));
            return;
        }
        int position = cluster.nodeIndexOf(new EntityName(delivery.entityType(), delivery.entityId()));
        // A replaced node has not learned of its removal, so it still routes to its own entities.
        SimulatedNode owner = origin.node().index() == position ? origin.node() : cluster.findRunningNode(position);
        if (owner != null) {
            replyTo.markSentTo(owner.id());
        }
        RequestDelivery sent = new RequestDelivery(
                        delivery.entityType(), delivery.entityId(), request, replyTo, delivery.key(), delivery.trace())
                .withContext(delivery.context());
        Message message = new Message(
                origin,
                origin.node().currentParticipant(),
                sent.withPurpose(delivery.purposeForOtherNode())
                        .withSender(origin.node().index() == position ? delivery.sender() : null),
                owner,
                replyTo.correlationId(),
                cluster.scheduler().nanoTime() + TimeUnit.MILLISECONDS.toNanos(replyTo.remainingMillis()));
        cluster.trace().addToFingerprint(request.cbor().hashCode());
        if (!message.isPoll()) {
            activeAtNanos = cluster.scheduler().nanoTime();
        }
        if (isExposedToFaults(message) && cluster.faults().strikes(InjectedFault.LOST_REQUEST, delivery.label())) {
            cluster.trace()
                    .addFault(
                            message.sender(), () -> message.describe() + " is lost on its way to " + delivery.label());
            return;
        }
        String channel = "a request from " + origin.node().name() + " to " + delivery.label();
        transmit(message, channel, () -> onArrival(message));
    }

    private boolean isExposedToFaults(Message message) {
        return !message.isPoll() || isRecentlyActive();
    }

    /** Returns whether the test or the application has done something recently, as opposed to only polling. */
    boolean isRecentlyActive() {
        VirtualScheduler scheduler = cluster.scheduler();
        return scheduler.nanoTime() - Math.max(activeAtNanos, scheduler.outerRunStartNanos())
                <= POLL_FAULT_WINDOW_NANOS;
    }

    /** Transmits a request or its reply. */
    private void transmit(Message message, String channel, Runnable arrival) {
        cluster.scheduler()
                .scheduleAsHeartbeatIf(
                        message.isPoll(),
                        () -> cluster.latencies()
                                .transmit(channel, message.delivery().label(), isExposedToFaults(message), arrival));
    }

    private void onArrival(Message message) {
        SimulatedNode sentTo = message.sentTo();
        String receiver = message.delivery().label();
        if (sentTo != null && sentTo.isRunning() && !sentTo.isRemoved() && isExposedToFaults(message)) {
            cluster.injectClusterFault(sentTo, message.receiver());
        }
        if (sentTo != null && !sentTo.isRunning()) {
            cluster.trace().addNote(receiver, () -> "misses " + message.describe() + ", because its node is down");
            return;
        }
        if (sentTo == null) {
            deliverToOwner(message);
        } else {
            sentTo.whenAwake(() -> deliver(message, sentTo));
        }
        if (message.delivery().key() instanceof OutboxMessageKey
                && cluster.faults().strikes(InjectedFault.REDELIVERY, receiver)) {
            cluster.latencies().transmitUnordered(cluster.latencies().drawInjectedDelayNanos(receiver), () -> {
                cluster.trace().addFault(receiver, () -> "a late duplicate of " + message.describe() + " arrives");
                deliverToOwner(message);
            });
        }
    }

    private void deliverToOwner(Message message) {
        cluster.whenRunning(
                cluster.nodeIndexOf(message.receiver()), owner -> owner.whenAwake(() -> deliver(message, owner)));
    }

    private void deliver(Message message, SimulatedNode owner) {
        RequestDelivery delivery = message.delivery();
        SimulatedGateway target = owner.gateway(delivery.entityType());
        if (target == null) { // The sender runs an earlier release.
            returnReply(
                    message,
                    EncodedReply.failure(
                            ReplyStatus.NOT_OWNER, "no node has the entity type " + delivery.entityType()));
            return;
        }
        if (!message.isSettlementQuery() && !message.isPoll()) {
            cluster.trace().addMessage(Trace.Kind.REQUEST, message.sender(), delivery.label(), message::describe);
        }
        ReplyTo replyTo = message.correlationId() == 0 ? delivery.replyTo() : new NetworkReplyTo(message, target);
        message.origin().node().openPolls().setOwner(delivery.replyTo(), owner);
        target.shard().deliver(delivery.withReplyTo(replyTo));
    }

    private void returnReply(Message message, EncodedReply reply) {
        String replier = message.delivery().label();
        cluster.trace().addToFingerprint(reply.value().hashCode());
        message.origin().node().openPolls().setOwner(message.delivery().replyTo(), null);
        if (isExposedToFaults(message) && cluster.faults().strikes(InjectedFault.LOST_REPLY, replier)) {
            cluster.trace().addFault(replier, () -> "the reply to " + message.describe() + " is lost");
            return;
        }
        transmitToSender(message, () -> {
            if (!message.isSettlementQuery() && !message.isPoll()) {
                cluster.trace().addMessage(Trace.Kind.REPLY, replier, message.sender(), () -> describe(message, reply));
            }
            message.origin().asks().onRemoteReply(message.correlationId(), reply);
        });
    }

    private void transmitToSender(Message message, Runnable arrival) {
        SimulatedNode node = message.origin().node();
        String replier = message.delivery().label();
        transmit(message, "a reply from " + replier + " to " + node.name(), () -> node.whenAwake(arrival));
    }

    private static String describe(Message message, EncodedReply reply) {
        if (reply.status() != ReplyStatus.SUCCESS) {
            RequestFailure failure = FailureCodec.decode(reply);
            return failure.toException().getClass().getSimpleName() + ": " + failure.message();
        }
        TypeProtocol protocol = message.origin().protocol();
        Object value = protocol.decodeReply(
                        protocol.requestClass((EncodedValue) message.delivery().request()), reply.value())
                .valueEvenIfPartial();
        return value == null ? "done" : value.toString();
    }

    /** The reply target of an ask on the receiver's node. */
    private final class NetworkReplyTo implements ExpiringAsk {
        private final Message message;
        private final SimulatedGateway target;
        private final long timeoutMillis;
        private boolean isAnswered;

        NetworkReplyTo(Message message, SimulatedGateway target) {
            this.message = message;
            this.target = target;
            this.timeoutMillis = callerRemainingMillis();
        }

        @Override
        public void reply(Class<?> requestClass, @Nullable Object value) {
            ProtocolRegistry protocols = target.node().protocols();
            EncodedReply answer =
                    EncodedReply.encode(protocols, target.protocol(), requestClass, value, protocols::messageLimit);
            replyEncoded(answer);
        }

        @Override
        public void replyEncoded(EncodedReply reply) {
            if (!isAnswered && target.node().isRunning()) {
                isAnswered = true;
                returnReply(message, reply);
            }
        }

        @Override
        public void fail(ReplyStatus status, String reason) {
            replyEncoded(EncodedReply.failure(status, reason));
        }

        @Override
        public void requestRetry(RequestDelivery request, String reason) {
            fail(ReplyStatus.NOT_YET, reason);
        }

        @Override
        public long remainingMillis() {
            return Math.max(
                    0,
                    TimeUnit.NANOSECONDS.toMillis(
                            message.deadlineNanos() - cluster.scheduler().nanoTime()));
        }

        @Override
        public boolean hasExpired() {
            return callerRemainingMillis() == 0;
        }

        @Override
        public long callerRemainingMillis() {
            return message.delivery().replyTo() instanceof ExpiringAsk ask ? ask.callerRemainingMillis() : -1;
        }

        @Override
        public long timeoutMillis() {
            return timeoutMillis;
        }

        @Override
        public boolean isFinished() {
            return isAnswered;
        }

        @Override
        public boolean isOneWay() {
            return false;
        }

        @Override
        public long correlationId() {
            throw new AssertionError("a request that has reached its owner must not be forwarded");
        }

        @Override
        public void markSentTo(NodeId node) {
            throw new AssertionError("a request that has reached its owner must not be forwarded");
        }
    }
}
