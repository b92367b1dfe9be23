package dev.muster.sharding.release;

import dev.muster.membership.NodeLease;
import dev.muster.membership.log.OneLineLogger;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletionStage;
import org.apache.pekko.actor.AbstractActorWithTimers;
import org.apache.pekko.actor.ActorRef;
import org.apache.pekko.actor.Props;
import org.apache.pekko.actor.typed.javadsl.Adapter;
import org.apache.pekko.cluster.Cluster;
import org.apache.pekko.cluster.ClusterEvent;
import org.apache.pekko.cluster.ClusterEvent.CurrentClusterState;
import org.apache.pekko.cluster.ClusterEvent.MemberEvent;
import org.apache.pekko.cluster.ClusterEvent.MemberRemoved;
import org.apache.pekko.cluster.Member;
import org.apache.pekko.cluster.MemberStatus;
import org.apache.pekko.cluster.UniqueAddress;
import org.slf4j.Logger;

/** Watches of which releases the members are, and settles the contract when {@link Watch} says so. */
final class ReleaseActor extends AbstractActorWithTimers {
    private static final Logger LOG = OneLineLogger.of(ReleaseActor.class);
    private static final Duration INTERVAL = Duration.ofSeconds(1);

    private final Cluster cluster = Cluster.get(getContext().getSystem());
    private final NodeLease lease = NodeLease.of(Adapter.toTyped(getContext().getSystem()));
    private final Watch watch = new Watch();

    /** The protocol hash of each member of another release. It follows the events, because the cluster's state may lag behind them. */
    private final Map<UniqueAddress, String> announced = new HashMap<>();

    private final Releases releases;
    private final String protocolHash;
    private final boolean isHeld;
    private boolean isSettling;
    private boolean isReloading;

    /** Whether a member of another release has joined since the contract was last read. */
    private boolean needsReload;

    private enum Tick {
        INSTANCE
    }

    /** What came of an attempt to settle. */
    private record Settled(boolean isDone) {}

    /** The contract was read again, or could not be. */
    private record Reloaded(boolean isDone) {}

    private ReleaseActor(Releases releases, String protocolHash, boolean isHeld) {
        this.releases = releases;
        this.protocolHash = protocolHash;
        this.isHeld = isHeld;
    }

    /** Settles nothing while {@code isHeld}. */
    static Props props(Releases releases, String protocolHash, boolean isHeld) {
        return Props.create(ReleaseActor.class, () -> new ReleaseActor(releases, protocolHash, isHeld));
    }

    @Override
    public void preStart() {
        cluster.subscribe(getSelf(), ClusterEvent.initialStateAsEvents(), MemberEvent.class);
        getTimers().startTimerWithFixedDelay(Tick.INSTANCE, Tick.INSTANCE, INTERVAL);
    }

    @Override
    public void postStop() {
        cluster.unsubscribe(getSelf());
    }

    @Override
    public Receive createReceive() {
        return receiveBuilder()
                .match(MemberRemoved.class, this::removed)
                .match(MemberEvent.class, this::changed)
                .match(Reloaded.class, this::reloaded)
                .matchEquals(Tick.INSTANCE, tick -> tick())
                .match(Settled.class, this::settled)
                .build();
    }

    private void removed(MemberRemoved event) {
        announced.remove(event.member().uniqueAddress());
        boolean isOther = ReleaseRoles.differ(event.member().getRoles(), protocolHash);
        if (isOther && event.previousStatus().equals(MemberStatus.down())) {
            watch.dies(System.nanoTime());
        }
        look();
    }

    private void changed(MemberEvent event) {
        MemberStatus status = event.member().status();
        if (ReleaseRoles.differ(event.member().getRoles(), protocolHash)
                && (status.equals(MemberStatus.joining()) || status.equals(MemberStatus.up()))) {
            needsReload = true;
            announced.put(
                    event.member().uniqueAddress(),
                    ReleaseRoles.protocolHash(event.member().getRoles()));
        }
        look();
    }

    private void reloaded(Reloaded outcome) {
        isReloading = false;
        needsReload |= !outcome.isDone();
        if (outcome.isDone()) {
            look();
        }
    }

    /** Reads the contract once for each new member of an unknown release. Older versions of Muster never add their protocol. */
    private void followMembers() {
        boolean areKnown = releases.setMembers(Set.copyOf(announced.values()));
        needsReload &= !areKnown;
        if (needsReload && !isReloading) {
            needsReload = false;
            isReloading = true;
            ActorRef self = getSelf();
            CompletionStage<?> unused = releases.reloadJoined()
                    .whenComplete((done, failure) -> self.tell(new Reloaded(failure == null), ActorRef.noSender()));
        }
    }

    private void look() {
        followMembers();
        boolean wasMixed = watch.isMixed();
        watch.sees(hasOthers(cluster.state()), System.nanoTime());
        if (watch.isMixed() && !wasMixed) {
            LOG.info("members of two releases serve; what is stored can be read by both");
            releases.mixed();
        }
    }

    private void tick() {
        look();
        boolean isOpen = releases.isUnsettled() && isAmongItsOwn() && !isHeld && !isSettling;
        if (isOpen && watch.maySettle(releases.isNew(), System.nanoTime())) {
            isSettling = true;
            ActorRef self = getSelf();
            releases.settle(this::isAmongItsOwn).whenComplete((isDone, failure) -> {
                if (failure != null) {
                    LOG.warn("the store's contract could not be settled; it is tried again", failure);
                }
                self.tell(new Settled(failure == null && isDone), ActorRef.noSender());
            });
        }
    }

    private void settled(Settled outcome) {
        isSettling = false;
        if (outcome.isDone()) {
            watch.settled();
            LOG.info("all members are of this release; what is stored from now on may need it");
        }
    }

    /** Whether all members are of this release. To one that leaves, or that has been removed without knowing it, it looks so too. */
    private boolean isAmongItsOwn() {
        CurrentClusterState state = cluster.state();
        for (Member member : state.getMembers()) {
            if (member.uniqueAddress().equals(cluster.selfUniqueAddress())) {
                return member.status().equals(MemberStatus.up()) && !hasOthers(state) && lease.isValid();
            }
        }
        return false;
    }

    private boolean hasOthers(CurrentClusterState state) {
        for (Member member : state.getMembers()) {
            if (ReleaseRoles.differ(member.getRoles(), protocolHash)) {
                return true;
            }
        }
        return false;
    }
}
