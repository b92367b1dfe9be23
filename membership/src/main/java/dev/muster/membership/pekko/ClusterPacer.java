package dev.muster.membership.pekko;

import java.time.Duration;
import java.util.HashSet;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.Predicate;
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
import org.apache.pekko.cluster.UniqueAddress;

/**
 * Drives Pekko's gossip, leader, reaper and heartbeats at their full rate while membership is not settled, by sending
 * them the messages of their own timers. See {@link ClusterPace}.
 *
 * <p>A cluster event, a change in SWIM's view or a late heartbeat starts the ticks at once. They stop when there has
 * been none of these for a few heartbeats, and all members are up, healthy and have seen the same gossip.
 */
public final class ClusterPacer extends AbstractActorWithTimers {
    private static final String DAEMON = "/system/cluster/core/daemon";
    private static final Duration USUAL_HANDSHAKE_INTERVAL = Duration.ofSeconds(1);

    private enum Signal implements DeadLetterSuppression {
        WAKE,
        GOSSIP,
        EXTRA_GOSSIP,
        HEARTBEAT,
        HANDSHAKE
    }

    private final Cluster cluster;
    private final Predicate<UniqueAddress> isHealthy;
    private final Consumer<Runnable> setListener;
    private final Duration gossipInterval;
    private final Duration heartbeatInterval;
    private final ActorSelection daemon = getContext().actorSelection(DAEMON);
    private final ActorSelection heartbeatSender = getContext().actorSelection(DAEMON + "/heartbeatSender");
    /** The addresses of current and former members. */
    private final Set<Address> memberAddresses = new HashSet<>();

    private long restNanos;

    private ClusterPacer(
            Cluster cluster, Predicate<UniqueAddress> isHealthy, Consumer<Runnable> setListener, int slowdown) {
        this.cluster = cluster;
        this.isHealthy = isHealthy;
        this.setListener = setListener;
        this.gossipInterval =
                Duration.ofNanos(cluster.settings().GossipInterval().toNanos() / slowdown);
        this.heartbeatInterval =
                Duration.ofNanos(cluster.settings().HeartbeatInterval().toNanos() / slowdown);
    }

    /** Starts the pacer if Pekko's intervals have been lengthened. The functions connect it to SWIM's view. */
    public static void startIfNeeded(
            Cluster cluster, Predicate<UniqueAddress> isHealthy, Consumer<Runnable> setListener) {
        int slowdown = ClusterPace.readSlowdown(cluster.settings().FailureDetectorConfig());
        if (slowdown > 1) {
            cluster.system()
                    .systemActorOf(
                            Props.create(
                                            ClusterPacer.class,
                                            () -> new ClusterPacer(cluster, isHealthy, setListener, slowdown))
                                    .withDispatcher(cluster.settings().UseDispatcher()),
                            "muster-pacer");
        }
    }

    @Override
    public void preStart() {
        ActorRef self = getSelf();
        setListener.accept(() -> self.tell(Signal.WAKE, ActorRef.noSender()));
        cluster.subscribe(
                self,
                ClusterEvent.initialStateAsEvents(),
                ClusterEvent.MemberEvent.class,
                ClusterEvent.ReachabilityChanged.class,
                ClusterEvent.SeenChanged.class);
        getTimers().startTimerWithFixedDelay(Signal.HANDSHAKE, Signal.HANDSHAKE, USUAL_HANDSHAKE_INTERVAL);
        wake();
    }

    @Override
    public void postStop() {
        setListener.accept(() -> {}); // A static map holds the view, which must not keep the actor system.
    }

    @Override
    public Receive createReceive() {
        return receiveBuilder()
                .matchEquals(Signal.GOSSIP, signal -> tickDaemon())
                .matchEquals(Signal.HEARTBEAT, signal -> tickHeartbeats())
                .matchEquals(
                        Signal.EXTRA_GOSSIP, signal -> tell(daemon, InternalClusterAction.GossipSpeedupTick$.MODULE$))
                .matchEquals(
                        Signal.HANDSHAKE,
                        signal -> Artery.of(cluster.system()).ifPresent(this::repeatHandshakesWithOutsiders))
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
    private void repeatHandshakesWithOutsiders(Artery artery) {
        Set<Address> peers = artery.peers();
        cluster.state().getMembers().forEach(member -> memberAddresses.add(member.address()));
        memberAddresses.retainAll(peers);
        peers.stream()
                .filter(peer -> !memberAddresses.contains(peer))
                .forEach(outsider -> artery.repeatHandshakeIf(outsider, (link, peer) -> link.isInUse()));
    }

    private void tell(ActorSelection receiver, Object tick) {
        if (!cluster.isTerminated()) {
            receiver.tell(tick, ActorRef.noSender());
        }
    }

    private boolean isSettled() {
        ClusterEvent.CurrentClusterState state = cluster.state();
        for (Member member : state.getMembers()) {
            UniqueAddress node = member.uniqueAddress();
            if (!(node.equals(cluster.selfUniqueAddress()) || isHealthy.test(node))
                    || !member.status().equals(MemberStatus.up())
                    || !state.seenBy().contains(member.address())) {
                return false;
            }
        }
        return state.members().nonEmpty() && state.unreachable().isEmpty();
    }
}
