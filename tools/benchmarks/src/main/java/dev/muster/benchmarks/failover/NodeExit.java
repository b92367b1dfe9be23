package dev.muster.benchmarks.failover;

import dev.muster.benchmarks.process.Words;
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

/** When this node learned what became of one member. Thread safe. */
final class NodeExit {
    private static final long LIMIT_SECONDS = 120;

    private volatile Entry entry = new Entry("nobody");

    /** What was learned of the member at an address, and when. */
    private record Entry(
            String address,
            CompletableFuture<Long> seen,
            CompletableFuture<Long> downed,
            CompletableFuture<Long> removed) {
        Entry(String address) {
            this(address, new CompletableFuture<>(), new CompletableFuture<>(), new CompletableFuture<>());
        }
    }

    private NodeExit() {}

    /** Follows what the cluster of {@code system} tells. */
    static NodeExit of(ActorSystem system) {
        NodeExit nodeExit = new NodeExit();
        Behavior<ClusterDomainEvent> following = Behaviors.receiveMessage(event -> {
            nodeExit.follow(event);
            return Behaviors.same();
        });
        ActorRef follower =
                Adapter.toClassic(Adapter.toTyped(system).systemActorOf(following, "node-exit", Props.empty()));
        Cluster.get(system)
                .subscribe(
                        follower,
                        ClusterEvent.initialStateAsEvents(),
                        ClusterEvent.UnreachableMember.class,
                        ClusterEvent.MemberDowned.class,
                        ClusterEvent.MemberRemoved.class);
        return nodeExit;
    }

    /** From now on it is about the member at {@code address}. */
    void begin(String address) {
        entry = new Entry(address);
    }

    /** Waits until the member is removed, and says when what was learned. */
    Words read() throws Exception {
        Entry read = entry;
        long removed = read.removed().get(LIMIT_SECONDS, TimeUnit.SECONDS);
        return Words.none()
                .with("seen", read.seen().getNow(removed))
                .with("downed", read.downed().getNow(removed))
                .with("removed", removed);
    }

    private void follow(ClusterDomainEvent event) {
        long nowNanos = System.nanoTime();
        if (event instanceof ClusterEvent.UnreachableMember unreachable && isMeant(unreachable.member())) {
            entry.seen().complete(nowNanos);
        } else if (event instanceof ClusterEvent.MemberDowned downed && isMeant(downed.member())) {
            entry.seen().complete(nowNanos);
            entry.downed().complete(nowNanos);
        } else if (event instanceof ClusterEvent.MemberRemoved removed && isMeant(removed.member())) {
            entry.removed().complete(nowNanos);
        }
    }

    private boolean isMeant(Member member) {
        return member.address().hostPort().endsWith("@" + entry.address());
    }
}
