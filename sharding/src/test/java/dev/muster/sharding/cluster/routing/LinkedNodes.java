package dev.muster.sharding.cluster.routing;

import com.typesafe.config.ConfigFactory;
import dev.muster.entities.foundation.request.Admission;
import dev.muster.entities.foundation.request.AskRegistry;
import dev.muster.entities.foundation.request.AskTarget;
import dev.muster.entities.foundation.request.EncodedReply;
import dev.muster.entities.foundation.request.PendingAsk;
import dev.muster.entities.foundation.request.ReplyTo;
import dev.muster.entities.foundation.request.RequestDelivery;
import dev.muster.entityapi.codec.EncodedValue;
import dev.muster.entityapi.protocol.ProtocolRegistry;
import dev.muster.entityapi.protocol.ShardingStats;
import dev.muster.entityapi.protocol.TypeProtocol;
import dev.muster.entityapi.protocol.UpcastRegistry;
import dev.muster.membership.NodeId;
import dev.muster.sharding.Counter;
import dev.muster.sharding.EntityException;
import dev.muster.sharding.EntityFailed;
import dev.muster.sharding.cluster.transport.OutboundStreams;
import dev.muster.sharding.cluster.transport.StreamItem;
import dev.muster.sharding.cluster.transport.StreamTransport;
import dev.muster.sharding.cluster.transport.TransportHandler;
import java.time.Duration;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import org.apache.pekko.actor.AbstractActor;
import org.apache.pekko.actor.ActorRef;
import org.apache.pekko.actor.ActorSystem;
import org.apache.pekko.actor.DeadLetter;
import org.apache.pekko.actor.Props;
import org.apache.pekko.actor.Terminated;
import org.jspecify.annotations.Nullable;

/** Two actor systems that send each other requests through streams, over Artery on TCP. */
final class LinkedNodes implements AutoCloseable {
    static final TypeProtocol PROTOCOL =
            new TypeProtocol(Counter.class, Set.of(Counter.Add.class, Counter.Get.class), new UpcastRegistry());

    final LinkedNode left = new LinkedNode();
    final LinkedNode right = new LinkedNode();

    /** Receives the requests and flush markers that arrive at a node. */
    interface Taker {
        void request(NodeId from, int shard, long epoch, RequestDelivery delivery);

        void flushed(NodeId from, int stream, StreamItem.FlushMarker flushMarker);
    }

    /** One of the two nodes. It drops incoming requests and flush markers until a receiver is set. */
    static final class LinkedNode implements AskTarget, TransportHandler {
        final ActorSystem system = ActorSystem.create(
                "muster",
                ConfigFactory.parseString(
                                "pekko { actor.provider = remote, loglevel = WARNING, log-dead-letters = off, "
                                        + "remote.artery.canonical { hostname = \"127.0.0.1\", port = 0 } }, "
                                        + "muster.memory-budget = 192 MiB")
                        .withFallback(ConfigFactory.load()));
        final ShardingStats tallies = ShardingStats.of(system);
        final StreamTransport transport = StreamTransport.of(system);
        final Queue<Object> deadLetters = new ConcurrentLinkedQueue<>();
        final Queue<RequestDelivery> sentAgain = new ConcurrentLinkedQueue<>();
        final Queue<RequestDelivery> takenBack = new ConcurrentLinkedQueue<>();

        /** The maximum message size that the other node advertises, or 0 if it is not known as a member yet. */
        volatile int largestMessage = 1 << 24;

        /** The entities on this node that have no room. */
        final Set<String> fullEntities = ConcurrentHashMap.newKeySet();

        private volatile @Nullable Taker taker;

        private LinkedNode() {
            transport.start(this);
            ProtocolRegistry.of(system).register(PROTOCOL);
            ActorRef listener = system.actorOf(Props.create(Listener.class, () -> new Listener(deadLetters)));
            system.eventStream().subscribe(listener, DeadLetter.class);
        }

        NodeId id() {
            return transport.self();
        }

        OutboundStreams streamsTo(LinkedNode other) {
            return transport.streamsTo(other.id());
        }

        PendingAsk<Long> ask(String entityId, Duration timeout) {
            return AskRegistry.of(system).newAsk(this, entityId, Counter.Add.class, timeout);
        }

        void takes(Taker present) {
            taker = present;
        }

        @Override
        public Admission onRequest(NodeId from, int shard, long epoch, RequestDelivery delivery) {
            Taker present = taker;
            if (present != null) {
                present.request(from, shard, epoch, delivery);
            }
            return admit(delivery);
        }

        @Override
        public Admission admit(RequestDelivery delivery) {
            return fullEntities.contains(delivery.entityId()) ? Admission.ENTITY_FULL : Admission.ACCEPTED;
        }

        @Override
        public void onFlushMarker(NodeId from, int stream, StreamItem.FlushMarker flushMarker) {
            Taker present = taker;
            if (present != null) {
                present.flushed(from, stream, flushMarker);
            }
        }

        @Override
        public void onReply(long ask, EncodedReply answer) {
            AskRegistry.of(system).onRemoteReply(ask, answer);
        }

        @Override
        public int maxMessageBytesOf(NodeId node) {
            return largestMessage;
        }

        @Override
        public void onUnsentRequest(NodeId node, StreamItem.Request request) {
            takenBack.add(request.delivery());
        }

        @Override
        public void onNodeRemoved(NodeId node) {
            AskRegistry.of(system).onNodeRemoved(node);
        }

        @Override
        public TypeProtocol protocol() {
            return PROTOCOL;
        }

        @Override
        public void resend(RequestDelivery delivery) {
            sentAgain.add(delivery);
        }

        @Override
        public EntityException timeoutException(PendingAsk<?> ask) {
            return new EntityFailed(ask.entityId() + " timed out, sent to "
                    + (ask.sentTo() == null ? "nobody" : ask.sentTo().address()));
        }

        Terminated stop() {
            system.terminate();
            return system.getWhenTerminated().toCompletableFuture().join();
        }
    }

    /** Collects messages. */
    private static final class Listener extends AbstractActor {
        private final Queue<Object> heard;

        Listener(Queue<Object> heard) {
            this.heard = heard;
        }

        @Override
        public Receive createReceive() {
            return receiveBuilder().matchAny(heard::add).build();
        }
    }

    static RequestDelivery tell(String entityId, long by) {
        return new RequestDelivery("Counter", entityId, new Counter.Add(by), ReplyTo.IGNORE);
    }

    static RequestDelivery asking(PendingAsk<Long> ask, long by) {
        return new RequestDelivery("Counter", ask.entityId(), new Counter.Add(by), ask);
    }

    /** Returns the amount in a received {@code Add} request. */
    static long by(RequestDelivery delivery) {
        return ((Counter.Add) PROTOCOL.decodeRequest((EncodedValue) delivery.request())).by();
    }

    static void await(BooleanSupplier condition) {
        long deadline = System.nanoTime() + TimeUnit.MINUTES.toNanos(1);
        while (!condition.getAsBoolean()) {
            if (System.nanoTime() - deadline > 0) {
                throw new AssertionError("not within a minute");
            }
            LockSupport.parkNanos(1_000_000);
        }
    }

    @Override
    public void close() {
        left.stop();
        right.stop();
    }
}
