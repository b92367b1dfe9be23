package dev.muster.sharding.cluster.routing;

import com.typesafe.config.Config;
import dev.muster.entities.entity.EntityTypeContext;
import dev.muster.entities.foundation.memory.EntityMemory;
import dev.muster.entities.foundation.observation.Observers;
import dev.muster.entities.foundation.request.Admission;
import dev.muster.entities.foundation.request.AskRegistry;
import dev.muster.entities.foundation.request.EncodedReply;
import dev.muster.entities.foundation.request.EndedAttempt;
import dev.muster.entities.foundation.request.RequestDelivery;
import dev.muster.entities.foundation.threads.Platform;
import dev.muster.entities.lifecycle.HandOffDeadlines;
import dev.muster.entities.reference.EntityGateway;
import dev.muster.entityapi.protocol.ShardingStats;
import dev.muster.membership.NodeId;
import dev.muster.membership.log.OneLineLogger;
import dev.muster.membership.threads.NodeThreads;
import dev.muster.sharding.ShardingSettings;
import dev.muster.sharding.cluster.handoff.LeaveStatus;
import dev.muster.sharding.cluster.handoff.LeaveView;
import dev.muster.sharding.cluster.placement.ConsistentHashAllocation;
import dev.muster.sharding.cluster.placement.PlacementRoles;
import dev.muster.sharding.cluster.placement.ShardBalancing;
import dev.muster.sharding.cluster.placement.TypePlacement;
import dev.muster.sharding.cluster.placement.TypeRoles;
import dev.muster.sharding.cluster.release.MessageRoles;
import dev.muster.sharding.cluster.routing.ControlMessage.LocateShard;
import dev.muster.sharding.cluster.routing.ControlMessage.QueryLoad;
import dev.muster.sharding.cluster.transport.OutboundStreams;
import dev.muster.sharding.cluster.transport.StreamItem;
import dev.muster.sharding.cluster.transport.StreamTransport;
import dev.muster.sharding.cluster.transport.TransportHandler;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Predicate;
import org.apache.pekko.actor.ActorRef;
import org.apache.pekko.actor.ActorSystem;
import org.apache.pekko.actor.Address;
import org.apache.pekko.actor.ExtendedActorSystem;
import org.apache.pekko.cluster.ClusterEvent.CurrentClusterState;
import org.apache.pekko.cluster.Member;
import org.apache.pekko.cluster.MemberStatus;
import org.apache.pekko.cluster.UniqueAddress;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;

/**
 * The sharding state that all entity types on one node share: the node's identity and lease, its regions, the transport
 * to other nodes, and the {@link ShardControlActor}. Thread safe.
 */
public final class ShardingNode implements TransportHandler, EntityGateway.Directory {
    /** The longest wait of a route after a refused locate reply, or for the release of its shard. */
    static final Duration MAX_LOCATE_BACKOFF = Duration.ofSeconds(1);
    /** The attempt number of a locate request that only starts its shard. */
    static final long START_ONLY = 0;

    private static final Logger LOG = OneLineLogger.of(ShardingNode.class);
    private static final String KEEP_ROLLBACK_KEY = "muster.keep-rollback";
    private static final String RETIRED_TYPES_KEY = "muster.retired-types";

    private final ExtendedActorSystem system;
    private final ClusterAccess cluster;
    private final NodeId self;
    private final Platform platform;
    private final CompletableFuture<Void> firstLease;
    private final ShardingStats counters;
    private final StreamTransport transport;
    private final AskRegistry asks;
    private final EntityMemory memory;
    private final Map<String, EntityRegion> regions = new ConcurrentHashMap<>();

    /** The members that have asked for a load report or sent one, and so run Muster's sharding. */
    private final Set<NodeId> shardingMembers = ConcurrentHashMap.newKeySet();

    private final Map<String, HandOffCoordinator> handOffs = new ConcurrentHashMap<>();
    /** The entity types without a journal fence, whose events a former owner may still write. */
    private final boolean keepsRollback;

    private final Set<String> retiredTypes;
    private final Set<String> typesWithOtherKey = ConcurrentHashMap.newKeySet();
    private final Observers observers;
    private final AtomicLong lastEpoch = new AtomicLong();
    private final HandOffDeadlines deadlines;
    private final ShardBalancing balancing;
    private final SenderHandOff senderHandOff;
    private final ActorRef controlActor;
    private final GracefulLeave gracefulLeave;
    private final ControlRepeats repeats = new ControlRepeats();
    private final RunningShards runningShards = new RunningShards();
    private volatile MemberIndex memberIndex = MemberIndex.EMPTY;

    ShardingNode(
            ExtendedActorSystem system,
            ClusterAccess cluster,
            StreamTransport transport,
            AskRegistry asks,
            EntityMemory memory,
            HandOffDeadlines deadlines) {
        this.deadlines = deadlines;
        this.system = system;
        this.cluster = cluster;
        Config config = system.settings().config();
        this.keepsRollback = config.hasPath(KEEP_ROLLBACK_KEY) && config.getBoolean(KEEP_ROLLBACK_KEY);
        this.retiredTypes =
                config.hasPath(RETIRED_TYPES_KEY) ? Set.copyOf(config.getStringList(RETIRED_TYPES_KEY)) : Set.of();
        this.observers = Observers.of(system);
        this.self = transport.self();
        this.platform = Platform.of(system);
        this.firstLease = cluster.whenLeaseGranted().toCompletableFuture();
        this.counters = ShardingStats.of(system);
        this.transport = transport;
        this.asks = asks;
        this.memory = memory;
        this.balancing = new ShardBalancing(config, deadlines, this::requestLoadReport, this::couldUseGroupCommit);
        this.gracefulLeave = new GracefulLeave(this);
        this.senderHandOff = new SenderHandOff(this);
        this.controlActor = ShardControlActor.start(this);
        transport.start(this);
    }

    /** Starts the node-wide sharding infrastructure. Call it once per actor system, before hosting any entity type. */
    public static ShardingNode start(ActorSystem system) {
        ExtendedActorSystem extended = (ExtendedActorSystem) system;
        ShardingNode node = new ShardingNode(
                extended,
                new PekkoClusterAccess(extended),
                StreamTransport.of(system),
                AskRegistry.of(system),
                EntityMemory.of(system),
                HandOffDeadlines.DEFAULT);
        node.gracefulLeave.addShutdownTasks();
        OldestExitsLast.addShutdownTask(system, node.gracefulLeave, node.deadlines.step());
        ExitConvergenceWaiter.addShutdownTask(system);
        return node;
    }

    public EntityRegion startHosting(EntityTypeContext typeContext, ShardingSettings settings) {
        EntityRegion region = new EntityRegion(this, typeContext, settings, true);
        regions.put(typeContext.typeName(), region);
        cluster.startRegion(region, settings);
        members().forEach(this::greet);
        return region;
    }

    /**
     * Starts routing to an entity type that this node never hosts. Its Pekko region starts only when a host appears,
     * because the coordinator needs the hosts' settings; see {@link UnhostedTypesActor}.
     */
    public EntityRegion startCalling(EntityTypeContext typeContext, ShardingSettings settings) {
        if (TypeRoles.hostsType(cluster.selfRoles(), typeContext.typeName())) {
            throw new IllegalArgumentException(
                    typeContext.typeName()
                            + " cannot be call-only, because the cluster roles of this node advertise it as a host; register the type with Node.Builder.calls");
        }
        EntityRegion region = new EntityRegion(this, typeContext, settings, false);
        regions.put(typeContext.typeName(), region);
        return region;
    }

    /**
     * Lets this node coordinate the entity types that only other members host. Call it after all local types have been
     * started.
     */
    public void coordinateUnhostedTypes(ShardingSettings settings) {
        UnhostedTypesActor.start(this, settings);
    }

    /** Returns the placement that this node advertises for an entity type. */
    public TypePlacement placementOf(String typeName) {
        return PlacementRoles.placementOf(cluster.selfRoles(), typeName);
    }

    /**
     * Returns whether a member maps the ids of a type to the same shards as this node. If not, no route opens between
     * them, because a request would start a second instance of its entity.
     */
    boolean sharesShardsWith(NodeId member, String typeName) {
        Set<String> roles = member.equals(self) ? cluster.selfRoles() : rolesOf(member);
        String own = placementOf(typeName).separator();
        String other = PlacementRoles.placementOf(roles, typeName).separator();
        if (!own.equals(other) && !roles.isEmpty() && typesWithOtherKey.add(typeName)) {
            LOG.warn(
                    "This node places [{}] by {}, but [{}] by {}. Requests between them time out until both have the same @PlacementKey",
                    typeName,
                    TypePlacement.describe(own),
                    member.address(),
                    TypePlacement.describe(other));
        }
        return own.equals(other);
    }

    public NodeId self() {
        return self;
    }

    /** Returns whether this node may act for entities at this moment. */
    boolean hasLease() {
        return cluster.hasLease();
    }

    ClusterAccess cluster() {
        return cluster;
    }

    StreamTransport transport() {
        return transport;
    }

    long nanoTime() {
        return platform.nanoTime();
    }

    ExtendedActorSystem system() {
        return system;
    }

    public ShardingStats counters() {
        return counters;
    }

    ActorRef controlActor() {
        return controlActor;
    }

    ShardBalancing balancing() {
        return balancing;
    }

    private void requestLoadReport(String address, String typeName) {
        memberAt(address).ifPresent(host -> controlActorOf(host).tell(new QueryLoad(typeName), controlActor));
    }

    /** Returns false for a type that this node does not host, because only a host has its settings. */
    private boolean couldUseGroupCommit(String typeName) {
        EntityRegion region = regions.get(typeName);
        return region != null
                && region.isHosting()
                && region.typeContext().protocol().isPersistent()
                && region.typeContext().protocol().process() == null
                && !region.typeContext().usesGroupCommit();
    }

    /** Creates and registers the hand-off coordinator of an entity type that this node starts to host or coordinate. */
    HandOffCoordinator createHandOffCoordinator(String typeName) {
        HandOffCoordinator created = new HandOffCoordinator(
                typeName,
                deadlines,
                NodeThreads.of(system),
                transport.executor(),
                (address, request) -> memberAt(address)
                        .ifPresent(owner -> controlActorOf(owner).tell(request, controlActor)));
        handOffs.put(typeName, created);
        return created;
    }

    /** Returns empty if this node neither hosts nor coordinates the entity type. */
    Optional<HandOffCoordinator> handOffCoordinator(String typeName) {
        return Optional.ofNullable(handOffs.get(typeName));
    }

    /** Returns all members in this node's view of the cluster, whatever their status. */
    Collection<NodeId> members() {
        return currentMembers().ids();
    }

    private MemberIndex currentMembers() {
        MemberIndex known = memberIndex;
        MemberIndex current = known.updatedTo(cluster.state());
        if (current != known) {
            memberIndex = current;
        }
        return current;
    }

    /** Returns the member at a {@code host:port} address, if there is one. */
    public Optional<NodeId> memberAt(String address) {
        return currentMembers().findAt(address);
    }

    /** Returns the member on which an actor runs, or empty if its node is no longer a member. */
    Optional<NodeId> memberOf(ActorRef actor) {
        Address address = actor.path().address();
        return address.hasGlobalScope() ? memberAt(ConsistentHashAllocation.hostAndPort(address)) : Optional.of(self);
    }

    /**
     * Returns the actor that routes locate requests to the shard owners, normally Pekko's local region. That region
     * stops when its type has been handed off, so the node then uses a random other host. A call-only node
     * always does, because its own region would buffer the requests while there is no host, and delay the shutdown.
     */
    Optional<ActorRef> locatorFor(EntityRegion region) {
        String typeName = region.typeContext().typeName();
        LeaveView leave = gracefulLeave.view();
        if (region.isHosting() && leave.keeps(typeName)) {
            return Optional.of(region.pekkoRegion());
        }
        List<NodeId> hosts = leave.successors(typeName, otherAvailableHosts(typeName));
        return hosts.isEmpty()
                ? Optional.empty()
                : Optional.of(controlActorOf(hosts.get(platform.random().nextInt(hosts.size()))));
    }

    /** Returns the other members that host an entity type and are up and reachable. */
    List<NodeId> otherAvailableHosts(String typeName) {
        CurrentClusterState state = cluster.state();
        Set<Member> unreachable = state.getUnreachable();
        List<NodeId> hosts = new ArrayList<>();
        for (Member member : state.getMembers()) {
            if (member.status().equals(MemberStatus.up())
                    && !idOf(member.uniqueAddress()).equals(self)
                    && !unreachable.contains(member)
                    && TypeRoles.hostsType(member.getRoles(), typeName)) {
                hosts.add(idOf(member.uniqueAddress()));
            }
        }
        return hosts;
    }

    /** Returns those of the addresses that do not belong to a member that only calls or coordinates the type. */
    Set<Address> retainHosts(Set<Address> addresses, String typeName) {
        Set<Address> hosts = new HashSet<>(addresses);
        for (Member member : cluster.state().getMembers()) {
            if (!TypeRoles.hostsType(member.getRoles(), typeName)) {
                hosts.remove(member.address());
            }
        }
        return hosts;
    }

    /** Starts a shard on the node it is allocated to, by sending a locate request whose reply is ignored. */
    void startShard(EntityRegion region, int shard) {
        LocateShard start = new LocateShard(region.typeContext().typeName(), shard, START_ONLY, self);
        locatorFor(region).ifPresent(locator -> locator.tell(start, ActorRef.noSender()));
    }

    /** Passes a locate request from a leaving or call-only member to Pekko's local region. */
    void forwardLocateRequest(LocateShard request) {
        EntityRegion region = regions.get(request.type());
        if (region != null
                && region.isHosting()
                && !gracefulLeave.view().closed().contains(request.type())) {
            region.pekkoRegion().tell(request, ActorRef.noSender());
        }
    }

    /** Returns the {@link ShardControlActor} of a node. */
    ActorRef controlActorOf(NodeId node) {
        return node.equals(self) ? controlActor : transport.endpoint().actorOn(node, ShardControlActor.NAME);
    }

    /** Returns the region of an entity type, or null if this node neither hosts nor calls the type. */
    @Override
    public @Nullable EntityRegion gateway(String typeName) {
        return regions.get(typeName);
    }

    /** Returns whether any member hosts an entity type. */
    @Override
    public boolean isHostedByAnyMember(String typeName) {
        EntityRegion region = regions.get(typeName);
        if (region != null && region.isHosting()) {
            return true;
        }
        for (Member member : cluster.state().getMembers()) {
            if (TypeRoles.parse(member.getRoles()).containsKey(typeName)) {
                return true;
            }
        }
        return false;
    }

    /** Returns the router of a shard, or empty if the entity type or shard number is unknown on this node. */
    Optional<ShardRouter> router(String typeName, int shard) {
        EntityRegion region = regions.get(typeName);
        return region == null || shard < 0 || shard >= region.routers().size()
                ? Optional.empty()
                : Optional.of(region.routers().get(shard));
    }

    /** Returns an ownership epoch number that is unique on this node. */
    long nextEpoch() {
        return lastEpoch.incrementAndGet();
    }

    HandOffDeadlines deadlines() {
        return deadlines;
    }

    AskRegistry asks() {
        return asks;
    }

    OutboundStreams streamsTo(NodeId other) {
        return transport.streamsTo(other);
    }

    @Override
    public Admission onRequest(NodeId from, int shard, long epoch, RequestDelivery delivery) {
        return router(delivery.entityType(), shard)
                .map(router -> router.deliverFromRemote(from, delivery, epoch))
                .orElse(Admission.ACCEPTED);
    }

    @Override
    public Admission admit(RequestDelivery delivery) {
        EntityRegion region = regions.get(delivery.entityType());
        return region == null
                ? Admission.ACCEPTED
                : region.router(delivery.entityId()).admit(delivery);
    }

    @Override
    public void onFlushMarker(NodeId from, int stream, StreamItem.FlushMarker flushMarker) {
        router(flushMarker.entityType(), flushMarker.shard())
                .ifPresent(router -> router.onFlushMarker(from, stream, flushMarker));
    }

    @Override
    public void onHandedBack(NodeId from, StreamItem.HandedBack request) {
        router(request.delivery().entityType(), request.shard()).ifPresent(router -> {
            RequestDelivery delivery = request.isTell()
                    ? request.delivery().withReplyTo(router.region().tellReplyTo())
                    : asks.takeBack(request.correlationId());
            if (delivery == null && asks.idempotentCalls().isAwaited(request.delivery())) {
                delivery = request.delivery().withReplyTo(EndedAttempt.INSTANCE);
            }
            if (delivery != null) {
                router.takeBack(from, request.epoch(), delivery);
            }
        });
    }

    @Override
    public void onHandBackMarker(NodeId from, int stream, StreamItem.HandBackMarker marker) {
        if (marker.isEcho()) {
            senderHandOff.onMarkerEchoed(marker.epoch());
            router(marker.entityType(), marker.shard())
                    .ifPresent(router -> router.onHandBackConfirmed(from, stream, marker.epoch()));
        } else {
            streamsTo(from)
                    .send(
                            stream,
                            new StreamItem.HandBackMarker(marker.entityType(), marker.shard(), marker.epoch(), true));
        }
    }

    @Override
    public void onAwaitSender(NodeId from, StreamItem.AwaitSender item) {
        senderHandOff.onAwaitSender(from, item);
    }

    @Override
    public void onLeaving(NodeId node, LeaveStatus status) {
        gracefulLeave.onStatus(node, status);
    }

    @Override
    public boolean hasLeftGracefully(NodeId node) {
        return gracefulLeave.view().hasClosed(node);
    }

    @Override
    public void onReply(long correlationId, EncodedReply answer) {
        asks.onRemoteReply(correlationId, answer);
    }

    @Override
    public int maxMessageBytesOf(NodeId node) {
        return MessageRoles.maxMessageBytes(rolesOf(node));
    }

    /**
     * Returns whether an entity type is permanently retired: it is listed in {@code muster.retired-types}, no member
     * hosts it, and no rollback can bring it back.
     */
    @Override
    public boolean isRetired(String typeName) {
        return retiredTypes.contains(typeName)
                && !keepsRollback
                && allMembersMatch(roles -> !TypeRoles.hostsType(roles, typeName));
    }

    private boolean allMembersMatch(Predicate<Set<String>> rolePredicate) {
        for (Member member : cluster.state().getMembers()) {
            if (!rolePredicate.test(member.getRoles())) {
                return false;
            }
        }
        return true;
    }

    /** A member that advertises no types may not run Muster's sharding at all, unless it has shown that it does. */
    boolean mayHost(NodeId member, String typeName) {
        Set<String> roles = rolesOf(member);
        return TypeRoles.hostsType(roles, typeName)
                && (!TypeRoles.parse(roles).isEmpty() || shardingMembers.contains(member));
    }

    /** Finds out whether a member that advertises no types runs Muster's sharding, and shows it that this node does. */
    void greet(NodeId member) {
        if (!member.equals(self) && TypeRoles.parse(rolesOf(member)).isEmpty()) {
            regions.keySet().forEach(typeName -> controlActorOf(member).tell(new QueryLoad(typeName), controlActor));
        }
    }

    void onShardingMember(NodeId member) {
        shardingMembers.add(member);
    }

    private Set<String> rolesOf(NodeId node) {
        return currentMembers().rolesOf(node);
    }

    @Override
    public boolean hasLostLease() {
        return firstLease.isDone() && !hasLease() && regions.values().stream().anyMatch(EntityRegion::isHosting);
    }

    @Override
    public void onUnsentRequest(NodeId node, StreamItem.Request request) {
        router(request.delivery().entityType(), request.shard())
                .ifPresent(router -> router.onUnsentRequest(node, request.epoch(), request.delivery()));
    }

    @Override
    public void onNodeRemoved(NodeId node) {
        asks.onNodeRemoved(node);
    }

    boolean hasApplicationEntities() {
        return regions.values().stream()
                .map(EntityRegion::entities)
                .anyMatch(entities -> !entities.isBuiltIn() && entities.activeCount() > 0);
    }

    EntityMemory memory() {
        return memory;
    }

    ControlRepeats repeats() {
        return repeats;
    }

    /** Repeats every request that a member has not answered, because messages to or from it were lost. */
    void onMessagesLost(NodeId peer) {
        transport.onMessagesLost(peer);
        handOffs.values().forEach(coordinator -> coordinator.onMessagesLost(peer));
        for (EntityRegion region : regions.values()) {
            for (ShardRouter router : region.routers()) {
                router.onLoss(peer::equals);
                router.repeatDrainRequest(peer);
            }
        }
    }

    void tick(long nowNanos) {
        repeats.tick(nowNanos);
        regions.values().forEach(region -> region.tick(nowNanos));
        observers.tick(nowNanos);
        memory.tick(nowNanos);
    }

    /**
     * Closes the routes to a removed member, and then, once no sender can still be using them, its streams. The result
     * completes when the routers hold the requests that had not been sent.
     */
    CompletableFuture<Void> onMemberRemoved(NodeId node) {
        List<CompletableFuture<Void>> gracePeriods = new ArrayList<>();
        for (EntityRegion region : regions.values()) {
            for (ShardRouter router : region.routers()) {
                router.onMemberRemoved(node);
                CompletableFuture<Void> elapsed = new CompletableFuture<>();
                router.afterGracePeriod(() -> elapsed.complete(null));
                gracePeriods.add(elapsed);
            }
        }
        handOffs.values().forEach(coordinator -> coordinator.onMemberRemoved(node));
        senderHandOff.onMemberRemoved(node);
        shardingMembers.remove(node);
        return CompletableFuture.allOf(gracePeriods.toArray(CompletableFuture[]::new))
                .thenComposeAsync(elapsed -> transport.onNodeRemoved(node), transport.executor())
                .thenRun(() -> gracefulLeave.onMemberRemoved(node));
    }

    /** Returns whether a message to a type would only be buffered, and delay this node's shutdown. */
    public boolean isLeavingLast(String typeName) {
        return gracefulLeave().isLeavingLast(typeName);
    }

    SenderHandOff senderHandOff() {
        return senderHandOff;
    }

    RunningShards runningShards() {
        return runningShards;
    }

    GracefulLeave gracefulLeave() {
        return gracefulLeave;
    }

    Collection<EntityRegion> regions() {
        return regions.values();
    }

    static NodeId idOf(UniqueAddress node) {
        return new NodeId(
                node.address().getHost().orElseThrow(), node.address().getPort().orElseThrow(), node.longUid());
    }
}
