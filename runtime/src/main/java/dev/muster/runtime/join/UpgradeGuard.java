package dev.muster.runtime.join;

import dev.muster.membership.NodeId;
import dev.muster.membership.log.OneLineLogger;
import dev.muster.membership.swim.MembershipView;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.stream.StreamSupport;
import org.apache.pekko.actor.AbstractActor;
import org.apache.pekko.actor.ActorSelection;
import org.apache.pekko.actor.ActorSystem;
import org.apache.pekko.actor.Address;
import org.apache.pekko.actor.ExtendedActorSystem;
import org.apache.pekko.actor.NoSerializationVerificationNeeded;
import org.apache.pekko.actor.Props;
import org.apache.pekko.cluster.Cluster;
import org.apache.pekko.cluster.ClusterEvent;
import org.apache.pekko.cluster.Member;
import org.apache.pekko.cluster.MemberStatus;
import org.apache.pekko.cluster.UniqueAddress;
import org.apache.pekko.pattern.Patterns;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;

/**
 * Keeps this node and nodes that are older than the previous release of Muster out of one cluster.
 *
 * <p>Before a join, the {@link JoinHandshake} compares the versions of {@link Hello}, on either side. That misses an old
 * node that joins through a member of the previous release, which admits it. This actor therefore asks each member for its
 * version once the member is up, and makes an old one leave. Members with the {@link #VERSION_ROLE} need not be asked.
 */
public final class UpgradeGuard extends AbstractActor {
    /** Advertises this node's version of {@link Hello}. The previous release has no such role. */
    public static final String VERSION_ROLE = MembershipView.INTERNAL_ROLE_PREFIX + "version:" + Hello.VERSION;

    static final String NAME = "muster-upgrade-guard";

    private static final Logger LOG = OneLineLogger.of(UpgradeGuard.class);
    private static final String PREVIOUS_RELEASE = "439c92586";
    private static final int PREVIOUS_HELLO_VERSION = 4;
    private static final Duration RESPONSE_TIMEOUT = Duration.ofSeconds(5);

    private final Cluster cluster = Cluster.get(getContext().getSystem());

    /** The members that are up and have not reported their version yet. */
    private final Set<UniqueAddress> unchecked = new HashSet<>();

    /** The response is null after a timeout. */
    private record Answer(UniqueAddress member, @Nullable Object response)
            implements NoSerializationVerificationNeeded {}

    private UpgradeGuard() {}

    /** Makes old members leave from now on. */
    static void start(ExtendedActorSystem system) {
        system.systemActorOf(Props.create(UpgradeGuard.class, UpgradeGuard::new), NAME);
    }

    /** Returns the members that a starting node must ask for their version. */
    static List<NodeId> findMembersToCheck(ActorSystem system) {
        return StreamSupport.stream(Cluster.get(system).state().getMembers().spliterator(), false)
                .filter(UpgradeGuard::needsCheck)
                .map(member -> MembershipView.toNodeId(member.uniqueAddress()))
                .toList();
    }

    /** An old node that is still joining or already leaving has to give way, so it does not fail a start. */
    private static boolean needsCheck(Member member) {
        return member.status().equals(MemberStatus.up()) && !member.hasRole(VERSION_ROLE);
    }

    /** Returns whether a node that sends this version of the {@link Hello} handshake is too old. */
    static boolean isTooOld(int helloVersion) {
        return helloVersion < PREVIOUS_HELLO_VERSION;
    }

    static String describeTooOld(String node) {
        return node + " runs a version of Muster that is too old for a rolling upgrade to this one; either stop all"
                + " old nodes before you start this version, or first upgrade them to the release " + PREVIOUS_RELEASE;
    }

    /** Returns a response at which an old node stops. It prints the cluster name, which therefore carries the reason. */
    static Hello.Response toRefusal(Hello.Response response) {
        return new Hello.Response(
                response.clusterName() + " (which runs a newer Muster and refuses this version; upgrade this node)",
                response.protocolSummary(),
                response.shards(),
                response.journalIdentity(),
                response.version(),
                response.markerStatus(),
                response.settings());
    }

    static void logRefusal(Address node) {
        LOG.warn(
                "Refusing the node [{}], because its version of Muster is too old to serve beside this one."
                        + " Start it with this version or with the release {}.",
                node.getHost().orElse("") + ":" + node.getPort().orElse(0),
                PREVIOUS_RELEASE);
    }

    @Override
    public void preStart() {
        cluster.subscribe(getSelf(), ClusterEvent.initialStateAsEvents(), ClusterEvent.MemberEvent.class);
    }

    @Override
    public Receive createReceive() {
        return receiveBuilder()
                .match(ClusterEvent.MemberEvent.class, event -> onStatusChanged(event.member()))
                .match(Answer.class, this::onAnswer)
                .build();
    }

    private void onStatusChanged(Member member) {
        if (!needsCheck(member)) {
            unchecked.remove(member.uniqueAddress());
        } else if (unchecked.add(member.uniqueAddress())) {
            requestVersion(member.uniqueAddress());
        }
    }

    private void requestVersion(UniqueAddress member) {
        ActorSelection target = JoinHandshake.selectHelloActor(getContext().getSystem(), member.address());
        Patterns.pipe(
                        Patterns.ask(target, new Hello.Request(Hello.VERSION, ""), RESPONSE_TIMEOUT)
                                .handle((response, timeout) -> new Answer(member, response)),
                        getContext().getDispatcher())
                .to(getSelf());
    }

    /**
     * An old member leaves instead of being downed, because it may hold a lease already. It must be up first: if it starts
     * to leave while the leader moves it to up, the shard coordinator keeps waiting for it after it has gone.
     */
    private void onAnswer(Answer answer) {
        if (!unchecked.contains(answer.member())) {
            return;
        }
        if (answer.response() == null) {
            requestVersion(answer.member());
            return;
        }
        unchecked.remove(answer.member());
        if (answer.response() instanceof Hello.Response response && isTooOld(response.version())) {
            logRefusal(answer.member().address());
            cluster.leave(answer.member().address());
        }
    }
}
