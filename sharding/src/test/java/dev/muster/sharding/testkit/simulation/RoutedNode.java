package dev.muster.sharding.testkit.simulation;

import dev.muster.entityapi.protocol.RolloutGuard;
import dev.muster.membership.NodeId;
import dev.muster.sharding.ShardingSettings;
import dev.muster.sharding.cluster.handoff.LeaveView;
import dev.muster.sharding.cluster.placement.TypeRoles;
import dev.muster.sharding.cluster.routing.ClusterAccess;
import dev.muster.sharding.cluster.routing.EntityRegion;
import dev.muster.sharding.cluster.routing.GracefulLeave;
import dev.muster.sharding.cluster.routing.RoutingAccess;
import dev.muster.sharding.cluster.routing.ShardingNode;
import dev.muster.sharding.cluster.transport.NodeEndpoint;
import dev.muster.sharding.cluster.transport.StreamTransport;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Predicate;
import org.apache.pekko.actor.ActorRef;
import org.apache.pekko.actor.Address;
import org.apache.pekko.actor.Props;
import org.apache.pekko.cluster.ClusterEvent;
import org.apache.pekko.cluster.ClusterEvent.CurrentClusterState;
import org.apache.pekko.cluster.Member;
import org.apache.pekko.cluster.MemberStatus;
import org.apache.pekko.cluster.UniqueAddress;
import org.apache.pekko.util.Version;
import org.jspecify.annotations.Nullable;
import scala.jdk.javaapi.CollectionConverters;

/** A member of a {@link RoutedCluster}: a production {@link ShardingNode} in a simulated process. */
public final class RoutedNode implements ClusterAccess, NodeEndpoint {
    private static final Duration ASK_SWEEP_INTERVAL = Duration.ofMillis(500);
    private static final Duration MAX_TIMER_LAG = Duration.ofMillis(200);

    private final RoutedCluster cluster;
    private final SimulatedNode process;
    private final Predicate<String> hostsType;
    private final Set<String> roles;
    private final Map<RoutedNode, Status> view = new LinkedHashMap<>();
    private final Map<String, ActorRef> actors = new LinkedHashMap<>();
    private final Map<String, ActorRef> remoteActors = new HashMap<>();
    private final CompletableFuture<Void> firstLease = new CompletableFuture<>();
    private final List<Runnable> terminationActions = new ArrayList<>();
    private CompletableFuture<?> entitiesStopped = CompletableFuture.allOf();
    private Status status = Status.JOINING;
    private CurrentClusterState state;
    private ShardingNode sharding;
    private StreamTransport transport;
    private ActorRef subscriber;
    private long leaveStartNanos;
    private Duration leaveTime = Duration.ZERO;
    private boolean hasCrashed;

    /** The states of a member. Gossip never moves it back to an earlier one. */
    enum Status {
        JOINING,
        UP,
        UNREACHABLE,
        EXITING,
        REMOVED;

        MemberStatus toPekko() {
            return switch (this) {
                case JOINING -> MemberStatus.joining();
                case UP, UNREACHABLE -> MemberStatus.up();
                case EXITING -> MemberStatus.exiting();
                case REMOVED -> MemberStatus.removed();
            };
        }
    }

    RoutedNode(RoutedCluster cluster, SimulatedNode process, Predicate<String> hostsType) {
        this.cluster = cluster;
        this.process = process;
        this.hostsType = hostsType;
        this.roles = new TreeSet<>(TypeRoles.toRoles(process.application().entityTypes(process).stream()
                .filter(type -> hostsType.test(type.name()))
                .toList()));
        roles.add("dc-default");
    }

    void start() {
        transport = new StreamTransport(
                process.system(), this, process.asks().budget(), process.protocols(), process.executor());
        sharding = RoutingAccess.startNode(process.system(), this, transport, process.asks());
        process.routeThrough(sharding);
        for (SimulatedGateway type : process.gateways()) {
            if (hosts(type.protocol().name())) {
                sharding.startHosting(type.typeContext(), cluster.settings());
            } else {
                sharding.startCalling(type.typeContext(), cluster.settings());
            }
        }
        sweepAsks();
    }

    private void sweepAsks() {
        process.asks().sweep();
        schedule(ASK_SWEEP_INTERVAL, this::sweepAsks);
    }

    public SimulatedNode process() {
        return process;
    }

    public ShardingNode sharding() {
        return sharding;
    }

    public boolean hosts(String typeName) {
        return hostsType.test(typeName);
    }

    public int shardOf(String typeName, String entityId) {
        return RoutingAccess.shardOf(sharding.gateway(typeName), entityId);
    }

    /** Starts all shards of a type, as the scan for dormant shards does for those that have stored work. */
    public void startShards(String typeName) {
        for (int shard = 0; shard < cluster.settings().shards(); shard++) {
            receive(typeName, RoutingAccess.startMessage(shard), ActorRef.noSender());
        }
    }

    public boolean isRunning() {
        return process.isRunning();
    }

    /** Returns whether the node's start has returned, so that its application can send requests. */
    public boolean isServing() {
        return isRunning() && firstLease.isDone();
    }

    public boolean isStaying() {
        return isRunning() && !leaveView().isLeaving();
    }

    public boolean hasCrashed() {
        return hasCrashed;
    }

    public LeaveView leaveView() {
        return RoutingAccess.leaveOf(sharding);
    }

    public long leaveStartNanos() {
        return leaveStartNanos;
    }

    /** Returns how long the leave took, or zero if none has ended. */
    public Duration leaveTime() {
        return leaveTime;
    }

    void grantLease() {
        firstLease.complete(null);
    }

    public void loseLeaseFor(Duration time) {
        process.expireLeaseAfter(0);
        schedule(time, process::renewLease);
    }

    void leave(Duration closingTime, Runnable onLeft) {
        leaveStartNanos = process.scheduler().nanoTime();
        RoutingAccess.announceLeave(sharding);
        schedule(
                closingTime,
                () -> RoutingAccess.beginLeave(sharding).thenRun(() -> {
                    leaveTime = Duration.ofNanos(process.scheduler().nanoTime() - leaveStartNanos);
                    schedule(Duration.ZERO, onLeft);
                }));
    }

    void crash() {
        hasCrashed = true;
        terminationActions.clear();
        stop();
    }

    void stop() {
        if (isRunning()) {
            process.stop();
            actors.values().forEach(process.system()::stop);
            terminationActions.forEach(Runnable::run);
            // Otherwise its streams would keep probing for credit.
            for (RoutedNode other : view.keySet()) {
                CompletableFuture<Void> unused = transport.onNodeRemoved(other.self());
            }
        }
    }

    Status status() {
        return status;
    }

    void setStatus(Status next) {
        status = next;
    }

    /** Updates this node's view of a member. */
    void see(RoutedNode member, Status seen) {
        if (!isRunning() || (view.containsKey(member) && view.get(member).compareTo(seen) >= 0)) {
            return;
        }
        view.put(member, seen);
        state = null;
        if (seen == Status.REMOVED && subscriber != null) {
            subscriber.tell(
                    new ClusterEvent.MemberRemoved(member.toMember(seen), MemberStatus.exiting()), ActorRef.noSender());
        }
    }

    Address address() {
        return new Address("pekko", "simulated", self().host(), self().port());
    }

    private Member toMember(Status seen) {
        return new Member(
                new UniqueAddress(address(), self().uid()),
                process.index(),
                seen.toPekko(),
                CollectionConverters.asScala(roles).toSet(),
                Version.Zero());
    }

    private scala.collection.immutable.TreeSet<Member> members(Predicate<Status> condition) {
        List<Member> members = view.entrySet().stream()
                .filter(seen -> condition.test(seen.getValue()))
                .map(seen -> seen.getKey().toMember(seen.getValue()))
                .toList();
        return scala.collection.immutable.TreeSet$.MODULE$.from(
                CollectionConverters.asScala(members), Member.ordering());
    }

    @Override
    public CurrentClusterState state() {
        if (state == null) {
            state = new CurrentClusterState(
                    members(seen -> seen != Status.REMOVED),
                    members(seen -> seen == Status.UNREACHABLE),
                    CollectionConverters.asScala(Set.<Address>of()).toSet(),
                    scala.Option.empty(),
                    new scala.collection.immutable.HashMap<>(),
                    CollectionConverters.asScala(Set.<String>of()).toSet(),
                    CollectionConverters.asScala(Set.<UniqueAddress>of()).toSet());
        }
        return state;
    }

    @Override
    public Set<String> selfRoles() {
        return roles;
    }

    @Override
    public boolean isMember() {
        return isRunning();
    }

    @Override
    public void subscribe(ActorRef actor) {
        subscriber = actor;
    }

    @Override
    public void unsubscribe(ActorRef actor) {
        subscriber = null;
    }

    @Override
    public boolean hasLease() {
        return firstLease.isDone() && process.hasLease();
    }

    @Override
    public CompletionStage<Void> whenLeaseGranted() {
        return firstLease;
    }

    @Override
    public void startRegion(EntityRegion region, ShardingSettings settings) {
        RoutingAccess.attachRegion(
                region,
                cluster.allocationOf(region.protocol().name()).startRegion(this, RoutingAccess.ownerProps(region)));
        String typeName = region.protocol().name();
        RolloutGuard rollout = region.typeContext().rollout();
        rollout.unreadValues().setOnEntityStopped(entityId -> {
            if (rollout.hasOtherMembers()) {
                cluster.allocationOf(typeName).onUnread(RoutingAccess.shardOf(region, entityId), this);
            }
        });
    }

    /** The only thread cannot block, so the region's model waits instead. */
    @Override
    public void awaitEntities(CompletableFuture<?> stopped) {
        entitiesStopped = CompletableFuture.allOf(entitiesStopped, stopped);
    }

    void afterEntitiesStopped(Runnable action) {
        CompletableFuture<?> unused = entitiesStopped.thenRun(() -> schedule(Duration.ZERO, action));
    }

    @Override
    public Duration leaveBudget() {
        return process.system()
                .settings()
                .config()
                .getDuration("pekko.coordinated-shutdown.phases." + GracefulLeave.PHASE + ".timeout");
    }

    @Override
    public void onTermination(Runnable action) {
        terminationActions.add(action);
    }

    /** A leave polls its conditions. Once it has taken long, its timers run late, which keeps a seed cheap. */
    @Override
    public void schedule(Duration delay, Runnable task) {
        long lateNanos = leaveStartNanos == 0
                ? 0
                : Math.min(MAX_TIMER_LAG.toNanos(), (process.scheduler().nanoTime() - leaveStartNanos) / 30);
        process.scheduler().runAfter(Math.max(delay.toNanos(), lateNanos), () -> process.whenAwake(task));
    }

    @Override
    public CompletableFuture<Boolean> newTimeout(Duration timeout) {
        CompletableFuture<Boolean> future = new CompletableFuture<>();
        schedule(timeout, () -> future.complete(false));
        return future;
    }

    @Override
    public NodeId self() {
        return process.id();
    }

    @Override
    public ActorRef startActor(Props props, String name) {
        ActorRef actor = process.system().actorOf(props);
        actors.put(name, actor);
        return actor;
    }

    @Override
    public ActorRef actorOn(NodeId node, String name) {
        return remoteActors.computeIfAbsent(node.uid() + name, key -> cluster.connect(this, cluster.find(node), name));
    }

    @Nullable
    String nameOf(ActorRef actor) {
        for (Map.Entry<String, ActorRef> named : actors.entrySet()) {
            if (named.getValue().equals(actor)) {
                return named.getKey();
            }
        }
        return null;
    }

    void receive(String name, Object message, ActorRef sender) {
        if (isRunning()) {
            actors.get(name).tell(message, sender);
        }
    }

    @Override
    public String toString() {
        return process.name();
    }
}
