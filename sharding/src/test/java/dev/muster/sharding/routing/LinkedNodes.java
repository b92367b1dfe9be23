package dev.muster.sharding.routing;

import com.typesafe.config.ConfigFactory;
import dev.muster.membership.NodeId;
import dev.muster.sharding.Counter;
import dev.muster.sharding.EntityException;
import dev.muster.sharding.EntityFailed;
import dev.muster.sharding.codec.Encoded;
import dev.muster.sharding.codec.Protocols;
import dev.muster.sharding.codec.ShardingTallies;
import dev.muster.sharding.codec.TypeProtocol;
import dev.muster.sharding.codec.Upcasts;
import dev.muster.sharding.request.Answer;
import dev.muster.sharding.request.AskTarget;
import dev.muster.sharding.request.Asks;
import dev.muster.sharding.request.Delivery;
import dev.muster.sharding.request.DeliveryKey;
import dev.muster.sharding.request.PendingAsk;
import dev.muster.sharding.request.ReplyTo;
import dev.muster.sharding.transport.Incoming;
import dev.muster.sharding.transport.Item;
import dev.muster.sharding.transport.Network;
import dev.muster.sharding.transport.OutboundStreams;
import java.time.Duration;
import java.util.Queue;
import java.util.Set;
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
            new TypeProtocol(Counter.class, Set.of(Counter.Add.class, Counter.Get.class), new Upcasts());

    final LinkedNode left = new LinkedNode();
    final LinkedNode right = new LinkedNode();

    /** Does something with what arrives. */
    interface Taker {
        void request(NodeId from, int shard, long epoch, Delivery delivery);

        void flushed(NodeId from, int stream, Item.Flushed flushed);
    }

    /** One of them. Until somebody takes what arrives, it is dropped. */
    static final class LinkedNode implements AskTarget, Incoming {
        final ActorSystem system = ActorSystem.create(
                "muster",
                ConfigFactory.parseString(
                                "pekko { actor.provider = remote, loglevel = WARNING, log-dead-letters = off, "
                                        + "remote.artery.canonical { hostname = \"127.0.0.1\", port = 0 } }")
                        .withFallback(ConfigFactory.load()));
        final ShardingTallies tallies = ShardingTallies.of(system);
        final Network network = Network.of(system);
        final Queue<Object> deadLetters = new ConcurrentLinkedQueue<>();
        final Queue<Delivery> sentAgain = new ConcurrentLinkedQueue<>();
        final Queue<String> returned = new ConcurrentLinkedQueue<>();

        /** What its member says; 0 for one of a former release. */
        volatile int largestMessage = 1 << 24;
        /** Whether the other one is of the first release. */
        volatile boolean isOtherOfFirstRelease;

        private volatile @Nullable Taker taker;

        private LinkedNode() {
            network.start(this);
            Protocols.of(system).add(PROTOCOL);
            ActorRef listener = system.actorOf(Props.create(Listener.class, () -> new Listener(deadLetters)));
            system.eventStream().subscribe(listener, DeadLetter.class);
        }

        NodeId id() {
            return network.self();
        }

        OutboundStreams streamsTo(LinkedNode other) {
            return network.streamsTo(other.id());
        }

        PendingAsk<Long> ask(String entityId, Duration timeout) {
            return Asks.of(system).open(this, entityId, Counter.Add.class, timeout);
        }

        void takes(Taker present) {
            taker = present;
        }

        @Override
        public void request(NodeId from, int shard, long epoch, Delivery delivery) {
            Taker present = taker;
            if (present != null) {
                present.request(from, shard, epoch, delivery);
            }
        }

        @Override
        public void flushed(NodeId from, int stream, Item.Flushed flushed) {
            Taker present = taker;
            if (present != null) {
                present.flushed(from, stream, flushed);
            }
        }

        @Override
        public void answered(long ask, Answer answer) {
            Asks.of(system).answered(ask, answer);
        }

        @Override
        public int largestTo(NodeId node) {
            return largestMessage;
        }

        @Override
        public boolean knows(NodeId node, DeliveryKey key) {
            return !isOtherOfFirstRelease;
        }

        @Override
        public boolean knowsNotYet(NodeId node) {
            return !isOtherOfFirstRelease;
        }

        @Override
        public void lost(NodeId node) {
            Asks.of(system).lost(node);
        }

        @Override
        public TypeProtocol protocol() {
            return PROTOCOL;
        }

        @Override
        public void sendAgain(Delivery delivery) {
            sentAgain.add(delivery);
        }

        @Override
        public void returned(Delivery delivery, String text) {
            returned.add(text + ": " + by(delivery));
        }

        @Override
        public EntityException timedOut(PendingAsk<?> ask) {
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

    static Delivery tell(String entityId, long by) {
        return new Delivery("Counter", entityId, new Counter.Add(by), ReplyTo.NOBODY);
    }

    static Delivery asking(PendingAsk<Long> ask, long by) {
        return new Delivery("Counter", ask.entityId(), new Counter.Add(by), ask);
    }

    /** What a delivery that has arrived would add. */
    static long by(Delivery delivery) {
        return ((Counter.Add) PROTOCOL.request((Encoded) delivery.request())).by();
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
