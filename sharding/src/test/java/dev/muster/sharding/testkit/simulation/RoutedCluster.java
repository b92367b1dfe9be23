package dev.muster.sharding.testkit.simulation;

import dev.muster.entityapi.protocol.ShardingStats;
import dev.muster.membership.NodeId;
import dev.muster.sharding.ShardingSettings;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.function.BiConsumer;
import java.util.function.Predicate;
import java.util.random.RandomGenerator;
import org.apache.pekko.actor.AbstractActor;
import org.apache.pekko.actor.ActorRef;
import org.apache.pekko.actor.Address;
import org.apache.pekko.actor.EmptyLocalActorRef;
import org.apache.pekko.actor.ExtendedActorSystem;
import org.apache.pekko.actor.Props;
import org.apache.pekko.actor.RootActorPath;
import org.apache.pekko.event.Logging;

/**
 * A simulated cluster whose members come and go. Its nodes run the production routers, streams, owner actors and leave.
 * Only Pekko is replaced: its membership and remoting by this class, and its sharding by {@link AllocationModel}. Each
 * node learns of a change in membership after a delay of its own.
 */
public final class RoutedCluster implements AutoCloseable {
    private final SimulatedCluster simulation;
    private final RandomGenerator random;
    private final ShardingSettings settings;
    private final Observer observer;
    private final ActorRef errorListener;
    private final int maxLatencyMicros;
    private final int maxGossipMillis;
    private final List<RoutedNode> nodes = new ArrayList<>();
    private final Map<String, AllocationModel> allocations = new LinkedHashMap<>();
    private MessageFilter lostMessages = (from, to, message) -> false;

    /** Selects messages between two nodes. */
    public interface MessageFilter {
        boolean matches(RoutedNode from, RoutedNode to, Object message);
    }

    /** Receives what an oracle needs to know about the cluster. */
    public interface Observer {
        void onMessage(RoutedNode from, RoutedNode to, Object message);

        void onShardStopped(RoutedNode node, String typeName, int shard);

        /** Reports an exception or a failed assertion in an actor, which Pekko would only log. */
        void onActorFailed(Throwable failure);
    }

    public RoutedCluster(SimulatedApplication application, long seed, Observer observer) {
        this.simulation = new SimulatedCluster(
                application,
                seed,
                new FaultInjector(seed, strike -> false),
                new SimulatedCluster.Options(1, false, false));
        this.random = simulation.scheduler().random();
        this.observer = observer;
        this.settings = ShardingSettings.defaults().withShards(random.nextInt(2, 7));
        this.maxLatencyMicros = random.nextBoolean() ? 2_000 : 30_000;
        this.maxGossipMillis = random.nextBoolean() ? 50 : 800;
        this.errorListener =
                simulation.actorSystem().actorOf(Props.create(ErrorListener.class, () -> new ErrorListener()));
        simulation.actorSystem().eventStream().subscribe(errorListener, Logging.Error.class);
    }

    public SimulatedCluster simulation() {
        return simulation;
    }

    public ShardingStats counters() {
        return ShardingStats.of(simulation.actorSystem());
    }

    /** Returns all nodes that have ever started, the oldest first. */
    public List<RoutedNode> nodes() {
        return nodes;
    }

    ShardingSettings settings() {
        return settings;
    }

    Observer observer() {
        return observer;
    }

    RandomGenerator random() {
        return random;
    }

    AllocationModel allocationOf(String typeName) {
        return allocations.computeIfAbsent(typeName, name -> new AllocationModel(this, name));
    }

    /** Starts a node. As in Pekko, it is up only after all members have seen it join. */
    public RoutedNode join(SimulatedApplication release, Predicate<String> hostsType) {
        RoutedNode joiner = new RoutedNode(this, simulation.newMember(nodes.size(), release), hostsType);
        nodes.forEach(other -> joiner.see(other, other.status()));
        nodes.add(joiner);
        nodes.forEach(node -> node.see(joiner, RoutedNode.Status.JOINING));
        joiner.start();
        gossip(joiner, RoutedNode.Status.UP);
        afterMillis(maxGossipMillis, joiner::grantLease);
        return joiner;
    }

    /** Shuts a node down. It stays up until its leave is over, and only then leaves Pekko's cluster. */
    public void leave(RoutedNode node, Duration closingTime) {
        node.leave(closingTime, () -> {
            gossip(node, RoutedNode.Status.EXITING);
            afterMillis(random.nextInt(maxGossipMillis), () -> {
                node.stop();
                remove(node);
            });
        });
    }

    public void crash(RoutedNode node) {
        node.crash();
        afterMillis(random.nextInt(500, 2000), () -> gossip(node, RoutedNode.Status.UNREACHABLE));
        afterMillis(random.nextInt(3000, 5000), () -> remove(node));
    }

    /** Drops these messages of the routers and streams from now on. Gossip and shard allocation still work. */
    public void lose(MessageFilter messages) {
        lostMessages = messages;
    }

    private void remove(RoutedNode node) {
        gossip(node, RoutedNode.Status.REMOVED);
        afterMillis(
                random.nextInt(maxGossipMillis),
                () -> allocations.values().forEach(allocation -> allocation.onRegionEnded(node)));
    }

    private void gossip(RoutedNode subject, RoutedNode.Status status) {
        subject.setStatus(status);
        nodes.forEach(node -> afterMillis(random.nextInt(maxGossipMillis), () -> node.see(subject, status)));
    }

    public void afterMillis(long millis, Runnable action) {
        simulation.scheduler().runAfter(TimeUnit.MILLISECONDS.toNanos(millis), action);
    }

    void afterLatency(Runnable action) {
        simulation.scheduler().runAfter(drawLatencyNanos(), action);
    }

    private long drawLatencyNanos() {
        return 1000L * random.nextInt(100, random.nextInt(300) == 0 ? 400_000 : maxLatencyMicros);
    }

    RoutedNode find(NodeId id) {
        return nodes.stream().filter(node -> node.self().equals(id)).findFirst().orElseThrow();
    }

    /** Returns a reference to an actor on another node. Only the messages through one reference stay in order. */
    ActorRef connect(RoutedNode from, RoutedNode to, String name) {
        long[] lastArrivalNanos = {0};
        return newRef(to.address(), name, (message, sender) -> {
            if (from.isRunning() && !lostMessages.matches(from, to, message)) {
                observer.onMessage(from, to, message);
                long nowNanos = simulation.scheduler().nanoTime();
                lastArrivalNanos[0] = Math.max(lastArrivalNanos[0], nowNanos + drawLatencyNanos());
                String senderName = from.nameOf(sender);
                simulation
                        .scheduler()
                        .runAfter(
                                lastArrivalNanos[0] - nowNanos,
                                () -> to.receive(
                                        name,
                                        message,
                                        senderName == null
                                                ? ActorRef.noSender()
                                                : to.actorOn(from.self(), senderName)));
            }
        });
    }

    /** Returns a reference that has a node's address, and passes each message and its sender to a function. */
    ActorRef newRef(Address address, String name, BiConsumer<Object, ActorRef> receiver) {
        ExtendedActorSystem system = simulation.actorSystem();
        return new EmptyLocalActorRef(
                system.provider(), new RootActorPath(address, "/").child(name), system.eventStream()) {
            private static final long serialVersionUID = 1L;

            @Override
            public void $bang(Object message, ActorRef sender) {
                receiver.accept(message, sender);
            }
        };
    }

    @Override
    public void close() {
        nodes.forEach(RoutedNode::stop);
        simulation.actorSystem().stop(errorListener);
        simulation.close();
    }

    private final class ErrorListener extends AbstractActor {
        @Override
        public Receive createReceive() {
            return receiveBuilder()
                    .match(Logging.Error.class, error -> observer.onActorFailed(error.cause()))
                    .build();
        }
    }
}
