package dev.muster.sharding.routing;

import dev.muster.membership.NodeId;
import dev.muster.sharding.AskTimeout;
import dev.muster.sharding.HotEntity;
import dev.muster.sharding.ShardView;
import dev.muster.sharding.ShardingSettings;
import dev.muster.sharding.UnansweredMessages;
import dev.muster.sharding.codec.TypeProtocol;
import dev.muster.sharding.codec.WireNames;
import dev.muster.sharding.entity.Hosting;
import dev.muster.sharding.entity.LocalEntities;
import dev.muster.sharding.observation.HotKeysFeed;
import dev.muster.sharding.observation.TypeObserver;
import dev.muster.sharding.placement.ConsistentHashAllocation;
import dev.muster.sharding.placement.ShardId;
import dev.muster.sharding.request.AskTarget;
import dev.muster.sharding.request.Delivery;
import dev.muster.sharding.request.PendingAsk;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import java.util.stream.IntStream;
import org.apache.pekko.actor.ActorRef;
import org.apache.pekko.actor.Address;
import org.apache.pekko.cluster.sharding.ShardRegion;
import org.apache.pekko.pattern.Patterns;
import org.jspecify.annotations.Nullable;
import scala.concurrent.duration.FiniteDuration;

/** The shards of one entity type, seen from this node. Thread safe. */
public final class Region implements AskTarget {
    private static final FiniteDuration CLUSTER_ANSWER = FiniteDuration.apply(2, TimeUnit.SECONDS);
    private static final Duration CLUSTER_PATIENCE = Duration.ofSeconds(3);

    private static final int MOST_UNANSWERED = 128;

    private final ShardingNode node;
    private final Hosting hosting;
    private final LocalEntities entities;
    private final EntityExtractor extractor;
    private final List<ShardPath> paths;
    private final Semaphore held;
    private final HotKeysFeed hotKeys;
    private final CompletableFuture<ActorRef> actor = new CompletableFuture<>();
    private final AtomicReference<@Nullable CompletableFuture<Map<String, Home>>> asking = new AtomicReference<>();
    private final ToldRequests told = new ToldRequests(this);
    private volatile boolean isRegistered;

    /**
     * Where Pekko has started a shard.
     *
     * @param isAwake whether its owner actor runs, which takes a message for it
     */
    record Home(Address address, boolean isAwake) {}

    /** Nothing is hosted before {@link #start}. */
    Region(ShardingNode node, Hosting hosting, ShardingSettings settings) {
        this.node = node;
        this.hosting = hosting;
        this.entities = new LocalEntities(
                node.system(), hosting, node.lease(), node.self().address());
        this.extractor = new EntityExtractor(settings.shards());
        this.hotKeys = new HotKeysFeed(settings.shards());
        this.held = new Semaphore(hosting.settings().heldMessages());
        this.paths = IntStream.range(0, settings.shards())
                .mapToObj(shard -> new ShardPath(this, new ShardId(shard)))
                .toList();
    }

    /** Starts hosting the type on this node. Pekko starts only the owner actors of shards; it knows nothing of entities. */
    void start(ShardingSettings settings) {
        actor.complete(PekkoSharding.start(
                node, hosting.typeName(), hosting.settings().remember(), ShardOwnerActor.props(this), settings));
        node.system()
                .systemActorOf(
                        RegistrationActor.props(actor(), () -> isRegistered = true),
                        "muster-registration-" + URLEncoder.encode(hosting.typeName(), StandardCharsets.UTF_8));
        if (hosting.protocol().isStored()) {
            node.system()
                    .systemActorOf(
                            SleepingShardsActor.props(this),
                            "muster-sleeping-shards-" + URLEncoder.encode(hosting.typeName(), StandardCharsets.UTF_8));
        }
    }

    /** Whether this node has ever been able to learn who owns a shard. */
    public boolean isRegistered() {
        return isRegistered;
    }

    ShardingNode node() {
        return node;
    }

    /** Those that live on this node. */
    LocalEntities entities() {
        return entities;
    }

    TypeObserver observer() {
        return entities.observer();
    }

    /** What the type's entities share. */
    public Hosting hosting() {
        return hosting;
    }

    /** Pekko's region on this node: starts shards. */
    ActorRef actor() {
        return actor.join();
    }

    /** The entities that get the most messages here, hottest first. */
    public List<HotEntity> hot() {
        return hotKeys.summary().hottest();
    }

    /** The entities of this node whose stored messages wait for their answers, first the one that has waited longest. */
    public List<UnansweredMessages> unanswered() {
        return paths.stream()
                .flatMap(path -> path.unanswered().stream())
                .sorted(Comparator.comparing(UnansweredMessages::oldest))
                .limit(MOST_UNANSWERED)
                .toList();
    }

    /** The shards by number. */
    public List<ShardView> views() {
        double[] perSecond = hotKeys.shardsPerSecond();
        return paths.stream()
                .map(path -> path.view(perSecond[path.shard().number()]))
                .toList();
    }

    /** How many messages wait here for an owner. */
    public int heldMessages() {
        return hosting.settings().heldMessages() - held.availablePermits();
    }

    /** A message goes to an entity of this node. */
    void delivers(String entityId, ShardId shard) {
        hotKeys.record(entityId, shard.number());
    }

    /** Whom requests that are told come back to. */
    ToldRequests told() {
        return told;
    }

    /** Has a permit for each further message that may wait for an owner. */
    Semaphore held() {
        return held;
    }

    /** Time has passed for the entities of this node. */
    void tick(long nowNanos) {
        entities.tick(nowNanos);
        hotKeys.tick(nowNanos);
    }

    /** Time has passed: asks again for the owners that messages wait for. */
    void askAgain(long nowNanos) {
        if (heldMessages() > 0) {
            paths.forEach(path -> path.tick(nowNanos));
        }
    }

    /** The way to the shard of an entity. */
    ShardPath path(String entityId) {
        return path(extractor.shardOf(entityId));
    }

    /** The way to a shard. */
    ShardPath path(ShardId shard) {
        return paths.get(shard.number());
    }

    List<ShardPath> paths() {
        return paths;
    }

    @Override
    public TypeProtocol protocol() {
        return hosting.protocol();
    }

    @Override
    public void sendAgain(Delivery delivery) {
        path(delivery.entityId()).send(delivery, null);
    }

    @Override
    public AskTimeout timedOut(PendingAsk<?> ask) {
        ShardPath path = path(ask.entityId());
        NodeId owner = path.owner();
        NodeId sentTo = ask.sentTo();
        Duration waited = ask.waited();
        String present = sentTo == null ? path.progressOf(ask.entityId(), owner) : progressAt(sentTo);
        String refusal = ask.refusal();
        return new AskTimeout(new AskTimeout.Circumstances(
                hosting.typeName() + " [" + ask.entityId() + "]",
                WireNames.readable(ask.request()),
                waited.compareTo(ask.timeout()) < 0 ? waited : ask.timeout(),
                path.shard().toString(),
                owner == null ? null : owner.address(),
                refusal == null ? present : "at first " + refusal + (present.isEmpty() ? "" : "; then " + present)));
    }

    private String progressAt(NodeId sentTo) {
        String which = node.members().contains(sentTo) ? "has not answered" : "is not a member any more";
        return "it was sent to " + sentTo.address() + ", which " + which;
    }

    /** Which node hosts the shard of an entity now; none when no node does. */
    public CompletionStage<Optional<String>> ownerOf(String id) {
        NodeId known = path(id).owner();
        if (known != null && node.lease().isValid()) { // else the others may have moved it
            return CompletableFuture.completedFuture(Optional.of(known.address()));
        }
        String shard = extractor.shardOf(id).toString();
        return owners().thenApply(owners -> Optional.ofNullable(owners.get(shard))
                .map(home -> ConsistentHashAllocation.hostAndPort(home.address())));
    }

    /** How many shards this node hosts now. */
    public int localShards() {
        return (int) paths.stream().filter(ShardPath::isHosted).count();
    }

    /** The owner of each shard. Who asks while a query is under way shares its answer, so that a thousand ask once. */
    CompletableFuture<Map<String, Home>> owners() {
        CompletableFuture<Map<String, Home>> mine = new CompletableFuture<>();
        CompletableFuture<Map<String, Home>> present = asking.compareAndExchange(null, mine);
        if (present != null) {
            return present.copy();
        }
        Patterns.ask(actor(), new ShardRegion.GetClusterShardingStats(CLUSTER_ANSWER), CLUSTER_PATIENCE)
                .thenApply(stats -> byShard((ShardRegion.ClusterShardingStats) stats))
                .whenComplete((owners, failure) -> {
                    asking.set(null);
                    if (failure == null) {
                        mine.complete(owners);
                    } else {
                        mine.completeExceptionally(failure);
                    }
                });
        return mine.copy();
    }

    /** Pekko says nothing at all when one node does not answer in time, or nobody coordinates yet. */
    private static Map<String, Home> byShard(ShardRegion.ClusterShardingStats stats) {
        if (stats.getRegions().isEmpty()) {
            throw new IllegalStateException("the owners of shards are not known now: a node did not answer in time");
        }
        Map<String, Home> owners = new TreeMap<>();
        stats.getRegions()
                .forEach((address, region) -> region.getStats()
                        .forEach((shard, actors) -> owners.put(shard, new Home(address, !actors.equals(0)))));
        return owners;
    }
}
