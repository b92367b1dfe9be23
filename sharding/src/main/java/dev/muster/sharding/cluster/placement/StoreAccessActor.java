package dev.muster.sharding.cluster.placement;

import static dev.muster.sharding.cluster.placement.ConsistentHashAllocation.hostAndPort;

import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import java.util.stream.StreamSupport;
import org.apache.pekko.actor.AbstractActorWithTimers;
import org.apache.pekko.actor.ActorRef;
import org.apache.pekko.actor.Address;
import org.apache.pekko.actor.DeadLetterSuppression;
import org.apache.pekko.actor.NoSerializationVerificationNeeded;
import org.apache.pekko.cluster.Cluster;
import org.apache.pekko.cluster.ClusterEvent;
import org.apache.pekko.cluster.Member;
import org.apache.pekko.cluster.sharding.ClusterSharding;
import org.apache.pekko.cluster.sharding.ClusterShardingSettings;
import scala.Option;

/**
 * Fills the {@link StoreAccessTable} of every member. A host that has lost the store reports that every second. While
 * any host does, the others probe the store and report each success. A healthy cluster sends nothing.
 *
 * <p>A node whose {@link HostingGate} is closed reports all its types in the same way, so that it gets no shards yet. It then
 * reports that it is unready, for as long as it is.
 *
 * <p>All members need to know which hosts are blocked. The other reports matter only to the coordinators, so they go to
 * the oldest members, and to everyone only when they end a block.
 */
final class StoreAccessActor extends AbstractActorWithTimers {
    static final String NAME = "muster-store-access";
    private static final Duration REPORT_INTERVAL = Duration.ofSeconds(1);

    private static final Duration GATE_REPORT_INTERVAL = Duration.ofMillis(250);

    private static final int GATE_REPORTS_PER_BROADCAST = 8;

    /** The member that runs the coordinators, and its next successors. */
    private static final int COORDINATOR_CANDIDATES = 3;

    private final Cluster cluster = Cluster.get(getContext().getSystem());
    private final ClusterShardingSettings settings =
            ClusterShardingSettings.create(getContext().getSystem());
    private final StoreAccessTable table;
    private final List<String> storedTypes;
    private final BooleanSupplier isStoreLost;
    private final Supplier<CompletionStage<?>> probe;
    private boolean isProbing;
    private boolean hasReportedBlock;
    private long gateTickCount;
    private long gateReportCount;
    private int unmetConditionCount;

    private enum Tick implements NoSerializationVerificationNeeded {
        INSTANCE
    }

    private enum Gate implements NoSerializationVerificationNeeded, DeadLetterSuppression {
        CLOSED,
        OPENED
    }

    enum Condition implements NoSerializationVerificationNeeded, DeadLetterSuppression {
        ADDED,
        MET
    }

    private record ProbeEnded(boolean hasSucceeded)
            implements NoSerializationVerificationNeeded, DeadLetterSuppression {}

    StoreAccessActor(
            StoreAccessTable table,
            List<String> storedTypes,
            BooleanSupplier isStoreLost,
            Supplier<CompletionStage<?>> probe) {
        this.table = table;
        this.storedTypes = storedTypes;
        this.isStoreLost = isStoreLost;
        this.probe = probe;
    }

    @Override
    public void preStart() {
        cluster.subscribe(getSelf(), ClusterEvent.initialStateAsEvents(), ClusterEvent.MemberEvent.class);
        CompletableFuture<?> gate = HostingGate.of(getContext().getSystem()).whenOpen();
        if (!gate.isDone()) {
            getTimers().startTimerWithFixedDelay(Gate.CLOSED, Gate.CLOSED, GATE_REPORT_INTERVAL);
            ActorRef self = getSelf();
            CompletableFuture<Void> unused = gate.thenRun(() -> self.tell(Gate.OPENED, ActorRef.noSender()));
        }
        if (!storedTypes.isEmpty()) {
            startTicking();
        }
    }

    private void startTicking() {
        getTimers().startTimerWithFixedDelay(Tick.INSTANCE, Tick.INSTANCE, REPORT_INTERVAL);
    }

    @Override
    public void postStop() {
        cluster.unsubscribe(getSelf());
    }

    @Override
    public Receive createReceive() {
        return receiveBuilder()
                .matchEquals(Tick.INSTANCE, tick -> reportOrProbe())
                .matchEquals(Gate.CLOSED, closed -> repeatClosedGate())
                .matchEquals(Gate.OPENED, opened -> onGateOpened())
                .match(Condition.class, this::onCondition)
                .match(ProbeEnded.class, this::onProbeEnded)
                .match(StoreAccessReport.class, this::onReport)
                .match(
                        ClusterEvent.MemberRemoved.class,
                        removed -> table.onMemberRemoved(
                                hostAndPort(removed.member().address())))
                .match(ClusterEvent.MemberEvent.class, this::onMemberChanged)
                .build();
    }

    /** This node's regions register as soon as they learn of a coordinator, so the report cannot wait for the timer. */
    private void onMemberChanged(ClusterEvent.MemberEvent event) {
        if (getTimers().isTimerActive(Gate.CLOSED)) {
            reportClosedGate(List.of(event.member()));
        }
    }

    private void repeatClosedGate() {
        boolean isBroadcast = ++gateTickCount % GATE_REPORTS_PER_BROADCAST == 0;
        reportClosedGate(isBroadcast ? cluster.state().getMembers() : findCoordinatorCandidates());
    }

    private void reportClosedGate(Iterable<Member> recipients) {
        Set<String> types = ClusterSharding.get(getContext().getSystem()).getShardTypeNames();
        if (!types.isEmpty()) {
            hasReportedBlock = true;
            send(StoreAccessReport.joining(types, ++gateReportCount), recipients);
        }
    }

    private void onGateOpened() {
        getTimers().cancel(Gate.CLOSED);
        reportReadiness();
    }

    private void onCondition(Condition change) {
        unmetConditionCount += change == Condition.ADDED ? 1 : -1;
        if (unmetConditionCount > 0) {
            startTicking();
        } else if (storedTypes.isEmpty()) {
            getTimers().cancel(Tick.INSTANCE);
        }
        if (!getTimers().isTimerActive(Gate.CLOSED)) {
            reportReadiness();
        }
    }

    private void reportReadiness() {
        if (unmetConditionCount > 0) {
            gateReportCount++;
            publish(StoreAccessReport.unready(
                    ClusterSharding.get(getContext().getSystem()).getShardTypeNames()));
        } else if (gateReportCount > 0) {
            publish(StoreAccessReport.REACHED);
        }
    }

    private void reportOrProbe() {
        if (getTimers().isTimerActive(Gate.CLOSED)) {
            return;
        }
        if (!storedTypes.isEmpty() && isStoreLost.getAsBoolean()) {
            publish(new StoreAccessReport(storedTypes));
        } else if (unmetConditionCount > 0) {
            reportReadiness();
        } else if (!isProbing && table.hasBlockedHost(System.nanoTime())) {
            isProbing = true;
            ActorRef self = getSelf();
            CompletionStage<?> unused = probe.get()
                    .whenComplete((result, failure) -> self.tell(new ProbeEnded(failure == null), ActorRef.noSender()));
        }
    }

    private void onProbeEnded(ProbeEnded ended) {
        isProbing = false;
        if (ended.hasSucceeded() && unmetConditionCount == 0 && !isStoreLost.getAsBoolean()) {
            publish(StoreAccessReport.REACHED);
        }
    }

    private void onReport(StoreAccessReport report) {
        Address sender = getSender().path().address();
        String host = hostAndPort(sender.hasGlobalScope() ? sender : cluster.selfAddress());
        if (report.isUnready()) {
            table.onUnready(host, System.nanoTime());
        } else {
            table.onReport(host, report.blockedTypes(), System.nanoTime());
        }
    }

    private void publish(StoreAccessReport report) {
        boolean isBlock = !report.isUnready() && !report.blockedTypes().isEmpty();
        send(report, isBlock || hasReportedBlock ? cluster.state().getMembers() : findCoordinatorCandidates());
        hasReportedBlock = isBlock;
    }

    private List<Member> findCoordinatorCandidates() {
        Option<String> role = settings.coordinatorSingletonOverrideRole()
                ? settings.role()
                : settings.coordinatorSingletonSettings().role();
        return StreamSupport.stream(cluster.state().getMembers().spliterator(), false)
                .filter(member -> member.dataCenter().equals(cluster.selfDataCenter()))
                .filter(member -> role.isEmpty() || member.hasRole(role.get()))
                .sorted(Member.ageOrdering())
                .limit(COORDINATOR_CANDIDATES)
                .toList();
    }

    private void send(StoreAccessReport report, Iterable<Member> recipients) {
        for (Member member : recipients) {
            getContext()
                    .actorSelection(getSelf().path().toStringWithAddress(member.address()))
                    .tell(report, getSelf());
        }
    }
}
