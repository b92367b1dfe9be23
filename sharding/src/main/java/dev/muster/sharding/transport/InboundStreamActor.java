package dev.muster.sharding.transport;

import dev.muster.membership.NodeId;
import dev.muster.membership.log.OneLineLogger;
import dev.muster.membership.wire.MalformedFrameException;
import dev.muster.sharding.codec.Cbor;
import dev.muster.sharding.codec.TypeProtocol;
import dev.muster.sharding.request.Answer;
import dev.muster.sharding.request.Delivery;
import dev.muster.sharding.request.ReplyTo;
import dev.muster.sharding.request.Verdict;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.apache.pekko.actor.AbstractActorWithTimers;
import org.apache.pekko.actor.ActorRef;
import org.apache.pekko.actor.ExtendedActorSystem;
import org.apache.pekko.actor.NoSerializationVerificationNeeded;
import org.apache.pekko.actor.Props;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;

/**
 * The receiving end of one stream from every other node: hands on what arrives, and returns the credit for it. Its path is the same on all
 * nodes and its reference is compressed by Artery, so that a recipient costs four bytes. Whatever arrives, it throws nothing.
 */
public final class InboundStreamActor extends AbstractActorWithTimers {
    private static final Logger LOG = OneLineLogger.of(InboundStreamActor.class);
    /**
     * After how much credit is returned at once. A return costs as much as a batch, so this is a quarter of {@link OutboundStream#WINDOW}; of its bytes
     * less, as the pieces of a large message use only a part of them.
     */
    static final Position RETURN_STEP = new Position(64, 256, 64 << 10);
    /** When less than a step is returned. No sender lacks it; with a short delay, each batch of a quiet stream would get a return of its own. */
    private static final Duration RETURN_DELAY = Duration.ofMillis(250);

    private final Network network;
    private final Inbound inbound;
    private final Map<NodeId, Peer> peers = new HashMap<>();

    /** Which stream, and who takes what comes through it. */
    record Inbound(int stream, Incoming incoming) {}

    /** A node was removed. */
    record Gone(NodeId node) implements NoSerializationVerificationNeeded {}

    private enum Tick implements NoSerializationVerificationNeeded {
        INSTANCE
    }

    /** A node that sends through this stream. */
    private static final class Peer {
        private final NodeId node;
        private final long session;
        private final ReceiveWindow returns = new ReceiveWindow(RETURN_STEP, RETURN_DELAY.toNanos());
        private final Assembly assembly = new Assembly();
        private ActorRef creditTo;

        Peer(NodeId node, long session, ActorRef creditTo) {
            this.node = node;
            this.session = session;
            this.creditTo = creditTo;
        }
    }

    /** Takes the messages of one batch. Answers are handed on together, as what waits for them may take its time. */
    private final class Unpacking implements ItemFrames.Handler {
        private final NodeId from;
        private final Assembly assembly;
        private final ReplyTo told;
        private final List<Item.Reply> replies = new ArrayList<>();

        Unpacking(Peer peer) {
            this.from = peer.node;
            this.assembly = peer.assembly;
            this.told = new RemoteTell(network, from, inbound.stream());
        }

        @Override
        public void request(int shard, long epoch, Delivery delivery, long ask, long timeoutMillis) {
            TypeProtocol protocol = network.protocols().find(delivery.entityType());
            if (protocol == null) {
                unknownType(delivery, ask);
                return;
            }
            ReplyTo replyTo = ask == ItemFrames.TOLD ? told : asked(ask, timeoutMillis, protocol);
            Delivery answerable = delivery.from(replyTo);
            handOn(() -> inbound.incoming().request(from, shard, epoch, answerable));
        }

        @Override
        public void reply(Item.Reply reply) {
            replies.add(reply);
        }

        @Override
        public void flushed(Item.Flushed flushed) {
            handOn(() -> inbound.incoming().flushed(from, inbound.stream(), flushed));
        }

        @Override
        public void returned(Item.Returned returned) {
            network.answering().execute(() -> inbound.incoming().returned(returned.delivery(), returned.text()));
        }

        @Override
        public void piece(Piece piece) {
            Cbor whole = assembly.add(piece);
            if (whole != null) {
                ItemFrames.readWhole(whole, this);
            }
        }

        @Override
        public void unknown() {
            network.tallies().unknownItems.increment();
        }

        private ReplyTo asked(long ask, long timeoutMillis, TypeProtocol protocol) {
            return new RemoteAsk(back(), ask, timeoutMillis, protocol, network.protocols());
        }

        private OutboundStream back() {
            return network.streamsTo(from).get(inbound.stream());
        }

        private void unknownType(Delivery delivery, long ask) {
            network.tallies().unserializableMessages.increment();
            if (ask != ItemFrames.TOLD) {
                String text = network.self().address() + " has no entity type " + delivery.entityType();
                back().answer(ask, Answer.of(Verdict.UNSERIALIZABLE, text));
            }
        }

        private void handOn(Runnable action) {
            try {
                action.run();
            } catch (RuntimeException failure) {
                network.tallies().failures.increment();
                LOG.error("[{}] sent what could not be handed on", from, failure);
            }
        }

        private void answer() {
            replies.forEach(reply -> inbound.incoming().answered(reply.ask(), reply.answer()));
        }
    }

    private InboundStreamActor(Network network, Inbound inbound) {
        this.network = network;
        this.inbound = inbound;
    }

    static ActorRef start(ExtendedActorSystem system, Network network, Inbound inbound) {
        Props props = Props.create(InboundStreamActor.class, () -> new InboundStreamActor(network, inbound))
                .withDispatcher(Network.DISPATCHER);
        return system.systemActorOf(props, nameOf(inbound.stream()));
    }

    /** Part of the path that other nodes send to, so it must not change. */
    static String nameOf(int stream) {
        return "muster-gateway-" + stream;
    }

    @Override
    public Receive createReceive() {
        return receiveBuilder()
                .match(Batch.class, this::receive)
                .match(Gone.class, gone -> forget(gone.node()))
                .match(Tick.class, tick -> peers.values().forEach(this::giveBack))
                .build();
    }

    private void receive(Batch batch) {
        Peer peer = peer(batch);
        if (peer == null) {
            network.tallies().strayBatches.increment();
            return;
        }
        long lostBefore = peer.returns.lostMessages();
        if (!peer.returns.arrived(
                batch.before(), batch.messages(), batch.items().size(), System.nanoTime())) {
            network.tallies().repeatedBatches.increment();
            return;
        }
        int incomplete = peer.assembly.size();
        long lost = peer.returns.lostMessages() - lostBefore;
        if (lost > 0) {
            network.tallies().lostOnStreams.add(lost);
            peer.assembly.lost();
        }
        unpack(batch, peer);
        network.tallies().incompleteBytes.add(peer.assembly.size() - incomplete);
        giveBack(peer);
    }

    private void forget(NodeId node) {
        Peer gone = peers.remove(node);
        if (gone != null) {
            network.tallies().incompleteBytes.add(-gone.assembly.size());
        }
    }

    private void unpack(Batch batch, Peer peer) {
        Unpacking unpacking = new Unpacking(peer);
        try {
            int count = ItemFrames.read(batch.items(), unpacking);
            if (count != batch.messages()) {
                network.tallies().malformedFrames.increment();
            }
        } catch (MalformedFrameException malformed) {
            network.tallies().malformedFrames.increment();
            LOG.debug("[{}] sent a malformed batch: [{}]", batch.from(), malformed.getMessage());
        }
        if (!unpacking.replies.isEmpty()) {
            network.answering().execute(unpacking::answer);
        }
    }

    /** Who sent a batch; null when it is not for this run of this node, or from one that was removed, or of an older session. */
    private @Nullable Peer peer(Batch batch) {
        if (batch.toUid() != network.self().uid() || batch.stream() != inbound.stream()) {
            return null;
        }
        Peer known = peers.get(batch.from());
        if (network.isClosed(batch.from())) {
            forget(batch.from());
            return null;
        }
        if (known == null || known.session < batch.session()) {
            if (known == null && peers.size() >= Network.MOST_NODES) {
                List.copyOf(peers.keySet()).stream().filter(network::isClosed).forEach(this::forget);
                if (peers.size() >= Network.MOST_NODES) {
                    return null;
                }
            }
            forget(batch.from());
            known = new Peer(batch.from(), batch.session(), getSender());
            peers.put(batch.from(), known);
        }
        if (known.session > batch.session()) {
            return null;
        }
        known.creditTo = getSender();
        return known;
    }

    private void giveBack(Peer peer) {
        peer.returns
                .due(System.nanoTime())
                .ifPresent(taken -> peer.creditTo.tell(
                        new Credit(network.self(), peer.node.uid(), inbound.stream(), peer.session, taken), getSelf()));
        if (peer.returns.isOwing() && !getTimers().isTimerActive(Tick.INSTANCE)) {
            getTimers().startSingleTimer(Tick.INSTANCE, Tick.INSTANCE, RETURN_DELAY);
        }
    }
}
