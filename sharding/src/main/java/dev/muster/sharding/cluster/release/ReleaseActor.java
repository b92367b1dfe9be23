package dev.muster.sharding.cluster.release;

import dev.muster.membership.log.OneLineLogger;
import java.time.Duration;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletionStage;
import org.apache.pekko.actor.AbstractActorWithTimers;
import org.apache.pekko.actor.ActorRef;
import org.apache.pekko.actor.Props;
import org.apache.pekko.cluster.Cluster;
import org.apache.pekko.cluster.ClusterEvent.CurrentClusterState;
import org.apache.pekko.cluster.ClusterEvent.MemberEvent;
import org.apache.pekko.cluster.ClusterEvent.MemberRemoved;
import org.apache.pekko.cluster.Member;
import org.apache.pekko.cluster.MemberStatus;
import org.apache.pekko.cluster.UniqueAddress;
import org.slf4j.Logger;

/**
 * Tracks which releases the members run, and settles the release contract when {@link RolloutTracker} reports that the
 * rollout is over. It also answers {@link OtherMembers#findUnrestricted}.
 */
final class ReleaseActor extends AbstractActorWithTimers {
    static final String NAME = "muster-release";

    private static final Logger LOG = OneLineLogger.of(ReleaseActor.class);
    private static final Duration TICK_INTERVAL = Duration.ofSeconds(1);

    /** How often the contract is read again while entities or consumers are stopped by values that they cannot read. */
    private static final Duration WAIVER_CHECK_INTERVAL = Duration.ofSeconds(3);

    /** How long a new node's calls wait for the store to record the end of the rollout. Most calls do not need it. */
    private static final Duration MAX_CALL_DELAY = Duration.ofSeconds(2);

    private final Cluster cluster = Cluster.get(getContext().getSystem());
    private final OtherMembers otherMembers;
    private final ApplicationStart application =
            ApplicationStart.of(getContext().getSystem());
    private final RolloutTracker tracker = new RolloutTracker();

    /**
     * The protocol hash of each member that runs another release. It is built from member events, because the cluster
     * state may lag behind them.
     */
    private final Map<UniqueAddress, String> otherReleaseHashes = new HashMap<>();

    /** A release that changes only code has the same protocol hash, and needs no rollout. */
    private final Set<UniqueAddress> membersWithOtherCode = new HashSet<>();

    private final ReleaseManager releaseManager;
    private final String protocolHash;
    private final boolean keepRollback;
    private boolean isSettling;
    private long settlingSinceNanos;
    private boolean isReloading;
    private long nextWaiverCheckNanos = System.nanoTime();

    /** Whether a member of another release has joined since the contract was last read. */
    private boolean needsReload;

    private enum Tick {
        INSTANCE
    }

    private record SettleResult(boolean isSuccess) {}

    private record ReloadResult(boolean isSuccess) {}

    private ReleaseActor(ReleaseManager releaseManager, String protocolHash, boolean keepRollback) {
        this.releaseManager = releaseManager;
        this.protocolHash = protocolHash;
        this.keepRollback = keepRollback;
        this.otherMembers = new OtherMembers(getContext().getSystem(), protocolHash);
    }

    /** Returns the props of the actor. If {@code keepRollback} is set, it never settles the contract. */
    static Props props(ReleaseManager releaseManager, String protocolHash, boolean keepRollback) {
        return Props.create(ReleaseActor.class, () -> new ReleaseActor(releaseManager, protocolHash, keepRollback));
    }

    @Override
    public void preStart() {
        cluster.subscribe(getSelf(), MemberEvent.class);
    }

    @Override
    public void postStop() {
        cluster.unsubscribe(getSelf());
    }

    @Override
    public Receive createReceive() {
        return receiveBuilder()
                .match(CurrentClusterState.class, this::onInitialState)
                .match(String.class, this::onRestrictionQuery)
                .match(MemberRemoved.class, this::onMemberRemoved)
                .match(MemberEvent.class, this::onMemberEvent)
                .match(ReloadResult.class, this::onReloadResult)
                .matchEquals(Tick.INSTANCE, tick -> onTick())
                .match(SettleResult.class, this::onSettleResult)
                .build();
    }

    private void onMemberRemoved(MemberRemoved event) {
        otherReleaseHashes.remove(event.member().uniqueAddress());
        membersWithOtherCode.remove(event.member().uniqueAddress());
        boolean isOtherRelease = ReleaseRoles.isOtherRelease(event.member().getRoles(), protocolHash);
        if (isOtherRelease && event.previousStatus().equals(MemberStatus.down())) {
            tracker.onOtherMemberDied(System.nanoTime());
        }
        refreshRolloutState();
    }

    private void onInitialState(CurrentClusterState state) {
        state.getMembers().forEach(this::recordMember);
        refreshRolloutState();
        ActorRef self = getSelf();
        application.whenComplete().thenRun(() -> self.tell(Tick.INSTANCE, ActorRef.noSender()));
        getTimers().startTimerWithFixedDelay(Tick.INSTANCE, Tick.INSTANCE, TICK_INTERVAL);
    }

    private void onMemberEvent(MemberEvent event) {
        recordMember(event.member());
        refreshRolloutState();
    }

    private void recordMember(Member member) {
        if (ReleaseRoles.hasOtherApplyCode(member.getRoles(), cluster.getSelfRoles())) {
            membersWithOtherCode.add(member.uniqueAddress());
        }
        MemberStatus status = member.status();
        if (ReleaseRoles.isOtherRelease(member.getRoles(), protocolHash)
                && (status.equals(MemberStatus.joining()) || status.equals(MemberStatus.up()))) {
            needsReload = true;
            otherReleaseHashes.put(member.uniqueAddress(), ReleaseRoles.protocolHash(member.getRoles()));
        }
    }

    /** The sender may have added its protocol again since the last reload, if a settlement had removed it. */
    private void onRestrictionQuery(String memberHash) {
        boolean isRestricted = releaseManager.writesOnlyReadableBy(memberHash);
        needsReload |= !isRestricted;
        getSender().tell(isRestricted, getSelf());
    }

    private void onReloadResult(ReloadResult result) {
        isReloading = false;
        needsReload |= !result.isSuccess();
        if (result.isSuccess()) {
            refreshRolloutState();
        }
    }

    /**
     * Passes the members' protocol hashes to the release manager, and reloads the contract if one is unknown. It
     * reloads only once for each new member.
     */
    private void updateMemberReleases() {
        boolean areKnown = releaseManager.setMemberHashes(Set.copyOf(otherReleaseHashes.values()));
        needsReload = (needsReload && !areKnown) || (isWaiverCheckDue() && releaseManager.takeRefusals());
        if (needsReload && !isReloading) {
            needsReload = false;
            isReloading = true;
            ActorRef self = getSelf();
            CompletionStage<?> unused = releaseManager
                    .reloadJoinedReleases()
                    .whenComplete((done, failure) -> self.tell(new ReloadResult(failure == null), ActorRef.noSender()));
        }
    }

    private boolean isWaiverCheckDue() {
        boolean isDue = !isReloading && System.nanoTime() - nextWaiverCheckNanos >= 0;
        nextWaiverCheckNanos = isDue ? System.nanoTime() + WAIVER_CHECK_INTERVAL.toNanos() : nextWaiverCheckNanos;
        return isDue;
    }

    private void refreshRolloutState() {
        updateMemberReleases();
        releaseManager.setHasMembersWithOtherCode(!membersWithOtherCode.isEmpty());
        boolean wasMixed = tracker.hasSeenOtherRelease();
        tracker.onMembersObserved(
                !otherReleaseHashes.isEmpty() || !otherMembers.hashes().isEmpty(), System.nanoTime());
        if (tracker.hasSeenOtherRelease() && !wasMixed) {
            LOG.info("Rollout in progress: members of two releases are running, and only data that both can "
                    + "read is stored");
            releaseManager.onOtherReleaseJoined();
        }
    }

    private void onTick() {
        refreshRolloutState();
        if (!application.isComplete()) {
            return;
        }
        boolean canSettle =
                releaseManager.isRolloutInProgress() && otherMembers.isSoleRelease() && !keepRollback && !isSettling;
        if (canSettle && tracker.canSettleContract(releaseManager.differsFromContract(), System.nanoTime())) {
            isSettling = true;
            settlingSinceNanos = System.nanoTime();
            ActorRef self = getSelf();
            releaseManager.settleContract(otherMembers::isSoleRelease).whenComplete((isSuccess, failure) -> {
                if (failure != null) {
                    LOG.warn("Failed to update the release contract at the end of the rollout; retrying", failure);
                }
                self.tell(new SettleResult(failure == null && isSuccess), ActorRef.noSender());
            });
        } else if (!isSettling || System.nanoTime() - settlingSinceNanos > MAX_CALL_DELAY.toNanos()) {
            releaseManager.admitCalls();
        }
    }

    private void onSettleResult(SettleResult result) {
        isSettling = false;
        releaseManager.admitCalls();
        if (result.isSuccess()) {
            tracker.onContractSettled();
            LOG.info("Rollout complete: all members run this release, and data stored from now on may be "
                    + "unreadable by other releases");
        }
    }
}
