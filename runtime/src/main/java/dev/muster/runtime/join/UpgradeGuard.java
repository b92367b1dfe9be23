package dev.muster.runtime.join;

import dev.muster.membership.log.OneLineLogger;
import dev.muster.runtime.StartFailure;
import dev.muster.runtime.store.CommitNoticeActor;
import dev.muster.sharding.cluster.release.MessageRoles;
import java.util.List;
import org.apache.pekko.actor.AbstractActor;
import org.apache.pekko.actor.ActorSystem;
import org.apache.pekko.actor.Address;
import org.apache.pekko.actor.ExtendedActorSystem;
import org.apache.pekko.actor.Props;
import org.apache.pekko.cluster.Cluster;
import org.apache.pekko.cluster.ClusterEvent;
import org.apache.pekko.cluster.Member;
import org.apache.pekko.cluster.MemberStatus;
import org.slf4j.Logger;

/**
 * Keeps this node and nodes that are older than the previous release of Muster out of one cluster.
 *
 * <p>Before a join, the {@link JoinHandshake} compares the version of the handshake, on either side. That misses a
 * member that does not answer, and a node that joins through a member of the previous release, so the roles are checked
 * as well: a starting node fails if an old member is up, and a running node makes an old member leave. The previous
 * release is the first with {@link MessageRoles#CONTEXT_ROLE}, which it advertises in every configuration.
 */
public final class UpgradeGuard extends AbstractActor {
    /** A node of Preview 5 that joins through the previous release would take members without these roles as too old. */
    public static final List<String> ROLES = List.of(CommitNoticeActor.ROLE);

    static final String NAME = "muster-upgrade-guard";

    private static final Logger LOG = OneLineLogger.of(UpgradeGuard.class);
    private static final String PREVIOUS_RELEASE = "846288a6";
    private static final int PREVIOUS_HELLO_VERSION = 3;

    private final Cluster cluster = Cluster.get(getContext().getSystem());

    private UpgradeGuard() {}

    /** Makes old members leave from now on. */
    static void start(ExtendedActorSystem system) {
        system.systemActorOf(Props.create(UpgradeGuard.class, UpgradeGuard::new), NAME);
    }

    /** Ignores an old member that is still joining or already leaving, because that one has to give way. */
    static void requireNoOldMember(ActorSystem system) {
        for (Member member : Cluster.get(system).state().getMembers()) {
            if (isTooOld(member) && member.status().equals(MemberStatus.up())) {
                throw new StartFailure(describeTooOld("member " + hostAndPort(member.address())));
            }
        }
    }

    /** Returns whether a node that sends this version of the {@link Hello} handshake is too old. */
    static boolean isTooOld(int helloVersion) {
        return helloVersion < PREVIOUS_HELLO_VERSION;
    }

    private static boolean isTooOld(Member member) {
        return !member.hasRole(MessageRoles.CONTEXT_ROLE);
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
                hostAndPort(node),
                PREVIOUS_RELEASE);
    }

    private static String hostAndPort(Address address) {
        return address.getHost().orElse("") + ":" + address.getPort().orElse(0);
    }

    @Override
    public void preStart() {
        cluster.subscribe(getSelf(), ClusterEvent.initialStateAsEvents(), ClusterEvent.MemberUp.class);
    }

    @Override
    public Receive createReceive() {
        return receiveBuilder()
                .match(ClusterEvent.MemberUp.class, this::onMemberUp)
                .build();
    }

    /**
     * The member leaves instead of being downed, because it may hold a lease already. It must be up first: if it starts
     * to leave while the leader moves it to up, the shard coordinator keeps waiting for it after it has gone.
     */
    private void onMemberUp(ClusterEvent.MemberUp event) {
        if (isTooOld(event.member())) {
            logRefusal(event.member().address());
            cluster.leave(event.member().address());
        }
    }
}
