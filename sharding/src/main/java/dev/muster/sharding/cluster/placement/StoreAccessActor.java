package dev.muster.sharding.cluster.placement;

import static dev.muster.sharding.cluster.placement.ConsistentHashAllocation.hostAndPort;

import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletionStage;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import org.apache.pekko.actor.AbstractActorWithTimers;
import org.apache.pekko.actor.ActorRef;
import org.apache.pekko.actor.Address;
import org.apache.pekko.actor.DeadLetterSuppression;
import org.apache.pekko.actor.NoSerializationVerificationNeeded;
import org.apache.pekko.cluster.Cluster;
import org.apache.pekko.cluster.ClusterEvent;
import org.apache.pekko.cluster.Member;

/**
 * Fills the {@link StoreAccessTable} of every member. A host that has lost the store reports that every second. While
 * any host does, the others probe the store and report each success. A healthy cluster sends nothing.
 */
final class StoreAccessActor extends AbstractActorWithTimers {
    static final String NAME = "muster-store-access";
    private static final Duration REPORT_INTERVAL = Duration.ofSeconds(1);

    private final Cluster cluster = Cluster.get(getContext().getSystem());
    private final StoreAccessTable table;
    private final List<String> storedTypes;
    private final BooleanSupplier isStoreLost;
    private final Supplier<CompletionStage<?>> probe;
    private boolean isProbing;

    private enum Tick implements NoSerializationVerificationNeeded {
        INSTANCE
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
        cluster.subscribe(getSelf(), ClusterEvent.initialStateAsEvents(), ClusterEvent.MemberRemoved.class);
        if (!storedTypes.isEmpty()) {
            getTimers().startTimerWithFixedDelay(Tick.INSTANCE, Tick.INSTANCE, REPORT_INTERVAL);
        }
    }

    @Override
    public void postStop() {
        cluster.unsubscribe(getSelf());
    }

    @Override
    public Receive createReceive() {
        return receiveBuilder()
                .matchEquals(Tick.INSTANCE, tick -> reportOrProbe())
                .match(ProbeEnded.class, this::onProbeEnded)
                .match(StoreAccessReport.class, this::onReport)
                .match(
                        ClusterEvent.MemberRemoved.class,
                        removed -> table.onMemberRemoved(
                                hostAndPort(removed.member().address())))
                .build();
    }

    private void reportOrProbe() {
        if (isStoreLost.getAsBoolean()) {
            broadcast(new StoreAccessReport(storedTypes));
        } else if (!isProbing && table.hasBlockedHost(System.nanoTime())) {
            isProbing = true;
            ActorRef self = getSelf();
            CompletionStage<?> unused = probe.get()
                    .whenComplete((result, failure) -> self.tell(new ProbeEnded(failure == null), ActorRef.noSender()));
        }
    }

    private void onProbeEnded(ProbeEnded ended) {
        isProbing = false;
        if (ended.hasSucceeded() && !isStoreLost.getAsBoolean()) {
            broadcast(StoreAccessReport.REACHED);
        }
    }

    private void onReport(StoreAccessReport report) {
        Address sender = getSender().path().address();
        String host = hostAndPort(sender.hasGlobalScope() ? sender : cluster.selfAddress());
        table.onReport(host, report.blockedTypes(), System.nanoTime());
    }

    private void broadcast(StoreAccessReport report) {
        for (Member member : cluster.state().getMembers()) {
            getContext()
                    .actorSelection(getSelf().path().toStringWithAddress(member.address()))
                    .tell(report, getSelf());
        }
    }
}
