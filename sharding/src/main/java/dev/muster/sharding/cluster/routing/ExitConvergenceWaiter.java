package dev.muster.sharding.cluster.routing;

import java.time.Duration;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.stream.StreamSupport;
import org.apache.pekko.Done;
import org.apache.pekko.actor.ActorSystem;
import org.apache.pekko.actor.Address;
import org.apache.pekko.actor.CoordinatedShutdown;
import org.apache.pekko.cluster.Cluster;
import org.apache.pekko.cluster.ClusterEvent.CurrentClusterState;
import org.apache.pekko.cluster.MemberStatus;

/**
 * Delays the shutdown of a leaving node until the other members have seen its Exiting status.
 *
 * <p>In a small cluster, Pekko's coordinator writes shard allocations to every member that it does not see as exiting.
 * A member that has already stopped never acknowledges the write, and no shard can be allocated until the write times
 * out.
 */
final class ExitConvergenceWaiter {
    private static final Duration MAX_WAIT = Duration.ofSeconds(2);
    private static final Duration POLL_INTERVAL = Duration.ofMillis(20);
    /** Extra time to acknowledge writes that were sent before their sender saw the Exiting status. */
    private static final Duration IN_FLIGHT_WRITE_DELAY = Duration.ofMillis(50);

    private final ActorSystem system;
    private final Cluster cluster;
    private final long deadlineNanos = System.nanoTime() + MAX_WAIT.toNanos();
    private final CompletableFuture<Done> seen = new CompletableFuture<>();

    private ExitConvergenceWaiter(ActorSystem system) {
        this.system = system;
        this.cluster = Cluster.get(system);
    }

    /** Adds the wait, which is bounded by {@link #MAX_WAIT}, to the coordinated shutdown of {@code system}. */
    static void addShutdownTask(ActorSystem system) {
        CoordinatedShutdown.get(system)
                .addTask(
                        CoordinatedShutdown.PhaseClusterExiting(),
                        "muster-exit-seen",
                        () -> new ExitConvergenceWaiter(system).startPolling());
    }

    private CompletionStage<Done> startPolling() {
        poll();
        return seen;
    }

    private void poll() {
        boolean isTimedOut = System.nanoTime() - deadlineNanos >= 0;
        if (isTimedOut
                || cluster.isTerminated()
                || cluster.selfMember().status().equals(MemberStatus.down())) {
            seen.complete(Done.done());
        } else if (isExitSeenByAll(cluster.state())) {
            schedule(IN_FLIGHT_WRITE_DELAY, () -> seen.complete(Done.done()));
        } else {
            schedule(POLL_INTERVAL, this::poll);
        }
    }

    private boolean isExitSeenByAll(CurrentClusterState state) {
        Set<Address> seenBy = state.getSeenBy();
        return cluster.selfMember().status().equals(MemberStatus.exiting())
                && StreamSupport.stream(state.getMembers().spliterator(), false)
                        .filter(member -> member.status().equals(MemberStatus.up()))
                        .filter(member -> !state.getUnreachable().contains(member))
                        .allMatch(member -> seenBy.contains(member.address()));
    }

    private void schedule(Duration delay, Runnable action) {
        system.scheduler().scheduleOnce(delay, action, system.dispatcher());
    }
}
