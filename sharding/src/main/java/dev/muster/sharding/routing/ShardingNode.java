package dev.muster.sharding.routing;

import com.typesafe.config.Config;
import dev.muster.membership.NodeId;
import dev.muster.membership.NodeLease;
import dev.muster.sharding.ShardingSettings;
import dev.muster.sharding.codec.Protocols;
import dev.muster.sharding.codec.ShardingTallies;
import dev.muster.sharding.entity.Abilities;
import dev.muster.sharding.entity.Hosting;
import dev.muster.sharding.observation.Observers;
import dev.muster.sharding.placement.ConsistentHashAllocation;
import dev.muster.sharding.placement.TypeRoles;
import dev.muster.sharding.release.MessageRoles;
import dev.muster.sharding.release.ReleaseRoles;
import dev.muster.sharding.request.Answer;
import dev.muster.sharding.request.Asks;
import dev.muster.sharding.request.Delivery;
import dev.muster.sharding.request.DeliveryKey;
import dev.muster.sharding.request.RequestKey;
import dev.muster.sharding.routing.ControlMessage.LocateShard;
import dev.muster.sharding.transport.Incoming;
import dev.muster.sharding.transport.Item;
import dev.muster.sharding.transport.Network;
import dev.muster.sharding.transport.OutboundStreams;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Predicate;
import org.apache.pekko.actor.ActorRef;
import org.apache.pekko.actor.ActorSystem;
import org.apache.pekko.actor.Address;
import org.apache.pekko.actor.CoordinatedShutdown;
import org.apache.pekko.actor.ExtendedActorSystem;
import org.apache.pekko.actor.typed.javadsl.Adapter;
import org.apache.pekko.cluster.Cluster;
import org.apache.pekko.cluster.Member;
import org.apache.pekko.cluster.MemberStatus;
import org.apache.pekko.cluster.UniqueAddress;
import org.jspecify.annotations.Nullable;

/** What all entity types of one node share: who the node is, its streams to other nodes, and their {@link ControlActor}. Thread safe. */
public final class ShardingNode implements Incoming, Abilities {
    /** How long a sender waits at most before it asks once more who owns a shard. */
    static final Duration RETRY = Duration.ofSeconds(1);
    /** How long an owner waits for a shard to come to rest, before it gives the hand-off up. */
    static final Duration HAND_OFF_PATIENCE = Duration.ofSeconds(5);

    /** How long a shard at rest waits for Pekko to begin: many shards move one after the other when a node leaves. */
    static final Duration STOP_PATIENCE = Duration.ofSeconds(20);

    private static final String KEEP_ROLLBACK = "muster.keep-rollback";
    private static final String RETIRED_TYPES = "muster.retired-types";

    private final ExtendedActorSystem system;
    private final Cluster cluster;
    private final NodeId self;
    private final NodeLease lease;
    private final ShardingTallies tallies;
    private final Network network;
    private final Asks asks;
    private final Map<String, Region> regions = new ConcurrentHashMap<>();
    private final Map<String, HandOffs> handOffs = new ConcurrentHashMap<>();
    /** Entity types whose events a former owner may still write. */
    private final Set<String> unfenced;

    private final boolean keepsRollback;
    private final Set<String> retiredTypes;
    private final Observers observers;
    private final AtomicLong numbers = new AtomicLong();
    private final ActorRef controlActor;
    private final Leaving leaving = new Leaving(this);

    private ShardingNode(ExtendedActorSystem system) {
        this.system = system;
        this.cluster = Cluster.get(system);
        Config config = system.settings().config();
        this.unfenced = unfenced(config);
        this.keepsRollback = config.hasPath(KEEP_ROLLBACK) && config.getBoolean(KEEP_ROLLBACK);
        this.retiredTypes = config.hasPath(RETIRED_TYPES) ? Set.copyOf(config.getStringList(RETIRED_TYPES)) : Set.of();
        this.observers = Observers.of(system);
        this.self = idOf(cluster.selfUniqueAddress());
        this.lease = NodeLease.of(Adapter.toTyped(system));
        this.tallies = ShardingTallies.of(system);
        this.network = Network.of(system);
        this.asks = Asks.of(system);
        this.controlActor = ControlActor.start(system, this);
        network.start(this);
    }

    /** Starts what the node needs before its first entity type; once per actor system. */
    public static ShardingNode start(ActorSystem system) {
        ShardingNode node = new ShardingNode((ExtendedActorSystem) system);
        node.leaving.followShutdown();
        ExitSeen.awaitOnExit(system);
        return node;
    }

    /** Starts hosting an entity type on this node. */
    public Region host(Hosting hosting, ShardingSettings settings) {
        Protocols.of(system).add(hosting.protocol());
        Region region = new Region(this, hosting, settings);
        regions.put(hosting.typeName(), region);
        region.start(settings);
        return region;
    }

    /** Once all types of this node are hosted: lets it coordinate those that only other members host. */
    public void coordinateOthers(ShardingSettings settings) {
        OtherTypesActor.start(this, settings);
    }

    /** This node. */
    public NodeId self() {
        return self;
    }

    /** Whether this node may act for entities. */
    NodeLease lease() {
        return lease;
    }

    ExtendedActorSystem system() {
        return system;
    }

    /** What this node has counted. */
    public ShardingTallies tallies() {
        return tallies;
    }

    ActorRef controlActor() {
        return controlActor;
    }

    /** The coordinator's side of hand-offs, for an entity type that this node begins to host or to coordinate. */
    HandOffs newHandOffs(String typeName) {
        HandOffs created = new HandOffs(
                typeName,
                network.executor(),
                (address, request) ->
                        memberAt(address).ifPresent(owner -> control(owner).tell(request, controlActor)));
        handOffs.put(typeName, created);
        return created;
    }

    /** The coordinator's side of hand-offs of an entity type; none when this node has never heard of the type. */
    Optional<HandOffs> handOffs(String typeName) {
        return Optional.ofNullable(handOffs.get(typeName));
    }

    /** Everyone in this node's view of the cluster, whatever their status. */
    Collection<NodeId> members() {
        List<NodeId> members = new ArrayList<>();
        cluster.state().getMembers().forEach(member -> members.add(idOf(member.uniqueAddress())));
        return members;
    }

    /** The member at an address; none when there is none. */
    public Optional<NodeId> memberAt(String address) {
        return members().stream()
                .filter(member -> member.address().equals(address))
                .findFirst();
    }

    /** The member on which an actor lives; none when its node is no member any more. */
    Optional<NodeId> memberOf(ActorRef actor) {
        Address address = actor.path().address();
        return address.hasGlobalScope() ? memberAt(ConsistentHashAllocation.hostAndPort(address)) : Optional.of(self);
    }

    /**
     * Who takes questions to the owners of a type's shards: Pekko's region on this node. It ends before the node does, so a node that leaves
     * asks through any other member that hosts the type.
     */
    ActorRef locatorFor(Region region) {
        List<Member> others = new ArrayList<>();
        if (leaving.hasBegun()) {
            cluster.state().getMembers().forEach(member -> {
                if (member.status().equals(MemberStatus.up())
                        && !member.equals(cluster.selfMember())
                        && TypeRoles.isHost(member.getRoles(), region.hosting().typeName())) {
                    others.add(member);
                }
            });
        }
        return others.isEmpty()
                ? region.actor()
                : control(idOf(others.get(ThreadLocalRandom.current().nextInt(others.size()))
                        .uniqueAddress()));
    }

    /**
     * Has a shard started on the node where it belongs, by asking for its owner; the answer is for nobody. A node that stops leaves that to others: its
     * region would wait for the answer.
     */
    void wake(Region region, int shard) {
        ActorRef locator = locatorFor(region);
        if (!locator.equals(region.actor())
                || CoordinatedShutdown.get(system).getShutdownReason().isEmpty()) {
            locator.tell(new LocateShard(region.hosting().typeName(), shard, 0, self), ActorRef.noSender());
        }
    }

    /** A member that leaves asks who owns a shard. */
    void locate(LocateShard question) {
        Region region = regions.get(question.type());
        if (region != null) {
            region.actor().tell(question, ActorRef.noSender());
        }
    }

    /** The actor that takes what we say about shards to whom it concerns on a node. */
    ActorRef control(NodeId node) {
        return node.equals(self)
                ? controlActor
                : system.provider()
                        .resolveActorRef(
                                "pekko://" + system.name() + "@" + node.address() + "/system/" + ControlActor.NAME);
    }

    /** The entities of a type; null when this node has no such type. */
    @Nullable
    Region region(String typeName) {
        return regions.get(typeName);
    }

    /** Returns whether any member hosts an entity type. */
    boolean isHostedByAnyMember(String typeName) {
        if (regions.containsKey(typeName)) {
            return true;
        }
        for (Member member : cluster.state().getMembers()) {
            if (TypeRoles.read(member.getRoles()).containsKey(typeName)) {
                return true;
            }
        }
        return false;
    }

    /** A shard as this node sees it; none when it has no such type or shard. */
    Optional<ShardPath> path(String typeName, int shard) {
        Region region = regions.get(typeName);
        return region == null || shard < 0 || shard >= region.paths().size()
                ? Optional.empty()
                : Optional.of(region.paths().get(shard));
    }

    /** A number for an ownership epoch; no other on this node has the same. */
    long nextNumber() {
        return numbers.incrementAndGet();
    }

    Asks asks() {
        return asks;
    }

    OutboundStreams streamsTo(NodeId other) {
        return network.streamsTo(other);
    }

    @Override
    public void request(NodeId from, int shard, long epoch, Delivery delivery) {
        path(delivery.entityType(), shard).ifPresent(path -> path.arrived(delivery, epoch));
    }

    @Override
    public void flushed(NodeId from, int stream, Item.Flushed flushed) {
        path(flushed.entityType(), flushed.shard()).ifPresent(path -> path.flushed(from, stream, flushed));
    }

    @Override
    public void returned(Delivery delivery, String text) {
        Region region = regions.get(delivery.entityType());
        if (region != null) {
            region.told().notYet(delivery, text);
        }
    }

    @Override
    public void answered(long ask, Answer answer) {
        asks.answered(ask, answer);
    }

    @Override
    public int largestTo(NodeId node) {
        return MessageRoles.largest(rolesOf(node));
    }

    /** Members say their protocol since they know it. Where this node says none, as a plain Pekko application does not, all are alike. */
    @Override
    public boolean knowsNotYet(NodeId node) {
        return !ReleaseRoles.areOfFirstRelease(rolesOf(node))
                || ReleaseRoles.protocolHash(cluster.selfMember().getRoles()).isEmpty();
    }

    @Override
    public boolean includeAnswers() {
        return areAll(this::knowsKeys);
    }

    @Override
    public boolean includeMessages() {
        return areAll(this::knowsStoredMessages);
    }

    /** A former release could not read them, so there are none as long as it may come back. */
    @Override
    public boolean includeTraces() {
        return !keepsRollback && areAll(roles -> hasLikeSelf(roles, MessageRoles.STORED_TRACES));
    }

    @Override
    public boolean includeFence(String typeName) {
        return !unfenced.contains(typeName) && !unfenced.contains("*");
    }

    /** Whether the application has given up a type for good: it is listed as retired, no member hosts it, and no rollback will bring it back. */
    boolean isRetired(String typeName) {
        return retiredTypes.contains(typeName) && !keepsRollback && areAll(roles -> !TypeRoles.isHost(roles, typeName));
    }

    private static Set<String> unfenced(Config config) {
        String store = "muster.persistence.cassandra";
        return config.getString("pekko.persistence.journal.plugin").startsWith(store)
                ? Set.copyOf(config.getStringList(store + ".stale-writes-found-at-recovery"))
                : Set.of();
    }

    private boolean areAll(Predicate<Set<String>> ability) {
        for (Member member : cluster.state().getMembers()) {
            if (!ability.test(member.getRoles())) {
                return false;
            }
        }
        return true;
    }

    @Override
    public boolean knows(NodeId node, DeliveryKey key) {
        Set<String> roles = rolesOf(node);
        return key instanceof RequestKey ? knowsKeys(roles) : knowsStoredMessages(roles);
    }

    private boolean knowsStoredMessages(Set<String> roles) {
        return hasLikeSelf(roles, MessageRoles.STORED_MESSAGES);
    }

    /** Where this node does not have the role, as a plain Pekko application does not, all are alike. */
    private boolean hasLikeSelf(Set<String> roles, String role) {
        return roles.contains(role) || !cluster.selfMember().getRoles().contains(role);
    }

    /** Keys came with messages in pieces, of which members tell. Where this node tells nothing, as a plain Pekko application does not, all are alike. */
    private boolean knowsKeys(Set<String> roles) {
        return MessageRoles.largest(roles) > 0
                || MessageRoles.largest(cluster.selfMember().getRoles()) == 0;
    }

    private Set<String> rolesOf(NodeId node) {
        for (Member member : cluster.state().getMembers()) {
            if (idOf(member.uniqueAddress()).equals(node)) {
                return member.getRoles();
            }
        }
        return Set.of();
    }

    @Override
    public void lost(NodeId node) {
        asks.lost(node);
    }

    void askAgain(long nowNanos) {
        regions.values().forEach(region -> region.askAgain(nowNanos));
    }

    void tick(long nowNanos) {
        regions.values().forEach(region -> region.tick(nowNanos));
        observers.tick(nowNanos);
    }

    void gone(NodeId node) {
        regions.values().forEach(region -> region.paths().forEach(path -> path.gone(node)));
        handOffs.values().forEach(known -> known.gone(node));
        network.closed(node);
    }

    Leaving leaving() {
        return leaving;
    }

    Collection<Region> regions() {
        return regions.values();
    }

    static NodeId idOf(UniqueAddress node) {
        return new NodeId(
                node.address().getHost().orElseThrow(), node.address().getPort().orElseThrow(), node.longUid());
    }
}
