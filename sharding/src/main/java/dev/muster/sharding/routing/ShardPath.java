package dev.muster.sharding.routing;

import dev.muster.membership.NodeId;
import dev.muster.sharding.Overloaded;
import dev.muster.sharding.ShardView;
import dev.muster.sharding.UnansweredMessages;
import dev.muster.sharding.entity.Activation;
import dev.muster.sharding.entity.ShardHost;
import dev.muster.sharding.observation.Step;
import dev.muster.sharding.placement.ShardId;
import dev.muster.sharding.request.Delivery;
import dev.muster.sharding.request.Verdict;
import dev.muster.sharding.routing.ControlMessage.DrainShard;
import dev.muster.sharding.routing.ControlMessage.LocateShard;
import dev.muster.sharding.routing.ControlMessage.ShardLocated;
import dev.muster.sharding.routing.ControlMessage.ShardReleased;
import dev.muster.sharding.transport.Item;
import dev.muster.sharding.transport.OutboundStreams;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Collection;
import java.util.List;
import java.util.Queue;
import java.util.function.Supplier;
import org.apache.pekko.actor.ActorRef;
import org.jspecify.annotations.Nullable;

/**
 * One shard as this node sees it: the way of a message to an entity of it, sent here or arriving here. Thread safe.
 *
 * <p>Whoever sends is inside the {@link Gate} from before they look at the target or the host until the message is where that look
 * has sent it. Whoever changes one of these waits until all who may have seen the old value have left.
 *
 * <p>The lock of this object covers the route and the held messages. No code of a user runs under it or inside the gate.
 */
final class ShardPath implements RouteOutput.Handler {
    private static final long NEVER = Long.MIN_VALUE;

    private final Region region;
    private final ShardId shard;
    private final Gate gate = new Gate();
    private final Route route = new Route(ShardingNode.RETRY.toNanos());
    private final Queue<Delivery> held = new ArrayDeque<>();
    private final Target holding = this::hold;
    private final Target here = this::deliverHere;
    private volatile Target target = holding;
    private volatile @Nullable ShardHost host;
    /** What the owner actor is to do once it has started, unless that takes so long that nobody wants it any more. */
    private ShardOwnerActor.@Nullable Prepare wanted;

    private long wantedSinceNanos;
    private long heldSinceNanos;
    private volatile long handOffBeganNanos = NEVER;
    private volatile List<NodeId> awaited = List.of();

    /** What becomes of a message that is sent now. */
    @FunctionalInterface
    private interface Target {
        /** Takes the message and returns null, or refuses it and returns why. */
        @Nullable
        String deliver(Delivery delivery);

        /** Takes a message that has waited here, in any case: its sender believes it to be on its way. */
        default void deliverHeld(Delivery delivery) {
            deliver(delivery);
        }
    }

    /** The owner is another node. */
    private record There(ShardPath path, OutboundStreams streams, NodeId owner, long epoch) implements Target {
        @Override
        public @Nullable String deliver(Delivery delivery) {
            return streams.offer(path.shard.number(), epoch, delivery)
                    ? null
                    : "too many messages wait for the way to " + owner.address();
        }

        @Override
        public void deliverHeld(Delivery delivery) {
            streams.send(path.shard.number(), epoch, delivery);
        }
    }

    ShardPath(Region region, ShardId shard) {
        this.region = region;
        this.shard = shard;
    }

    /** Its entities in the memory of this node. */
    Collection<UnansweredMessages> unanswered() {
        ShardHost own = host;
        return own == null ? List.of() : own.unanswered();
    }

    ShardId shard() {
        return shard;
    }

    Region region() {
        return region;
    }

    /**
     * Sends a message of this node on its way, or answers it with why not.
     *
     * @throws Overloaded when it could not be sent and has nobody to answer
     * @param known where the last message to the same entity went, if that was on this node
     * @return where this one went, if that is on this node
     */
    @Nullable
    Activation send(Delivery delivery, @Nullable Activation known) {
        Activation activation = null;
        String refusal = null;
        int ticket = gate.enter();
        try {
            Target present = target;
            ShardHost own = present == here ? host : null;
            if (own == null) {
                refusal = present.deliver(delivery);
            } else {
                region.delivers(delivery.entityId(), shard);
                activation = known != null && known.deliver(delivery) ? known : own.deliver(delivery);
            }
        } finally {
            gate.exit(ticket);
        }
        if (refusal != null) {
            String sentence = overloaded(delivery, refusal);
            if (delivery.replyTo().isTold()) {
                throw new Overloaded(sentence);
            }
        }
        return activation;
    }

    /** A message of another node, sent to the ownership epoch {@code epoch}. */
    void arrived(Delivery delivery, long epoch) {
        int ticket = gate.enter();
        try {
            ShardHost own = host;
            if (own != null && own.epoch() == epoch) {
                region.delivers(delivery.entityId(), shard);
                own.deliver(delivery);
                return;
            }
        } finally {
            gate.exit(ticket);
        }
        region.node().tallies().strays.increment();
        delivery.replyTo()
                .fail(Verdict.NOT_OWNER, delivery.label() + " moved before it took this request; nothing was done");
    }

    /** The owner actor answers where the shard is. The answer of this node's own owner actor is void when that has stopped since. */
    void owned(ShardLocated answer) {
        act(() -> {
            ShardHost own = host;
            boolean isVoid =
                    answer.owner().equals(region.node().self()) && (own == null || own.epoch() != answer.epoch());
            return isVoid ? List.of() : route.owned(answer.attempt(), answer.owner(), answer.epoch());
        });
    }

    /** The owner is about to hand the shard off. */
    void close(DrainShard request) {
        act(() -> route.close(request.owner(), request.epoch(), request.round()));
    }

    /** Everybody who sent by the route before it was shut has left the gate. */
    void quiet(long turn) {
        act(() -> route.quiet(turn, System.nanoTime()));
    }

    /** The owner has handed the shard off. */
    void released(ShardReleased news) {
        act(() -> route.released(news.owner(), news.epoch(), System.nanoTime()));
    }

    /** A node has sent all that it will send in an ownership epoch, on one stream. */
    void flushed(NodeId from, int stream, Item.Flushed flushed) {
        ShardHost present = host;
        if (present != null && present.epoch() == flushed.epoch()) {
            present.ownerActor().tell(new ShardOwnerActor.Flushed(from, stream, flushed.round()), ActorRef.noSender());
        }
    }

    /** A node is not a member any more. */
    void gone(NodeId node) {
        act(() -> route.gone(node, System.nanoTime()));
        ShardHost present = host;
        if (present != null) {
            present.ownerActor().tell(new ShardOwnerActor.Gone(node), ActorRef.noSender());
        }
    }

    /** Time has passed: lets go of what nobody waits for any more, and asks again. */
    void tick(long nowNanos) {
        act(() -> {
            if (held.isEmpty()) {
                return List.of();
            }
            int before = held.size();
            held.removeIf(delivery -> delivery.replyTo().isGivenUp());
            region.held().release(before - held.size());
            return held.isEmpty() ? route.emptied() : route.tick(nowNanos);
        });
    }

    /** The shard starts on this node. */
    synchronized void hosts(ShardHost started) {
        host = started;
        if (wanted != null && System.nanoTime() - wantedSinceNanos < HandOffs.PATIENCE.toNanos()) {
            started.ownerActor().tell(wanted, ActorRef.noSender());
        }
        wanted = null;
    }

    /** Has the shard brought to rest by its owner actor; a shard that has not been used yet has none, so it is started. */
    synchronized void prepareHandOff(ShardOwnerActor.Prepare prepare) {
        ShardHost present = host;
        if (present != null) {
            present.ownerActor().tell(prepare, ActorRef.noSender());
        } else {
            wanted = prepare;
            wantedSinceNanos = System.nanoTime();
            region.actor().tell(new ShardOwnerActor.Begin(shard.number()), ActorRef.noSender());
        }
    }

    /** The shard stops on this node: nothing gets to its entities any more, and when nobody is on the way to them, its owner actor learns it. */
    void stops(ShardHost stopping) {
        act(() -> {
            if (host == stopping) {
                host = null;
                awaited = List.of();
            }
            return route.released(region.node().self(), stopping.epoch(), System.nanoTime());
        });
        gate.afterAll(() -> stopping.ownerActor().tell(ShardOwnerActor.Alone.INSTANCE, ActorRef.noSender()));
    }

    boolean isHosted() {
        return host != null;
    }

    /** The shard's owner actor, while this node hosts it. */
    @Nullable
    ActorRef ownerActor() {
        ShardHost present = host;
        return present == null ? null : present.ownerActor();
    }

    /** What becomes of a request that has not left this node, as a clause; empty when nothing is known. */
    String progressOf(String entityId, @Nullable NodeId owner) {
        if (owner != null) {
            ShardHost present = host;
            return present == null ? "" : present.progressOf(entityId);
        }
        synchronized (this) {
            long millis = Duration.ofNanos(System.nanoTime() - heldSinceNanos).toMillis();
            return held.isEmpty() ? "" : held.size() + " requests have waited for it for up to " + millis + " ms";
        }
    }

    /** What is known of the shard here. */
    ShardView view(double perSecond) {
        ShardHost present = host;
        int waiting;
        synchronized (this) {
            waiting = held.size();
        }
        return new ShardView(
                shard.number(),
                owner(),
                present == null ? 0 : present.epoch(),
                present == null ? 0 : present.activations().size(),
                perSecond,
                waiting,
                handOffBeganNanos == NEVER ? null : Duration.ofNanos(System.nanoTime() - handOffBeganNanos),
                awaited);
    }

    /** The owner actor begins to hand the shard off, or gives that up. */
    void handsOff(boolean isBegun) {
        if (!isBegun) {
            endHandOff(Step.Result.TIMEOUT);
        } else if (handOffBeganNanos == NEVER) {
            handOffBeganNanos = System.nanoTime();
        }
    }

    /** The last entity has left, and the owner actor has ended. */
    void stopped() {
        endHandOff(Step.Result.SUCCESS);
    }

    private void endHandOff(Step.Result result) {
        if (handOffBeganNanos != NEVER) {
            region.observer().handedOff(result, System.nanoTime() - handOffBeganNanos);
            handOffBeganNanos = NEVER;
        }
    }

    /** For whose messages the hand-off waits. */
    void awaits(List<NodeId> senders) {
        awaited = senders;
    }

    /** The owner that messages go to now; none while they are held. */
    @Nullable
    NodeId owner() {
        Target present = target;
        if (present == here) {
            return region.node().self();
        }
        return present instanceof There there ? there.owner() : null;
    }

    @Override
    public void ask(RouteOutput.Ask output) {
        LocateShard question = new LocateShard(
                region.hosting().typeName(),
                shard.number(),
                output.attempt(),
                region.node().self());
        region.node().locatorFor(region).tell(question, ActorRef.noSender());
    }

    @Override
    public void open(RouteOutput.Open output) {
        Target next = output.owner().equals(region.node().self())
                ? here
                : new There(this, region.node().streamsTo(output.owner()), output.owner(), output.epoch());
        region.held().release(held.size());
        for (Delivery delivery = held.poll(); delivery != null; delivery = held.poll()) {
            next.deliverHeld(delivery);
        }
        target = next;
    }

    @Override
    public void shut(RouteOutput.Shut output) {
        target = holding;
        gate.afterAll(() ->
                region.node().controlActor().tell(new ControlActor.Quiet(this, output.turn()), ActorRef.noSender()));
    }

    @Override
    public void flushed(RouteOutput.Flushed output) {
        String type = region.hosting().typeName();
        if (output.owner().equals(region.node().self())) {
            flushed(output.owner(), 0, new Item.Flushed(type, shard.number(), output.epoch(), output.round()));
        } else {
            region.node().streamsTo(output.owner()).flush(type, shard.number(), output.epoch(), output.round());
        }
    }

    private @Nullable String hold(Delivery delivery) {
        synchronized (this) {
            if (target != holding) {
                return target.deliver(delivery);
            }
            if (!region.held().tryAcquire()) {
                return "the owner of shard " + shard + " is not known, and too many messages wait for owners already";
            }
            if (held.isEmpty()) {
                heldSinceNanos = System.nanoTime();
            }
            held.add(delivery);
            carryOut(route.held(System.nanoTime()));
            return null;
        }
    }

    /** Delivers on this node. When the shard has stopped here, the message is held until another node, or this one, has started the shard. */
    private @Nullable String deliverHere(Delivery delivery) {
        ShardHost own = host;
        if (own == null) {
            return hold(delivery);
        }
        region.delivers(delivery.entityId(), shard);
        own.deliver(delivery);
        return null;
    }

    private synchronized void act(Supplier<List<RouteOutput>> input) {
        carryOut(input.get());
    }

    private void carryOut(List<RouteOutput> outputs) {
        outputs.forEach(output -> output.handledBy(this));
    }

    /** Answers that a message could not be sent; returns the answer. */
    private String overloaded(Delivery delivery, String reason) {
        String sentence = delivery.label() + ": " + reason + "; nothing was done";
        region.node().tallies().overloads.increment();
        delivery.replyTo().fail(Verdict.OVERLOADED, sentence);
        return sentence;
    }
}
