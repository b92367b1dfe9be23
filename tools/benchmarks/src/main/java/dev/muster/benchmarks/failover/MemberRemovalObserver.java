package dev.muster.benchmarks.failover;

import dev.muster.benchmarks.process.NamedValues;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.apache.pekko.actor.ActorRef;
import org.apache.pekko.actor.ActorSystem;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.Props;
import org.apache.pekko.actor.typed.javadsl.Adapter;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.apache.pekko.cluster.Cluster;
import org.apache.pekko.cluster.ClusterEvent;
import org.apache.pekko.cluster.ClusterEvent.ClusterDomainEvent;
import org.apache.pekko.cluster.Member;

/** Records when this node sees one particular member become unreachable, downed and removed. Thread safe. */
final class MemberRemovalObserver {
    private static final long TIMEOUT_SECONDS = 120;

    private volatile MemberTimestamps timestamps = new MemberTimestamps("nobody");

    /** The times, from {@code System.nanoTime()}, of the events for the member at one address. */
    private record MemberTimestamps(
            String address,
            CompletableFuture<Long> detected,
            CompletableFuture<Long> downed,
            CompletableFuture<Long> removed) {
        MemberTimestamps(String address) {
            this(address, new CompletableFuture<>(), new CompletableFuture<>(), new CompletableFuture<>());
        }
    }

    private MemberRemovalObserver() {}

    /** Creates an observer that is subscribed to the cluster events of {@code system}. */
    static MemberRemovalObserver subscribe(ActorSystem system) {
        MemberRemovalObserver removalObserver = new MemberRemovalObserver();
        Behavior<ClusterDomainEvent> behavior = Behaviors.receiveMessage(event -> {
            removalObserver.onClusterEvent(event);
            return Behaviors.same();
        });
        ActorRef subscriber =
                Adapter.toClassic(Adapter.toTyped(system).systemActorOf(behavior, "node-exit", Props.empty()));
        Cluster.get(system)
                .subscribe(
                        subscriber,
                        ClusterEvent.initialStateAsEvents(),
                        ClusterEvent.UnreachableMember.class,
                        ClusterEvent.MemberDowned.class,
                        ClusterEvent.MemberRemoved.class);
        return removalObserver;
    }

    /** Starts observing the member at {@code address} and discards earlier timestamps. */
    void observeMember(String address) {
        timestamps = new MemberTimestamps(address);
    }

    /**
     * Waits until the member is removed and returns the time of each phase. A phase that was not observed gets the
     * removal time.
     */
    NamedValues awaitRemoval() throws Exception {
        MemberTimestamps current = timestamps;
        long removed = current.removed().get(TIMEOUT_SECONDS, TimeUnit.SECONDS);
        return NamedValues.empty()
                .with("seen", current.detected().getNow(removed))
                .with("downed", current.downed().getNow(removed))
                .with("removed", removed);
    }

    private void onClusterEvent(ClusterDomainEvent event) {
        long nowNanos = System.nanoTime();
        if (event instanceof ClusterEvent.UnreachableMember unreachable && isObserved(unreachable.member())) {
            timestamps.detected().complete(nowNanos);
        } else if (event instanceof ClusterEvent.MemberDowned downed && isObserved(downed.member())) {
            timestamps.detected().complete(nowNanos);
            timestamps.downed().complete(nowNanos);
        } else if (event instanceof ClusterEvent.MemberRemoved removed && isObserved(removed.member())) {
            timestamps.removed().complete(nowNanos);
        }
    }

    private boolean isObserved(Member member) {
        return member.address().hostPort().endsWith("@" + timestamps.address());
    }
}
