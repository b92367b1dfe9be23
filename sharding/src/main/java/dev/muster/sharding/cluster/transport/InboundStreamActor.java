package dev.muster.sharding.cluster.transport;

import dev.muster.entities.foundation.memory.MemoryUse;
import dev.muster.entities.foundation.request.WaitingTellCharge;
import dev.muster.membership.NodeId;
import dev.muster.membership.log.OneLineLogger;
import dev.muster.membership.retry.Backoff;
import dev.muster.membership.wire.MalformedFrameException;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.apache.pekko.actor.AbstractActorWithTimers;
import org.apache.pekko.actor.ActorRef;
import org.apache.pekko.actor.NoSerializationVerificationNeeded;
import org.apache.pekko.actor.Props;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;

/**
 * Receives one stream number from every other node, dispatches the messages and returns credit for them. Its actor path
 * is the same on all nodes, so Artery compresses the recipient to four bytes. It never throws, whatever it receives.
 *
 * <p>A tell is queued even if there is no room for it. The credit then {@linkplain PauseTracker pauses} further tells at
 * their sender.
 *
 * <p>A node that has lost its lease would refuse every request, although after an outage or a pause the lease is about
 * to return. Batches therefore wait here until it has. They get no credit meanwhile, so their senders hold the rest.
 */
public final class InboundStreamActor extends AbstractActorWithTimers {
    private static final Logger LOG = OneLineLogger.of(InboundStreamActor.class);
    /**
     * Credit is sent immediately once this much has been consumed. A credit costs as much as a batch, so the threshold
     * is a quarter of {@link OutboundStream#WINDOW}. The byte threshold is lower, because the chunks of a large message
     * use only part of the window.
     */
    static final StreamPosition CREDIT_THRESHOLD = new StreamPosition(64, 256, 64 << 10);
    /**
     * The longest delay before credit below the threshold is sent. A short delay would cause one credit per batch on a
     * quiet stream. It must stay below the time after which a {@link SilenceDetector} has the sender hold its requests.
     */
    private static final Duration CREDIT_DELAY = Duration.ofMillis(250);

    private static final Duration PAUSE_REVIEW_INTERVAL = Duration.ofMillis(10);

    /** Each arrival checks the lease too. */
    private static final Backoff LEASE_CHECK_BACKOFF = Backoff.between(Duration.ofMillis(50), Duration.ofMillis(400));

    private final StreamTransport transport;
    private final Binding binding;
    private final Map<NodeId, SenderState> senders = new HashMap<>();
    /** Holds at most one window and one probe of each sender. */
    private final Deque<Arrival> awaitingLease = new ArrayDeque<>();

    private int leaseChecks;

    private record Arrival(StreamBatch batch, ActorRef creditTo) {}

    /** The stream number that this actor serves, and the handler of its messages. */
    record Binding(int stream, TransportHandler handler) {}

    record NodeRemoved(NodeId node) implements NoSerializationVerificationNeeded {}

    private enum Tick implements NoSerializationVerificationNeeded {
        SEND_CREDIT,
        REVIEW_PAUSES,
        CHECK_LEASE
    }

    /** The receive state for one sending node. */
    private static final class SenderState {
        private final NodeId node;
        private final long session;
        private final ReceiveWindow window;
        private final ChunkAssembler assembler = new ChunkAssembler();
        private final PauseTracker pauseTracker;
        private Pauses announcedPauses = Pauses.NONE;
        private ActorRef creditTo;

        /** The opposite stream, if it was given the pending credit to carry. */
        private @Nullable OutboundStream carrier;

        SenderState(NodeId node, long session, PauseTracker pauseTracker, ActorRef creditTo) {
            this.pauseTracker = pauseTracker;
            this.node = node;
            this.session = session;
            this.window = new ReceiveWindow(CREDIT_THRESHOLD);
            this.creditTo = creditTo;
        }
    }

    private InboundStreamActor(StreamTransport transport, Binding binding) {
        this.transport = transport;
        this.binding = binding;
    }

    static ActorRef start(StreamTransport transport, Binding binding) {
        Props props = Props.create(InboundStreamActor.class, () -> new InboundStreamActor(transport, binding))
                .withDispatcher(StreamTransport.DISPATCHER);
        return transport.endpoint().startActor(props, nameOf(binding.stream()));
    }

    /** The name is part of the actor path that other nodes send to, so it must not change. */
    static String nameOf(int stream) {
        return "muster-gateway-" + stream;
    }

    @Override
    public Receive createReceive() {
        return receiveBuilder()
                .match(StreamBatch.class, this::onArrival)
                .matchEquals(Tick.CHECK_LEASE, tick -> receiveIfLeased())
                .match(NodeRemoved.class, removed -> removeSender(removed.node()))
                .matchEquals(Tick.SEND_CREDIT, tick -> senders.values().forEach(this::sendDelayedCredit))
                .matchEquals(Tick.REVIEW_PAUSES, tick -> reviewPauses())
                .build();
    }

    private void onArrival(StreamBatch batch) {
        if (batch.credit() != null) {
            transport.onCarriedCredit(batch, batch.credit());
        }
        if (batch.messageCount() == 0) {
            awaitingLease.removeIf(earlier -> earlier.batch().messageCount() == 0
                    && earlier.batch().from().equals(batch.from()));
        }
        awaitingLease.add(new Arrival(batch, getSender()));
        receiveIfLeased();
    }

    private void receiveIfLeased() {
        if (binding.handler().hasLostLease()) {
            if (!awaitingLease.isEmpty() && !getTimers().isTimerActive(Tick.CHECK_LEASE)) {
                getTimers()
                        .startSingleTimer(Tick.CHECK_LEASE, Tick.CHECK_LEASE, LEASE_CHECK_BACKOFF.delay(++leaseChecks));
            }
            return;
        }
        leaseChecks = 0;
        for (Arrival next = awaitingLease.poll(); next != null; next = awaitingLease.poll()) {
            onBatch(next.batch(), next.creditTo());
        }
    }

    private void onBatch(StreamBatch batch, ActorRef creditTo) {
        SenderState senderState = senderStateFor(batch, creditTo);
        if (senderState == null) {
            transport.counters().strayBatches.increment();
            return;
        }
        if (!senderState.window.onBatch(
                batch.startPosition(), batch.messageCount(), batch.items().size(), batch.round())) {
            transport.counters().discardedBatches.increment();
            sendCreditIfDue(senderState);
            return;
        }
        int bufferedBefore = senderState.assembler.bufferedBytes();
        chargePartialMessage(-bufferedBefore); // A message that this batch completes must not compete with itself.
        dispatchBatch(batch, senderState);
        chargePartialMessage(senderState.assembler.bufferedBytes());
        transport.counters().incompleteBytes.add(senderState.assembler.bufferedBytes() - bufferedBefore);
        sendCreditIfDue(senderState);
        offerDelayedCredit(senderState);
    }

    private void removeSender(NodeId node) {
        SenderState removed = senders.remove(node);
        if (removed != null) {
            transport.counters().incompleteBytes.add(-removed.assembler.bufferedBytes());
            chargePartialMessage(-removed.assembler.bufferedBytes());
        }
    }

    private void chargePartialMessage(int bytes) {
        if (bytes != 0) {
            transport.budget().charge(MemoryUse.PARTIAL_MESSAGES, bytes);
        }
    }

    private void dispatchBatch(StreamBatch batch, SenderState senderState) {
        BatchDispatcher dispatcher = new BatchDispatcher(
                transport, binding.stream(), senderState.node, senderState.assembler, (tell, admission) -> {
                    if (senderState.pauseTracker.onExcessTell(tell, admission)) {
                        transport.counters().senderPauses.increment();
                    }
                });
        try {
            int count = StreamItemCodec.read(batch.items(), dispatcher);
            if (count != batch.messageCount()) {
                transport.counters().malformedFrames.increment();
            }
        } catch (MalformedFrameException malformed) {
            transport.counters().malformedFrames.increment();
            LOG.debug("Received a malformed batch from [{}]: [{}]", batch.from(), malformed.getMessage());
        }
        dispatcher.dispatchReplies();
    }

    /**
     * Returns the state of the batch's sender, creating it if needed. Returns null if the batch is addressed to another
     * uid or stream, comes from a removed node or an older session, or would exceed the limit of senders.
     */
    private @Nullable SenderState senderStateFor(StreamBatch batch, ActorRef creditTo) {
        if (batch.toUid() != transport.self().uid() || batch.stream() != binding.stream()) {
            return null;
        }
        SenderState state = senders.get(batch.from());
        if (transport.isRemoved(batch.from())) {
            removeSender(batch.from());
            return null;
        }
        if (state == null || state.session < batch.session()) {
            if (state == null && senders.size() >= StreamTransport.MAX_NODES) {
                List.copyOf(senders.keySet()).stream()
                        .filter(transport::isRemoved)
                        .forEach(this::removeSender);
                if (senders.size() >= StreamTransport.MAX_NODES) {
                    return null;
                }
            }
            removeSender(batch.from());
            PauseTracker pauseTracker = new PauseTracker(
                    binding.handler()::admit,
                    use -> use == MemoryUse.WAITING_TELLS
                            ? WaitingTellCharge.mayOverdraw(transport.budget())
                            : transport.budget().hasRoom(use, 1, 0));
            state = new SenderState(batch.from(), batch.session(), pauseTracker, creditTo);
            senders.put(batch.from(), state);
        }
        if (state.session > batch.session()) {
            return null;
        }
        state.creditTo = creditTo;
        return state;
    }

    /** Ends the pauses for which there is room again. */
    private void reviewPauses() {
        for (SenderState senderState : senders.values()) {
            if (!senderState.pauseTracker.pauses().isEmpty()) {
                senderState.pauseTracker.review();
                sendCreditIfDue(senderState);
            }
        }
    }

    private void sendDelayedCredit(SenderState senderState) {
        if (!senderState.window.hasPendingCredit()) {
            return;
        }
        if (senderState.carrier != null && senderState.carrier.replaceCreditToCarry(null) == null) {
            senderState.window.onCreditCarried();
        } else {
            senderState.window.requestCredit();
            sendCreditIfDue(senderState);
        }
    }

    /** Lets a reply, or any other batch in the opposite direction, carry the credit that is being delayed. */
    private void offerDelayedCredit(SenderState senderState) {
        boolean isPlain = senderState.window.hasPendingCredit()
                && senderState.pauseTracker.pauses().isEmpty();
        senderState.carrier = isPlain ? transport.findStream(senderState.node, binding.stream()) : null;
        if (senderState.carrier != null) {
            senderState.carrier.replaceCreditToCarry(
                    new StreamBatch.Credit(senderState.session, senderState.window.received()));
        }
    }

    private void sendCreditIfDue(SenderState senderState) {
        Pauses pauses = senderState.pauseTracker.pauses();
        if (!pauses.isEmpty() && !getTimers().isTimerActive(Tick.REVIEW_PAUSES)) {
            getTimers().startSingleTimer(Tick.REVIEW_PAUSES, Tick.REVIEW_PAUSES, PAUSE_REVIEW_INTERVAL);
        }
        if (!pauses.equals(senderState.announcedPauses)) {
            senderState.announcedPauses = pauses;
            senderState.window.requestCredit();
        }
        Optional<StreamPosition> acknowledged = senderState.window.pollCredit();
        if (acknowledged.isPresent()) {
            senderState.creditTo.tell(
                    new StreamCredit(
                            transport.self(),
                            senderState.node.uid(),
                            binding.stream(),
                            senderState.session,
                            acknowledged.get(),
                            pauses,
                            senderState.window.gapRound()),
                    getSelf());
        }
        if (senderState.window.hasPendingCredit() && !getTimers().isTimerActive(Tick.SEND_CREDIT)) {
            getTimers().startSingleTimer(Tick.SEND_CREDIT, Tick.SEND_CREDIT, CREDIT_DELAY);
        }
    }
}
