package dev.muster.sharding.cluster.routing;

import dev.muster.membership.NodeLease;
import dev.muster.membership.connection.MessagesLost;
import dev.muster.membership.threads.NodeThreads;
import dev.muster.sharding.ShardingSettings;
import dev.muster.sharding.cluster.transport.StreamTransport;
import java.time.Duration;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.apache.pekko.actor.ActorRef;
import org.apache.pekko.actor.CoordinatedShutdown;
import org.apache.pekko.actor.ExtendedActorSystem;
import org.apache.pekko.actor.typed.javadsl.Adapter;
import org.apache.pekko.cluster.Cluster;
import org.apache.pekko.cluster.ClusterEvent;
import org.apache.pekko.cluster.ClusterEvent.CurrentClusterState;
import org.apache.pekko.cluster.MemberStatus;

/** Connects a real node's routing to Pekko's cluster, sharding and coordinated shutdown. Thread safe. */
final class PekkoClusterAccess implements ClusterAccess {
    private final ExtendedActorSystem system;
    private final Cluster cluster;
    private final NodeLease lease;
    private final NodeThreads threads;

    PekkoClusterAccess(ExtendedActorSystem system) {
        this.system = system;
        this.cluster = Cluster.get(system);
        this.lease = NodeLease.of(Adapter.toTyped(system));
        this.threads = NodeThreads.of(system);
    }

    @Override
    public CurrentClusterState state() {
        return cluster.state();
    }

    @Override
    public Set<String> selfRoles() {
        return cluster.getSelfRoles();
    }

    @Override
    public boolean isMember() {
        MemberStatus status = cluster.selfMember().status();
        return !cluster.isTerminated()
                && !status.equals(MemberStatus.down())
                && !status.equals(MemberStatus.removed())
                && CoordinatedShutdown.get(system)
                        .getShutdownReason()
                        .filter(CoordinatedShutdown.clusterDowningReason()::equals)
                        .isEmpty();
    }

    @Override
    public void subscribe(ActorRef subscriber) {
        cluster.subscribe(
                subscriber,
                ClusterEvent.initialStateAsEvents(),
                ClusterEvent.MemberUp.class,
                ClusterEvent.MemberDowned.class,
                ClusterEvent.MemberRemoved.class);
        system.eventStream().subscribe(subscriber, MessagesLost.class);
    }

    @Override
    public void unsubscribe(ActorRef subscriber) {
        cluster.unsubscribe(subscriber);
        system.eventStream().unsubscribe(subscriber);
    }

    @Override
    public boolean hasLease() {
        return lease.isValid();
    }

    @Override
    public CompletionStage<Void> whenLeaseGranted() {
        return lease.granted();
    }

    @Override
    public void startRegion(EntityRegion region, ShardingSettings settings) {
        region.start(settings);
    }

    @Override
    public void awaitEntities(CompletableFuture<?> stopped) {
        stopped.join();
    }

    @Override
    public Duration leaveBudget() {
        return Duration.ofNanos(CoordinatedShutdown.get(system)
                .timeout(GracefulLeave.shutdownPhaseOf(system))
                .toNanos());
    }

    @Override
    public void onTermination(Runnable action) {
        system.registerOnTermination(action);
    }

    @Override
    public void schedule(Duration delay, Runnable task) {
        threads.delayed(delay, StreamTransport.of(system).executor()).execute(task);
    }

    @Override
    public CompletableFuture<Boolean> newTimeout(Duration timeout) {
        return threads.completeOnTimeout(new CompletableFuture<>(), false, timeout);
    }
}
