package dev.muster.membership.pekko;

import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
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
 * Drives Pekko's leader and reaper at their full rate while membership is not settled, by sending them the messages of
 * their own timers. See {@link ClusterPace}. These ticks are local. {@link GossipStar} decides who gets gossip, and
 * {@link ExtraMonitors} who gets a heartbeat beyond Pekko's slow ones.
 *
 * <p>A cluster event, a change in SWIM's view or a late heartbeat starts the ticks at once. They stop when there has
 * been none of these for a few heartbeats, and all members are up, healthy and have seen the same gossip. A tick is
 * skipped while Pekko's daemon has not handled the previous one.
 */
public final class ClusterPacer extends AbstractActorWithTimers {
    private static final String DAEMON = "/system/cluster/core/daemon";
    private static final String HEARTBEAT_RECEIVER = "/system/cluster/heartbeatReceiver";
    private static final Duration USUAL_HANDSHAKE_INTERVAL = Duration.ofSeconds(1);

    /**
     * The pacer's connection to SWIM.
     *
     * @param setListener sets the action to run when a condition may have changed or a heartbeat is overdue
     */
    public record SwimSignals(Function<UniqueAddress, PeerCondition> conditionOf, Consumer<Runnable> setListener) {}

    /** An event which shows that messages to or from a peer were lost. */
    public interface Loss {
        Address peer();
    }

    private enum Signal implements DeadLetterSuppression {
        WAKE,
        TICK,
        HANDSHAKE
    }

    private final Cluster cluster;
    private final SwimSignals swim;
    private final GossipStar<Address> star;
    private final ExtraMonitors<UniqueAddress> extraMonitors;
    private final Duration tickInterval;
    private final long quietPeriodNanos;
    private final ActorSelection daemon = getContext().actorSelection(DAEMON);
    /** The addresses of current and former members. */
    private final Set<Address> memberAddresses = new HashSet<>();

    private long restNanos;
    private boolean isDaemonBusy;

    private ClusterPacer(Cluster cluster, SwimSignals swim, int slowdown) {
        this.cluster = cluster;
        this.swim = swim;
        this.star = new GossipStar<>(cluster.selfAddress());
        this.tickInterval =
                Duration.ofNanos(cluster.settings().LeaderActionsInterval().toNanos() / slowdown);
        long heartbeatIntervalNanos = cluster.settings().HeartbeatInterval().toNanos();
        this.extraMonitors = new ExtraMonitors<>(cluster.selfUniqueAddress(), heartbeatIntervalNanos);
        this.quietPeriodNanos = ClusterPace.SLOWDOWN * (heartbeatIntervalNanos / slowdown);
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
        cluster.system().eventStream().subscribe(self, Loss.class);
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
                .matchEquals(Signal.TICK, signal -> tick())
                .matchEquals(
                        Signal.HANDSHAKE,
                        signal -> Artery.of(cluster.system()).ifPresent(this::repeatHandshakesWithOutsiders))
                .match(ActorIdentity.class, handled -> isDaemonBusy = false)
                .match(ClusterHeartbeatSender.HeartbeatRsp.class, response -> onExtraHeartbeat(response.from()))
                .matchEquals(Signal.WAKE, signal -> wake())
                .match(Loss.class, loss -> star.onMessagesLost(loss.peer()))
                .matchAny(this::onClusterEvent)
                .build();
    }

    private void onClusterEvent(Object event) {
        if (event instanceof ClusterEvent.MemberEvent) {
            star.onNewVersion();
        }
        ClusterInternals.unreachable(event, (observer, subject) -> Map.entry(observer.address(), subject.address()))
                .ifPresent(star::onReachability);
        ClusterInternals.seenBy(event).map(star::onSeenChanged).ifPresent(this::sendGossipTo);
        wake();
    }

    private void wake() {
        restNanos = System.nanoTime() + quietPeriodNanos;
        if (!getTimers().isTimerActive(Signal.TICK)) {
            getTimers().startTimerWithFixedDelay(Signal.TICK, Signal.TICK, Duration.ZERO, tickInterval);
        }
    }

    private void tick() {
        if (cluster.isTerminated() || (System.nanoTime() - restNanos >= 0 && isSettled())) {
            getTimers().cancel(Signal.TICK);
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
            monitor(state, conditions);
            gossip(state, conditions);
        } else { // Each data center has its own leader, so there is no star.
            tell(daemon, InternalClusterAction.GossipTick$.MODULE$);
            tell(daemon, InternalClusterAction.GossipSpeedupTick$.MODULE$);
        }
        tell(daemon, InternalClusterAction.ReapUnreachableTick$.MODULE$);
        tell(daemon, InternalClusterAction.LeaderActionsTick$.MODULE$);
        isDaemonBusy = true;
        daemon.tell(new Identify(Signal.TICK), getSelf());
    }

    private void gossip(ClusterEvent.CurrentClusterState state, Map<UniqueAddress, PeerCondition> conditions) {
        Map<Address, PeerCondition> candidates = new LinkedHashMap<>();
        CollectionConverters.asJava(state.members()).stream()
                .filter(member -> member.status().equals(MemberStatus.up())
                        || member.address().equals(state.getLeader()))
                .sorted(Comparator.comparing(member -> !member.address().equals(state.getLeader())))
                .forEach(member -> candidates.put(member.address(), conditions.get(member.uniqueAddress())));
        List<Address> staying = new ArrayList<>();
        List<Address> departing = new ArrayList<>();
        for (Member member : state.getMembers()) {
            if (conditions.get(member.uniqueAddress()) != PeerCondition.FAILED
                    && !member.uniqueAddress().equals(cluster.selfUniqueAddress())) {
                boolean isDeparting = member.status().equals(MemberStatus.exiting())
                        || member.status().equals(MemberStatus.down());
                (isDeparting ? departing : staying).add(member.address());
            }
        }
        sendGossipTo(star.tick(star.chooseCenter(candidates, conditions.size()), staying, departing));
    }

    private void sendGossipTo(List<Address> members) {
        for (Address member : members) {
            tell(daemon, new InternalClusterAction.SendGossipTo(member));
            restNanos = System.nanoTime() + quietPeriodNanos; // More members may be waiting for the complete set.
        }
    }

    private void monitor(ClusterEvent.CurrentClusterState state, Map<UniqueAddress, PeerCondition> conditions) {
        extraMonitors
                .update(conditions, this::hasDetector)
                .forEach(member -> cluster.failureDetector().heartbeat(member.address()));
        List<UniqueAddress> unreachable = state.getUnreachable().stream()
                .map(Member::uniqueAddress)
                .filter(this::hasDetector)
                .toList();
        for (UniqueAddress member : extraMonitors.takeHeartbeatRecipients(System.nanoTime(), conditions, unreachable)) {
            getContext()
                    .actorSelection(member.address() + HEARTBEAT_RECEIVER)
                    .tell(new ClusterHeartbeatSender.Heartbeat(cluster.selfAddress(), 0, System.nanoTime()), getSelf());
        }
    }

    /** If an extra member has become a neighbor in the ring, its next heartbeat creates the detector again. */
    private void onExtraHeartbeat(UniqueAddress member) {
        if (extraMonitors.contains(member) && conditionOf(member) == PeerCondition.HEALTHY) {
            extraMonitors.remove(member);
            cluster.failureDetector().remove(member.address());
        } else if (hasDetector(member) && isMember(member)) {
            cluster.failureDetector().heartbeat(member.address());
        }
    }

    private boolean hasDetector(UniqueAddress member) {
        return cluster.failureDetector().isMonitoring(member.address());
    }

    /** Detectors are keyed by address, but a new process at that address answers too. */
    private boolean isMember(UniqueAddress node) {
        return CollectionConverters.asJava(cluster.state().members()).stream()
                .anyMatch(member -> member.uniqueAddress().equals(node));
    }

    private PeerCondition conditionOf(UniqueAddress member) {
        return member.equals(cluster.selfUniqueAddress())
                ? PeerCondition.HEALTHY
                : swim.conditionOf().apply(member);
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
