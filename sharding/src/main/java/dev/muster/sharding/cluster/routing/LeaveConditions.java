package dev.muster.sharding.cluster.routing;

import dev.muster.entities.foundation.request.ReplyTo;
import dev.muster.entities.foundation.request.RequestDelivery;
import dev.muster.entities.shard.ShardHost;
import dev.muster.membership.NodeId;
import dev.muster.sharding.cluster.handoff.NodeLeave;
import dev.muster.sharding.cluster.placement.TypeRoles;
import java.util.List;
import java.util.Objects;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Predicate;
import java.util.stream.Stream;
import java.util.stream.StreamSupport;
import org.apache.pekko.cluster.Member;
import org.apache.pekko.cluster.MemberStatus;

/** Reads the conditions for a {@link NodeLeave} from the cluster, the routers and the streams. Thread safe. */
final class LeaveConditions implements NodeLeave.Conditions {
    private static final Set<MemberStatus> ENDED =
            Set.of(MemberStatus.exiting(), MemberStatus.down(), MemberStatus.removed());

    private final ShardingNode node;
    private final ClusterAccess cluster;
    private final AtomicLong takenBackCount = new AtomicLong();

    /** The routers that a thread may have entered before new work was refused. */
    private final AtomicInteger routersWithSenders = new AtomicInteger();

    /** The asks that were handed back during the leave. Their callers are still on this node. */
    private final Queue<ReplyTo> takenBackAsks = new ConcurrentLinkedQueue<>();

    LeaveConditions(ShardingNode node) {
        this.node = node;
        this.cluster = node.cluster();
    }

    void onRequestTakenBack(RequestDelivery delivery) {
        takenBackCount.incrementAndGet();
        if (delivery.expiringAsk() != null) {
            takenBackAsks.add(delivery.replyTo());
        }
    }

    void awaitCurrentSenders() {
        for (EntityRegion region : node.regions()) {
            routersWithSenders.addAndGet(region.routers().size());
            region.routers().forEach(router -> router.afterGracePeriod(routersWithSenders::decrementAndGet));
        }
    }

    @Override
    public NodeId self() {
        return node.self();
    }

    @Override
    public boolean isMember() {
        return cluster.isMember();
    }

    @Override
    public boolean hasLease() {
        return node.hasLease();
    }

    @Override
    public List<NodeId> peers() {
        Set<Member> unreachable = cluster.state().getUnreachable();
        return otherMembers(member -> !unreachable.contains(member));
    }

    /** Returns the other hosts of a type, including those that are unreachable for now. */
    List<NodeId> hosts(String typeName) {
        return otherMembers(member -> TypeRoles.hostsType(member.getRoles(), typeName));
    }

    private List<NodeId> otherMembers(Predicate<Member> condition) {
        return StreamSupport.stream(cluster.state().getMembers().spliterator(), false)
                .filter(member -> !ENDED.contains(member.status()) && condition.test(member))
                .map(member -> ShardingNode.idOf(member.uniqueAddress()))
                .filter(member -> !member.equals(node.self()))
                .toList();
    }

    @Override
    public boolean isHost(NodeId peer) {
        return node.regions().stream()
                .anyMatch(region -> node.mayHost(peer, region.typeContext().typeName()));
    }

    @Override
    public List<String> hostedTypes() {
        return node.regions().stream()
                .filter(EntityRegion::isHosting)
                .map(region -> region.typeContext().typeName())
                .toList();
    }

    @Override
    public List<NodeId> availableHosts(String typeName) {
        return node.otherAvailableHosts(typeName).stream()
                .filter(host -> node.mayHost(host, typeName))
                .toList();
    }

    @Override
    public List<Integer> shardsInUse(String typeName) {
        return Objects.requireNonNull(node.gateway(typeName)).routers().stream()
                .filter(ShardRouter::hasRunningEntities)
                .map(router -> router.shard().number())
                .toList();
    }

    @Override
    public boolean hasShards(String typeName) {
        return node.runningShards().hasAny(typeName);
    }

    @Override
    public boolean hasOpenShards() {
        return node.runningShards().hasOpen();
    }

    @Override
    public long stoppedShardCount() {
        return node.runningShards().stoppedCount();
    }

    @Override
    public long newWorkCount() {
        return node.runningShards().startedCount() + takenBackCount.get();
    }

    @Override
    public long backlog() {
        return regionsThatHold().mapToLong(EntityRegion::heldMessageCount).sum()
                + node.runningShards().all().stream()
                        .mapToLong(ShardHost::backlog)
                        .sum();
    }

    @Override
    public boolean hasUndeliveredWork() {
        return routersWithSenders.get() > 0
                || node.regions().stream()
                        .anyMatch(region -> !region.entities().detachedPipes().isEmpty())
                || holdsAny(RequestDelivery::outlivesSender)
                || node.senderHandOff().isAwaited()
                || otherMembers(member -> true).stream()
                        .anyMatch(member -> node.streamsTo(member).undeliveredWorkCount() > 0);
    }

    @Override
    public boolean hasWaitingTells() {
        return node.regions().stream().anyMatch(region -> region.entities().hasWaitingTells());
    }

    @Override
    public boolean hasTellsAwaitingOutbox() {
        return node.regions().stream().anyMatch(region -> region.entities().hasBlockedTells());
    }

    @Override
    public boolean hasUnfinishedCalls() {
        takenBackAsks.removeIf(ReplyTo::isFinished);
        List<NodeId> peers = peers();
        return holdsAny(RequestDelivery::isFromCaller)
                || (!takenBackAsks.isEmpty() && node.gracefulLeave().view().hasStayingHost(peers))
                || peers.stream().anyMatch(peer -> node.streamsTo(peer).hasUndeliveredReplies());
    }

    private boolean holdsAny(Predicate<RequestDelivery> condition) {
        return regionsThatHold()
                .flatMap(region -> region.routers().stream())
                .anyMatch(router -> router.holdsAny(condition));
    }

    private Stream<EntityRegion> regionsThatHold() {
        return node.regions().stream()
                .filter(region ->
                        region.heldMessageCount() > 0 && node.gracefulLeave().canDeliverTo(region));
    }
}
