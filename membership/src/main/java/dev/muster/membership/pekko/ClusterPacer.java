package dev.muster.membership.pekko;

import java.time.Duration;
import java.util.Comparator;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Function;
import org.apache.pekko.actor.AbstractActorWithTimers;
import org.apache.pekko.actor.ActorIdentity;
import org.apache.pekko.actor.ActorRef;
import org.apache.pekko.actor.ActorSelection;
import org.apache.pekko.actor.Address;
import org.apache.pekko.actor.DeadLetterSuppression;
import org.apache.pekko.actor.Identify;
import org.apache.pekko.actor.Props;
import org.apache.pekko.cluster.Cluster;
import org.apache.pekko.cluster.ClusterEvent;
import org.apache.pekko.cluster.ClusterHeartbeatSender;
import org.apache.pekko.cluster.InternalClusterAction;
import org.apache.pekko.cluster.Member;
import org.apache.pekko.cluster.MemberStatus;
import org.apache.pekko.cluster.UniqueAddress;
import scala.jdk.javaapi.CollectionConverters;

/**
 * Drives Pekko's gossip, leader, reaper and heartbeats at their full rate while membership is not settled, by sending
 * them the messages of their own timers. See {@link ClusterPace}.
 *
 * <p>A cluster event, a change in SWIM's view or a late heartbeat starts the ticks at once. They stop when there has
 * been none of these for a few heartbeats, and all members are up, healthy and have seen the same gossip.
 *
 * <p>If all members of a large cluster sped up, one change would cost more than the cluster can bear. There, gossip
 * goes through the leader (see {@link GossipStar}), and a node sends faster heartbeats only while one is overdue. In any
 * cluster, a tick is skipped while Pekko's daemon has not handled the previous one. The pacer also runs the
 * {@link ExtraMonitors}.
 */
public final class ClusterPacer extends AbstractActorWithTimers {
    private static final String DAEMON = "/system/cluster/core/daemon";
    private static final String HEARTBEAT_RECEIVER = "/system/cluster/heartbeatReceiver";
    private static final Duration USUAL_HANDSHAKE_INTERVAL = Duration.ofSeconds(1);

    private static final int MAX_SMALL_CLUSTER = 8;

    /**
     * The pacer's connection to SWIM.
     *
     * @param takeOverdueHeartbeat returns whether a heartbeat has been overdue since the previous call
     * @param setListener sets the action to run when either function may have a new result
     */
    public record SwimSignals(
            Function<UniqueAddress, PeerCondition> conditionOf,
            BooleanSupplier takeOverdueHeartbeat,
            Consumer<Runnable> setListener) {}

    private enum Signal implements DeadLetterSuppression {
        WAKE,
        GOSSIP,
        EXTRA_GOSSIP,
        HEARTBEAT,
        HANDSHAKE
    }

    private final Cluster cluster;
    private final SwimSignals swim;
    private final GossipStar<Address> star;
    private final ExtraMonitors<UniqueAddress> extraMonitors;
    private final Duration gossipInterval;
    private final Duration heartbeatInterval;
    private final ActorSelection daemon = getContext().actorSelection(DAEMON);
    private final ActorSelection heartbeatSender = getContext().actorSelection(DAEMON + "/heartbeatSender");
    /** The addresses of current and former members. */
    private final Set<Address> memberAddresses = new HashSet<>();

    /** The members that can answer, if this node was the center of the star at the last tick. */
    private List<Address> starMembers = List.of();

    private long restNanos;
    private boolean isDaemonBusy;

    private ClusterPacer(Cluster cluster, SwimSignals swim, int slowdown) {
        this.cluster = cluster;
        this.swim = swim;
        this.star = new GossipStar<>(cluster.selfAddress());
        this.extraMonitors = new ExtraMonitors<>(cluster.selfUniqueAddress());
        this.gossipInterval =
                Duration.ofNanos(cluster.settings().GossipInterval().toNanos() / slowdown);
        this.heartbeatInterval =
                Duration.ofNanos(cluster.settings().HeartbeatInterval().toNanos() / slowdown);
    }

    /** Starts the pacer if Pekko's intervals have been lengthened. */
    public static void startIfNeeded(Cluster cluster, SwimSignals swim) {
        int slowdown = ClusterPace.readSlowdown(cluster.settings().FailureDetectorConfig());
        if (slowdown > 1) {
            cluster.system()
                    .systemActorOf(
                            Props.create(ClusterPacer.class, () -> new ClusterPacer(cluster, swim, slowdown))
                                    .withDispatcher(cluster.settings().UseDispatcher()),
                            "muster-pacer");
        }
    }

    @Override
    public void preStart() {
        ActorRef self = getSelf();
        swim.setListener().accept(() -> self.tell(Signal.WAKE, ActorRef.noSender()));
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
        swim.setListener().accept(() -> {}); // A static map holds the view, which must not keep the actor system.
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
                .match(ActorIdentity.class, handled -> isDaemonBusy = false)
                .match(ClusterHeartbeatSender.HeartbeatRsp.class, response -> onExtraHeartbeat(response.from()))
                .matchEquals(Signal.WAKE, signal -> wake())
                .matchAny(this::onClusterEvent)
                .build();
    }

    private void onClusterEvent(Object event) {
        ClusterInternals.seenBy(event).ifPresentOrElse(star::onSeenChanged, star::onNewVersion);
        sendGossipTo(star.takeNextRecipients(starMembers));
        wake();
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
            starMembers = List.of();
            return;
        }
        if (isDaemonBusy) {
            return;
        }
        ClusterEvent.CurrentClusterState state = cluster.state();
        Map<UniqueAddress, PeerCondition> conditions = new LinkedHashMap<>();
        state.getMembers()
                .forEach(member -> conditions.put(member.uniqueAddress(), conditionOf(member.uniqueAddress())));
        if (state.allDataCenters().size() == 1) {
            extraMonitors
                    .update(conditions, member -> cluster.failureDetector().isMonitoring(member.address()))
                    .forEach(member -> cluster.failureDetector().heartbeat(member.address()));
        }
        tell(daemon, InternalClusterAction.ReapUnreachableTick$.MODULE$);
        tell(daemon, InternalClusterAction.LeaderActionsTick$.MODULE$);
        starMembers = List.of();
        if (isLarge(state)) {
            gossipThroughLeader(state, conditions);
        } else {
            gossipAtRandom();
        }
        isDaemonBusy = true;
        daemon.tell(new Identify(Signal.GOSSIP), getSelf());
    }

    /** A leader that may have failed is replaced by the next member in address order, as Pekko will do later. */
    private void gossipThroughLeader(
            ClusterEvent.CurrentClusterState state, Map<UniqueAddress, PeerCondition> conditions) {
        Address leader = CollectionConverters.asJava(state.members()).stream()
                .filter(member -> member.status().equals(MemberStatus.up())
                        || member.address().equals(state.getLeader()))
                .filter(member -> conditions.get(member.uniqueAddress()) == PeerCondition.HEALTHY)
                .map(Member::address)
                .min(Comparator.comparing(address -> !address.equals(state.getLeader())))
                .orElse(cluster.selfAddress());
        List<Address> others = conditions.keySet().stream()
                .filter(member ->
                        conditions.get(member) != PeerCondition.FAILED && !member.equals(cluster.selfUniqueAddress()))
                .map(UniqueAddress::address)
                .toList();
        starMembers = leader.equals(cluster.selfAddress()) ? others : List.of();
        sendGossipTo(star.tick(leader, others));
    }

    private void sendGossipTo(List<Address> members) {
        members.forEach(member -> tell(daemon, new InternalClusterAction.SendGossipTo(member)));
    }

    private void gossipAtRandom() {
        tell(daemon, InternalClusterAction.GossipTick$.MODULE$);
        // Pekko adds rounds while a member is down or few have seen a change, but delays them by its slow interval.
        getTimers().startSingleTimer(Signal.EXTRA_GOSSIP, Signal.EXTRA_GOSSIP, gossipInterval.dividedBy(3));
    }

    private void tickHeartbeats() {
        ClusterEvent.CurrentClusterState state = cluster.state();
        boolean isNeeded = swim.takeOverdueHeartbeat().getAsBoolean() || !isLarge(state);
        if (isNeeded && state.members().size() > 1) { // The sender exists only while this node is a member.
            tell(heartbeatSender, ClusterHeartbeatSender.HeartbeatTick$.MODULE$);
        }
        for (UniqueAddress member : extraMonitors.monitored()) {
            if (conditionOf(member) != PeerCondition.FAILED) {
                getContext()
                        .actorSelection(member.address() + HEARTBEAT_RECEIVER)
                        .tell(
                                new ClusterHeartbeatSender.Heartbeat(cluster.selfAddress(), 0, System.nanoTime()),
                                getSelf());
            }
        }
    }

    /** If the member has become a neighbor in the ring, its next heartbeat creates the detector again. */
    private void onExtraHeartbeat(UniqueAddress member) {
        if (!extraMonitors.contains(member)) {
            return;
        }
        if (conditionOf(member) == PeerCondition.HEALTHY) {
            extraMonitors.remove(member);
            cluster.failureDetector().remove(member.address());
        } else {
            cluster.failureDetector().heartbeat(member.address());
        }
    }

    private PeerCondition conditionOf(UniqueAddress member) {
        return member.equals(cluster.selfUniqueAddress())
                ? PeerCondition.HEALTHY
                : swim.conditionOf().apply(member);
    }

    /** Each data center has its own leader, so a cluster of several is paced like a small one. */
    private static boolean isLarge(ClusterEvent.CurrentClusterState state) {
        return state.members().size() > MAX_SMALL_CLUSTER
                && state.allDataCenters().size() == 1;
    }

    /**
     * SWIM notices the restart of a member or a joiner, but not that of another actor system to which the application
     * sends. Until this node has joined, it cannot tell them apart.
     */
    private void repeatHandshakesWithOutsiders(Artery artery) {
        if (cluster.state().members().isEmpty()) {
            return;
        }
        Set<Address> peers = artery.peers();
        cluster.state().getMembers().forEach(member -> memberAddresses.add(member.address()));
        memberAddresses.retainAll(peers);
        peers.stream()
                .filter(peer -> !memberAddresses.contains(peer))
                .forEach(outsider -> artery.repeatHandshakeIf(
                        outsider,
                        (link, peer) -> link.isInUse()
                                && conditionOf(new UniqueAddress(outsider, peer.uid())) != PeerCondition.HEALTHY));
    }

    private void tell(ActorSelection receiver, Object tick) {
        if (!cluster.isTerminated()) {
            receiver.tell(tick, ActorRef.noSender());
        }
    }

    private boolean isSettled() {
        ClusterEvent.CurrentClusterState state = cluster.state();
        for (Member member : state.getMembers()) {
            if (conditionOf(member.uniqueAddress()) != PeerCondition.HEALTHY
                    || !member.status().equals(MemberStatus.up())
                    || !state.seenBy().contains(member.address())) {
                return false;
            }
        }
        return state.members().nonEmpty()
                && state.unreachable().isEmpty()
                && extraMonitors.monitored().isEmpty();
    }
}
