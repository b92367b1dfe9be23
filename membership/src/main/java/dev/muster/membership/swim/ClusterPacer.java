package dev.muster.membership.swim;

import dev.muster.membership.wire.Handshakes;
import java.time.Duration;
import java.util.HashSet;
import java.util.Set;
import org.apache.pekko.actor.AbstractActorWithTimers;
import org.apache.pekko.actor.ActorRef;
import org.apache.pekko.actor.ActorSelection;
import org.apache.pekko.actor.Address;
import org.apache.pekko.actor.DeadLetterSuppression;
import org.apache.pekko.actor.Props;
import org.apache.pekko.cluster.Cluster;
import org.apache.pekko.cluster.ClusterEvent;
import org.apache.pekko.cluster.ClusterHeartbeatSender;
import org.apache.pekko.cluster.InternalClusterAction;
import org.apache.pekko.cluster.Member;
import org.apache.pekko.cluster.MemberStatus;

/**
 * Drives Pekko's gossip, leader, reaper and heartbeats at their full rate while membership is not settled, by sending
 * them the messages of their own timers. See {@link ClusterPace}.
 *
 * <p>A cluster event, a change in SWIM's view or a late heartbeat starts the ticks at once. They stop when there has
 * been none of these for a few heartbeats, and all members are up, healthy and have seen the same gossip.
 */
final class ClusterPacer extends AbstractActorWithTimers {
    private static final String DAEMON = "/system/cluster/core/daemon";

    private enum Signal implements DeadLetterSuppression {
        WAKE,
        GOSSIP,
        EXTRA_GOSSIP,
        HEARTBEAT,
        HANDSHAKE
    }

    private final Cluster cluster;
    private final SwimView view;
    private final Duration gossipInterval;
    private final Duration heartbeatInterval;
    private final ActorSelection daemon = getContext().actorSelection(DAEMON);
    private final ActorSelection heartbeatSender = getContext().actorSelection(DAEMON + "/heartbeatSender");
    private final Handshakes handshakes;
    /** The addresses of current and former members. */
    private final Set<Address> memberAddresses = new HashSet<>();

    private long restNanos;

    private ClusterPacer(Cluster cluster, SwimView view, int slowdown) {
        this.cluster = cluster;
        this.view = view;
        this.handshakes = new Handshakes(cluster.system());
        this.gossipInterval =
                Duration.ofNanos(cluster.settings().GossipInterval().toNanos() / slowdown);
        this.heartbeatInterval =
                Duration.ofNanos(cluster.settings().HeartbeatInterval().toNanos() / slowdown);
    }

    /** Starts the pacer if Pekko's intervals have been lengthened. */
    static void startIfNeeded(Cluster cluster, SwimView view) {
        int slowdown = ClusterPace.readSlowdown(cluster.settings().FailureDetectorConfig());
        if (slowdown > 1) {
            cluster.system()
                    .systemActorOf(
                            Props.create(ClusterPacer.class, () -> new ClusterPacer(cluster, view, slowdown))
                                    .withDispatcher(cluster.settings().UseDispatcher()),
                            "muster-pacer");
        }
    }

    @Override
    public void preStart() {
        ActorRef self = getSelf();
        view.setChangeListener(() -> self.tell(Signal.WAKE, ActorRef.noSender()));
        cluster.subscribe(
                self,
                ClusterEvent.initialStateAsEvents(),
                ClusterEvent.MemberEvent.class,
                ClusterEvent.ReachabilityChanged.class,
                ClusterEvent.SeenChanged.class);
        getTimers().startTimerWithFixedDelay(Signal.HANDSHAKE, Signal.HANDSHAKE, Handshakes.USUAL_INTERVAL);
        wake();
    }

    @Override
    public void postStop() {
        view.setChangeListener(() -> {}); // A static map holds the view, which must not keep the actor system.
    }

    @Override
    public Receive createReceive() {
        return receiveBuilder()
                .matchEquals(Signal.GOSSIP, signal -> tickDaemon())
                .matchEquals(Signal.HEARTBEAT, signal -> tickHeartbeats())
                .matchEquals(
                        Signal.EXTRA_GOSSIP, signal -> tell(daemon, InternalClusterAction.GossipSpeedupTick$.MODULE$))
                .matchEquals(Signal.HANDSHAKE, signal -> repeatHandshakesWithOutsiders())
                .matchAny(change -> wake())
                .build();
    }

    private void wake() {
        restNanos = System.nanoTime() + ClusterPace.SLOWDOWN * heartbeatInterval.toNanos();
        if (!getTimers().isTimerActive(Signal.GOSSIP)) {
            getTimers().startTimerWithFixedDelay(Signal.HEARTBEAT, Signal.HEARTBEAT, Duration.ZERO, heartbeatInterval);
            getTimers().startTimerWithFixedDelay(Signal.GOSSIP, Signal.GOSSIP, Duration.ZERO, gossipInterval);
        }
    }

    private void tickDaemon() {
        if (cluster.isTerminated() || (System.nanoTime() - restNanos >= 0 && isSettled())) {
            getTimers().cancel(Signal.GOSSIP);
            getTimers().cancel(Signal.HEARTBEAT);
            return;
        }
        tell(daemon, InternalClusterAction.ReapUnreachableTick$.MODULE$);
        tell(daemon, InternalClusterAction.LeaderActionsTick$.MODULE$);
        tell(daemon, InternalClusterAction.GossipTick$.MODULE$);
        // Pekko adds rounds while a member is down or few have seen a change, but delays them by its slow interval.
        getTimers().startSingleTimer(Signal.EXTRA_GOSSIP, Signal.EXTRA_GOSSIP, gossipInterval.dividedBy(3));
    }

    private void tickHeartbeats() {
        if (cluster.state().members().size() > 1) { // The sender exists only while this node is a member.
            tell(heartbeatSender, ClusterHeartbeatSender.HeartbeatTick$.MODULE$);
        }
    }

    /** SWIM notices the restart of a member, but not that of another actor system to which the application sends. */
    private void repeatHandshakesWithOutsiders() {
        Set<Address> peers = handshakes.peers();
        cluster.state().getMembers().forEach(member -> memberAddresses.add(member.address()));
        memberAddresses.retainAll(peers);
        peers.stream().filter(peer -> !memberAddresses.contains(peer)).forEach(handshakes::repeatIfInUse);
    }

    private void tell(ActorSelection receiver, Object tick) {
        if (!cluster.isTerminated()) {
            receiver.tell(tick, ActorRef.noSender());
        }
    }

    private boolean isSettled() {
        ClusterEvent.CurrentClusterState state = cluster.state();
        for (Member member : state.getMembers()) {
            boolean isHealthy = member.uniqueAddress().equals(cluster.selfUniqueAddress())
                    || view.isHealthy(MembershipView.toNodeId(member.uniqueAddress()));
            if (!isHealthy
                    || !member.status().equals(MemberStatus.up())
                    || !state.seenBy().contains(member.address())) {
                return false;
            }
        }
        return state.members().nonEmpty() && state.unreachable().isEmpty();
    }
}
