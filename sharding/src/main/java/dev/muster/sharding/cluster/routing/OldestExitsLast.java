package dev.muster.sharding.cluster.routing;

import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.stream.StreamSupport;
import org.apache.pekko.Done;
import org.apache.pekko.actor.ActorSystem;
import org.apache.pekko.actor.CoordinatedShutdown;
import org.apache.pekko.cluster.Cluster;
import org.apache.pekko.cluster.Member;
import org.apache.pekko.cluster.MemberStatus;

/**
 * Lets the oldest member exit after the others that leave with it. Pekko would otherwise offer the singletons to a member
 * that is exiting too, and wait ten seconds for its answer.
 */
final class OldestExitsLast {
    private static final Duration POLL_INTERVAL = Duration.ofMillis(20);
    private static final Set<MemberStatus> ACTIVE = Set.of(MemberStatus.up(), MemberStatus.leaving());

    private final ActorSystem system;
    private final GracefulLeave leave;
    private final long deadlineNanos;
    private final CompletableFuture<Done> mayExit = new CompletableFuture<>();

    private OldestExitsLast(ActorSystem system, GracefulLeave leave, Duration maxWait) {
        this.system = system;
        this.leave = leave;
        this.deadlineNanos = System.nanoTime() + maxWait.toNanos();
    }

    static void addShutdownTask(ActorSystem system, GracefulLeave leave, Duration maxWait) {
        CoordinatedShutdown.get(system)
                .addTask(CoordinatedShutdown.PhaseClusterShardingShutdownRegion(), "muster-oldest-exits-last", () -> {
                    OldestExitsLast waiter = new OldestExitsLast(system, leave, maxWait);
                    waiter.poll();
                    return waiter.mayExit;
                });
    }

    private void poll() {
        if (System.nanoTime() - deadlineNanos < 0 && isSuccessorLeaving()) {
            system.scheduler().scheduleOnce(POLL_INTERVAL, this::poll, system.dispatcher());
        } else {
            mayExit.complete(Done.done());
        }
    }

    private boolean isSuccessorLeaving() {
        Cluster cluster = Cluster.get(system);
        List<Member> byAge = StreamSupport.stream(cluster.state().getMembers().spliterator(), false)
                .filter(member ->
                        ACTIVE.contains(member.status()) && member.dataCenter().equals(cluster.selfDataCenter()))
                .sorted(Member.ageOrdering())
                .toList();
        return byAge.size() > 1
                && byAge.get(0).uniqueAddress().equals(cluster.selfUniqueAddress())
                && leave.view()
                        .leavers()
                        .containsKey(ShardingNode.idOf(byAge.get(1).uniqueAddress()));
    }
}
